import { AdminClient } from '../../client/admin/admin-client.ts';
import type { QueryBroker } from '../../client/admin/facts.ts';
import { connectWith } from '../../client/connect/cluster-client.ts';
import type { Flotilla } from '../../client/connect/flotilla.ts';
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

/**
 * The connections that the dashboard opens to the cluster on behalf of one visitor, and the responses that it caches for that
 * visitor. Every request uses the visitor's credentials.
 */
export class Connections implements AsyncDisposable {
  readonly #dialer: Dialer;
  readonly #view: () => ClusterView;
  readonly flotilla: Flotilla;
  /** A client for cluster-wide requests. */
  readonly cluster: AdminClient;
  readonly traffic: Traffic;
  readonly facts: FactsReader;
  readonly sizes: RecentSizes;
  readonly history: HistoryReader;
  readonly oldestTimes = new OldestTimes();
  readonly #brokers = new Map<string, AdminClient>();
  /** The last cluster status that a server returned to this visitor. */
  lastStatus: ClusterView | undefined;

  /** @param addresses client addresses of servers, in order of preference */
  constructor(dialer: Dialer, addresses: readonly string[], view: () => ClusterView) {
    this.#dialer = dialer;
    this.#view = view;
    this.flotilla = connectWith(dialer, addresses);
    // The first address is that of this process, which cannot hang while it serves a page.
    this.cluster = new AdminClient({ addresses, dialer, timeoutMs: clusterMs, prefersFirst: true });
    this.traffic = new Traffic((group) => this.cluster.topicTotals(group));
    this.facts = new FactsReader(this.ask);
    this.sizes = new RecentSizes(this.ask);
    this.history = new HistoryReader(this.ask);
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
    await this.flotilla.close({ drainMs: 0 });
  }
}
