import type { AdminClient } from '../../client/admin/admin-client.ts';
import type { Admin } from '../../client/admin/admin.ts';
import type { QueryBroker } from '../../client/admin/facts.ts';
import type { Producer } from '../../client/producer/producer.ts';
import { unlessAborted } from '../../net/aborts.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupInfo, ClusterView } from '../../model/cluster.ts';
import type { Connections } from './connections.ts';
import type { HistoryReader } from './history-reader.ts';
import type { OldestTimes } from './oldest-times.ts';
import type { RecentFacts } from './recent-facts.ts';
import type { BytesOf } from './topic-sizes.ts';
import type { SharedTraffic } from './traffic.ts';

/** One page request's access to the cluster, through the visitor's pooled connections. */
export class ClusterLink {
  readonly #connections: Connections;
  /** Aborts when the page stops waiting. Each pending request then ends as if the cluster had not responded. */
  readonly signal: AbortSignal | undefined;
  /** A client for cluster-wide requests. */
  readonly cluster: AdminClient;
  /** The SDK's admin API, for operations that take several requests. Its calls ignore `signal` unless the caller passes it. */
  readonly admin: Admin;
  readonly producer: Producer;
  readonly history: HistoryReader;
  readonly oldestTimes: OldestTimes;

  constructor(connections: Connections, signal?: AbortSignal) {
    this.#connections = connections;
    this.signal = signal;
    this.cluster = connections.cluster.within({ signal });
    this.admin = connections.flotilla.admin;
    this.producer = connections.flotilla;
    this.history = connections.history;
    this.oldestTimes = connections.oldestTimes;
  }

  /**
   * Returns the broker groups and topics that the visitor may see. If no server responds, returns the previous result and marks
   * each broker group's topic list as incomplete. Because the result may be stale, callers must not use it to decide on a change.
   */
  async status(): Promise<ClusterView> {
    const connections = this.#connections;
    try {
      connections.lastStatus = await this.cluster.clusterStatus();
      return connections.lastStatus;
    } catch (error) {
      if (connections.lastStatus === undefined || !FlotillaError.is(error) || !error.isPassing) throw error;
      const { clusterName, groups } = connections.lastStatus;
      return { clusterName, groups: groups.map((group) => ({ ...group, hasUnknownTopics: true })) };
    }
  }

  facts(group: BrokerGroupInfo): Promise<RecentFacts> {
    return this.#connections.facts.of(group, this.signal);
  }

  traffic(groups: readonly BrokerGroupInfo[]): Promise<SharedTraffic> {
    return this.#connections.traffic.ofAll(
      groups.map(({ name }) => name),
      this.signal,
    );
  }

  sizes(groups: readonly BrokerGroupInfo[]): Promise<BytesOf> {
    return this.#connections.sizes.of(groups, this.signal);
  }

  readonly ask: QueryBroker = (address, question) =>
    unlessAborted(this.#connections.ask(address, question), this.signal);
}
