import { BehaviorSubject, skip, type Observable } from 'rxjs';

import {
  byName,
  emptyView,
  membersOf,
  mergeGroups,
  settleGroup,
  settleView,
  silentGroup,
  withKnownTopics,
} from './routes.ts';
import { TopicMirror } from './topic-table.ts';
import type { WatchState } from './watch-client.ts';
import type { TopicConfig, TopicsDelta } from '../../model/topics.ts';
import type { BrokerGroupInfo, BrokerGroupMode, BrokerInfo, ClusterView } from '../../model/cluster.ts';

/** A broker's own information about its broker group, which does not depend on a NameServer. */
export interface LocalKnowledge {
  readonly group: string;
  readonly term: number;
  readonly leader: string | undefined;
  /** The brokers of the broker group. A broker is `live` if this broker's Raft driver can reach it. */
  readonly brokers: readonly BrokerInfo[];
  /** The names of all members, including members whose address is unknown. */
  readonly members?: readonly string[];
  /**
   * The broker group's topics by name. The broker may mutate this map, because `ClusterDirectory` copies it whenever
   * `topicsVersion` changes.
   */
  readonly topics: ReadonlyMap<string, TopicConfig>;
  readonly topicsVersion: number;
  /** The newest data format that the broker group uses. */
  readonly format: number;
  /** The names of all broker groups in the cluster, according to this broker's log. */
  readonly brokerGroups: readonly string[];
  /** The mode of this broker's own broker group. */
  readonly mode: BrokerGroupMode;
}

interface ClusterDirectoryOptions {
  readonly clusterName: string;
  /** The name of the broker that runs in this process. The cluster view always shows that broker as live. */
  readonly selfName?: string;
}

/**
 * Maintains this process's view of the cluster. A broker learns about its own broker group from its Raft driver and store, and
 * about all other broker groups from a NameServer. The directory keeps the last view while no NameServer responds, and emits a
 * view only when it changes.
 */
export class ClusterDirectory implements Disposable {
  readonly #selfName: string | undefined;
  readonly #view$: BehaviorSubject<ClusterView>;
  #view: ClusterView;
  #remote: WatchState;
  #local: BrokerGroupInfo | undefined;
  #localTopics = new TopicMirror();
  /**
   * The names of the cluster's broker groups, as recorded in this broker's log. A broker group in this list appears in the
   * cluster view even if no NameServer reports it, but without any brokers.
   */
  #brokerGroups: readonly string[] = [];
  readonly #follows: { unsubscribe(): void }[] = [];

  constructor(options: ClusterDirectoryOptions) {
    this.#selfName = options.selfName;
    this.#view = emptyView(options.clusterName);
    this.#view$ = new BehaviorSubject<ClusterView>(this.#view);
    this.#remote = { view: this.#view, reachable: false };
  }

  get view(): ClusterView {
    return this.#view;
  }

  /** Whether a NameServer has reported which broker groups exist. */
  get knowsGroups(): boolean {
    return this.#remote.reachable || this.#remote.view.groups.length > 0;
  }

  /** Emits the current view, then every new view. */
  get view$(): Observable<ClusterView> {
    return this.#view$;
  }

  /** Calls the listener with every future view. Returns a function that unsubscribes. */
  onChange(listener: (view: ClusterView) => void): () => void {
    const changes = this.#view$.pipe(skip(1)).subscribe(listener);
    return () => {
      changes.unsubscribe();
    };
  }

