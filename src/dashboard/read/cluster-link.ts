import { AdminClient } from '../../client/admin/admin-client.ts';
import type { Admin } from '../../client/admin/admin.ts';
import type { QueryBroker } from '../../client/admin/facts.ts';
import { connectWith } from '../../client/connect/cluster-client.ts';
import type { Flotilla } from '../../client/connect/flotilla.ts';
import type { Producer } from '../../client/producer/producer.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ClusterView } from '../../model/cluster.ts';
import type { Dialer } from '../../net/dialer.ts';
import { HistoryReader } from './history-reader.ts';
import { OldestTimes } from './oldest-times.ts';
import { FactsReader } from './recent-facts.ts';
import { RecentSizes } from './topic-sizes.ts';
import { Traffic } from './traffic.ts';

/**
 * The timeout for a request to one broker: long enough for a busy broker, but short enough that a hung broker does not stall the
 * page.
 */
const brokerMs = 3000;
/** The timeout for a request to a broker that the cluster view reports as down. The view may be wrong, so the broker is still asked. */
const downBrokerMs = 250;
/** The total timeout of a cluster-wide request, during which the client tries each address in turn. */
const clusterMs = 5000;

/** The connections that the dashboard opens to the cluster on behalf of one visitor. Every request uses that visitor's credentials. */
export class ClusterLink implements AsyncDisposable {
  readonly #dialer: Dialer;
  readonly #view: () => ClusterView;
  readonly #flotilla: Flotilla;
  /** A client for cluster-wide requests. */
  readonly cluster: AdminClient;
  readonly traffic: Traffic;
  readonly facts: FactsReader;
  readonly sizes: RecentSizes;
  readonly history: HistoryReader;
  readonly oldestTimes = new OldestTimes();
  readonly #brokers = new Map<string, AdminClient>();
  #status: ClusterView | undefined;

  /** @param addresses client addresses of brokers, in order of preference */
  constructor(dialer: Dialer, addresses: readonly string[], view: () => ClusterView) {
    this.#dialer = dialer;
    this.#view = view;
    this.#flotilla = connectWith(dialer, addresses);
    this.cluster = new AdminClient({ addresses, dialer, timeoutMs: clusterMs });
    this.traffic = new Traffic((group) => this.cluster.topicTotals(group));
    this.facts = new FactsReader(this.ask);
    this.sizes = new RecentSizes(this.ask);
    this.history = new HistoryReader(this.ask);
  }

  /** The SDK's admin API, for operations that take several requests. */
  get admin(): Admin {
    return this.#flotilla.admin;
  }

  get producer(): Producer {
    return this.#flotilla;
  }

  /**
   * Returns the broker groups and topics that the visitor may see. If no server responds, returns the previous result and marks
   * each broker group's topic list as incomplete. Because the result may be stale, callers must not use it to decide on a change.
   */
  async status(): Promise<ClusterView> {
    try {
      this.#status = await this.cluster.clusterStatus();
      return this.#status;
    } catch (error) {
      if (this.#status === undefined || !FlotillaError.is(error) || !error.isPassing) throw error;
      const { clusterName, groups } = this.#status;
      return { clusterName, groups: groups.map((group) => ({ ...group, hasUnknownTopics: true })) };
    }
  }

  readonly ask: QueryBroker = async (address, question) => {
    let broker = this.#brokers.get(address);
    if (broker === undefined) {
      broker = new AdminClient({ addresses: [address], dialer: this.#dialer, timeoutMs: brokerMs });
      this.#brokers.set(address, broker);
    }
    const isDown = this.#view().groups.some(({ brokers }) =>
      brokers.some(({ clientAddress, live }) => clientAddress === address && !live),
    );
    return question(isDown ? broker.within({ timeoutMs: downBrokerMs }) : broker).catch(() => undefined);
  };

  async [Symbol.asyncDispose](): Promise<void> {
    for (const broker of this.#brokers.values()) broker[Symbol.dispose]();
    this.cluster[Symbol.dispose]();
    await this.#flotilla.close({ drainMs: 0 });
  }
}