  /** Subscribes to a NameServer watch (`WatchClient.state$`), and merges each state that it emits into the cluster view. */
  follow(state$: Observable<WatchState>): void {
    this.#follows.push(
      state$.subscribe((state) => {
        this.#remote = state;
        this.#refresh();
      }),
    );
  }

  /**
   * Updates the cluster view with this broker's own information about its broker group, or removes that information if `local` is
   * undefined. The call is cheap if nothing changed, so the broker can make it on every event.
   */
  setLocal(local: LocalKnowledge | undefined): void {
    const previous = this.#local;
    const hasOthers = local !== undefined && local.brokerGroups !== this.#brokerGroups;
    if (hasOthers) this.#brokerGroups = local.brokerGroups;
    if (local === undefined) {
      this.#local = undefined;
      this.#localTopics = new TopicMirror();
      if (previous !== undefined) this.#refresh();
      return;
    }
    this.#local = settleGroup(previous, {
      name: local.group,
      term: local.term,
      leader: local.leader,
      brokers: [...local.brokers].sort(byName),
      ...membersOf(local),
      topics: this.#localTopics.snapshotOf(local),
      format: local.format,
      mode: local.mode,
    });
    if (this.#local !== previous || hasOthers) this.#refresh();
  }

  /**
   * Updates the topics of this broker's own broker group without comparing all of them. Returns false if the delta does not
   * start at the directory's version, in which case the caller must call `setLocal`.
   */
  changeLocalTopics(delta: TopicsDelta): boolean {
    const previous = this.#local;
    const topics = this.#localTopics.apply(delta);
    if (previous === undefined || topics === undefined) return false;
    this.#local = settleGroup(previous, { ...previous, topics });
    if (this.#local !== previous) this.#refresh();
    return true;
  }

  [Symbol.dispose](): void {
    for (const follow of this.#follows) follow.unsubscribe();
    this.#view$.complete();
  }

  #refresh(): void {
    const local = this.#local;
    const known = new Map(this.#view.groups.map((group) => [group.name, group]));
    const groups = new Map(
      this.#remote.view.groups.map((group) => [group.name, withKnownTopics(group, known.get(group.name))]),
    );
    for (const name of this.#brokerGroups)
      if (!groups.has(name) && name !== local?.name)
        groups.set(name, withKnownTopics(silentGroup(name), known.get(name)));
    if (local !== undefined) groups.set(local.name, this.#ownGroup(local, groups.get(local.name)));
    const next = settleView(
      this.#view,
      [...groups.values()].map((group) => settleGroup(known.get(group.name), group)),
    );
    const isProvisional = this.#remote.isConnecting === true;
    if (next === this.#view && isProvisional === (next.isProvisional === true)) return;
    const { clusterName, groups: sorted } = next;
    this.#view = { clusterName, groups: sorted, ...(isProvisional ? { isProvisional } : {}) };
    this.#view$.next(this.#view);
  }

  #ownGroup(local: BrokerGroupInfo, remote: BrokerGroupInfo | undefined): BrokerGroupInfo {
    const brokers = local.brokers.map((broker) =>
      broker.name === this.#selfName ? { ...broker, live: true } : broker,
    );
    // While the broker group is leaderless, this broker may have missed topic changes, so mark its topic list as unknown.
    const own = { ...local, brokers, hasUnknownTopics: local.leader === undefined };
    if (remote === undefined) return own;
    const other = this.#remote.reachable ? remote : outdated(remote);
    const merged = mergeGroups(own, other);
    return {
      ...merged,
      topics: this.#leaderSays(local, other) ? other.topics : local.topics,
      hasUnknownTopics: merged.leader === undefined,
    };
  }

  /**
   * Whether to take this broker group's topics from the NameServer's report (`other`) instead of this broker's own state
   * (`local`). This broker may lag behind the leader. The report therefore wins if it names a leader in a newer term, or in the
   * same term while this broker is not the leader.
   */
  #leaderSays(local: BrokerGroupInfo, other: BrokerGroupInfo): boolean {
    const leads = this.#selfName !== undefined && local.leader === this.#selfName;
    return other.leader !== undefined && (other.term > local.term || (other.term === local.term && !leads));
  }
}

/**
 * Used while no NameServer is reachable. Takes the last NameServer report on this broker's own broker group and clears its leader
 * and liveness flags, because the local Raft driver has fresher values. Only the report's addresses are still useful.
 */
function outdated(group: BrokerGroupInfo): BrokerGroupInfo {
  const brokers = group.brokers.map((broker) => ({ ...broker, live: false }));
  return { ...group, brokers, term: 0, leader: undefined };
}
