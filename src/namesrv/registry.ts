import { BehaviorSubject, skip, type Observable } from 'rxjs';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { emptyView, settleView, silentGroup } from '../gateway/view/routes.ts';
import type { BrokerIdentityMessage } from '../proto/namesrv.ts';
import { nextGroupRoute, type GroupRoute, type RegisteredBroker, type ReplicaReport } from './group-route.ts';
import type { BrokerGroupInfo, ClusterView } from '../model/cluster.ts';

interface RegistryOptions {
  readonly clusterName: string;
  /** Returns the monotonic time in milliseconds. @default performance.now */
  readonly now?: () => number;
  /** The heartbeat timeout. A broker that sends nothing for this long is removed from the registry. @default 1500 */
  readonly silenceMs?: number;
  /**
   * How long the registry keeps information that brokers have stopped reporting. The timeout applies to a broker group's highest
   * Raft term. It also applies to the broker group itself, once the group has no registered brokers and no other broker lists it.
   * @default 30000
   */
  readonly memoryMs?: number;
  /** The maximum number of registered brokers. @default 1024 */
  readonly maxBrokers?: number;
}

export const defaultMaxBrokers = 1024;

/** A broker's entry in the registry. It becomes invalid when the broker leaves, is replaced or times out. */
export interface Registration {
  readonly identity: BrokerIdentityMessage;
}

interface Entry extends RegisteredBroker, Registration {
  report: ReplicaReport;
  lastSeenMs: number;
}

interface Group {
  readonly name: string;
  readonly members: Map<string, Entry>;
  state: GroupRoute;
  /**
   * The highest Raft term that the broker group's members have reported. Leaders of lower terms are ignored as stale.
   * `fenceSeenMs` is the time at which a member last reported this term.
   */
  fence: number;
  fenceSeenMs: number;
  /**
   * The last time at which a broker of another broker group reported that this broker group exists. While this broker group has
   * no registered brokers, the time determines when the registry forgets it.
   */
  knownAtMs: number;
}

/**
 * The state of a NameServer: the registered brokers, and the cluster view derived from their reports. The state is kept only in
 * memory, and is rebuilt after a restart as brokers register again. Each broker also reports the names of all broker groups, so
 * the view includes broker groups that are down.
 */
export class Registry {
  readonly #groups = new Map<string, Group>();
  /**
   * The names of the broker groups that brokers have dropped from their reported list of broker groups. Each of these broker
   * groups was either decommissioned or declared lost by an operator.
   */
  readonly #dismissed = new Set<string>();
  readonly #view$: BehaviorSubject<ClusterView>;
  readonly #now: () => number;
  readonly #clusterName: string;
  readonly #silenceMs: number;
  readonly #memoryMs: number;
  readonly #maxBrokers: number;
  #brokers = 0;
  #maxDelayMs: number | undefined;
  #lastSweepMs: number;

  constructor(options: RegistryOptions) {
    this.#clusterName = options.clusterName;
    this.#now = options.now ?? (() => performance.now());
    this.#silenceMs = options.silenceMs ?? 1500;
    this.#memoryMs = options.memoryMs ?? 30_000;
    this.#maxBrokers = options.maxBrokers ?? defaultMaxBrokers;
    this.#view$ = new BehaviorSubject(emptyView(options.clusterName));
    this.#lastSweepMs = this.#now();
  }

  /** The current cluster view, sorted and immutable. The same object is returned until something changes. */
  get view(): ClusterView {
    return this.#view$.value;
  }

  /** An observable that emits the current cluster view on subscription, and then every new view. */
  get view$(): Observable<ClusterView> {
    return this.#view$;
  }

  /** Calls the listener with every new view, but not with the current one. Returns a function that unsubscribes. */
  onChange(listener: (view: ClusterView) => void): () => void {
    const changes = this.#view$.pipe(skip(1)).subscribe(listener);
    return () => {
      changes.unsubscribe();
    };
  }

  /** The number of registered brokers. */
  get brokers(): number {
    return this.#brokers;
  }

  /** The largest `messages.maxDelay` that a registered broker has set. It remains while no broker is registered. */
  get maxDelayMs(): number | undefined {
    return this.#maxDelayMs;
  }

  /**
   * Registers a broker, replacing any earlier registration with the same name.
   * @throws FlotillaError INVALID_ARGUMENT for a wrong cluster or an empty field, OVERLOADED if there are too many brokers
   */
  join(identity: BrokerIdentityMessage, report: ReplicaReport): Registration {
    this.#check(identity);
    const group = this.#group(identity.group);
    if (!group.members.has(identity.broker)) this.#brokers += 1;
    const entry: Entry = { identity, report, lastSeenMs: this.#now() };
    group.members.set(identity.broker, entry);
    this.#refreshMaxDelay();
    this.#miss(report);
    this.#refresh(group);
    return entry;
  }

  /**
   * Records a heartbeat, optionally with a new report. Returns false if the registration is invalid and the broker must register
   * again.
   */
  seen(registration: Registration, report?: ReplicaReport): boolean {
    const found = this.#find(registration);
    if (found === undefined) return false;
    found.entry.lastSeenMs = this.#now();
    if (report !== undefined) {
      if (report.brokerGroups !== found.entry.report.brokerGroups) {
        this.#miss(report);
        this.#dismiss(found.entry.report, report);
      }
      found.entry.report = report;
      this.#refresh(found.group);
    }
    return true;
  }

  /** Deregisters a broker. Does nothing if a newer registration of the same broker has replaced `registration`. */
  leave(registration: Registration): void {
    const found = this.#find(registration);
    if (found === undefined) return;
    this.#remove(found.group, found.entry);
    this.#refresh(found.group);
  }

  /**
   * Removes the brokers whose heartbeats have timed out. Also forgets Raft terms and broker groups that have not been reported
   * for `memoryMs`. If this process stalls, the stall does not count toward the heartbeat timeout. The caller must call this
   * method several times per `silenceMs`.
   */
  sweep(): void {
    const now = this.#now();
    const stalledMs = Math.max(0, now - this.#lastSweepMs - this.#silenceMs / 2);
    this.#lastSweepMs = now;
    for (const group of this.#groups.values()) {
      for (const entry of group.members.values()) {
        entry.lastSeenMs += stalledMs;
        if (now - entry.lastSeenMs > this.#silenceMs) this.#remove(group, entry);
      }
      this.#follow(group);
    }
    this.#publish();
  }

  #refreshMaxDelay(): void {
    let largest = 0;
    for (const { members } of this.#groups.values())
      for (const { identity } of members.values()) largest = Math.max(largest, identity.maxDelayMs ?? 0);
    if (this.#brokers > 0) this.#maxDelayMs = largest === 0 ? undefined : largest;
  }

  #check(identity: BrokerIdentityMessage): void {
    const { cluster, group, broker, clientAddress, peerAddress } = identity;
    if (cluster !== this.#clusterName)
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        `this NameServer serves cluster ${this.#clusterName}, but the broker belongs to cluster ${cluster}`,
      );
    if ([group, broker, clientAddress, peerAddress].includes(''))
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        'a registration must name its broker group, its broker and both addresses',
      );
    const isNew = this.#groups.get(group)?.members.has(broker) !== true;
    if (isNew && this.#brokers >= this.#maxBrokers)
      throw new FlotillaError(
        'OVERLOADED',
        `the limit of ${this.#maxBrokers} registered brokers has been reached`,
      );
  }

  #group(name: string): Group {
    let group = this.#groups.get(name);
    if (group === undefined) {
      const state: GroupRoute = { route: undefined, leaderTopics: undefined };
      group = {
        name,
        members: new Map(),
        state,
        fence: 0,
        fenceSeenMs: this.#now(),
        knownAtMs: -Infinity,
      };
      this.#groups.set(name, group);
    }
    return group;
  }

  /**
   * Adds the broker groups that a broker's report names and that the registry lacks. As a result, a broker group appears in the
   * cluster view even if none of its own brokers has registered.
   */
  #miss({ brokerGroups = [] }: ReplicaReport): void {
    for (const name of brokerGroups) {
      if (this.#groups.has(name)) continue;
      const group = this.#group(name);
      group.state = { route: silentGroup(name), leaderTopics: undefined };
      group.fenceSeenMs = -Infinity;
    }
  }

  #dismiss({ brokerGroups: before = [] }: ReplicaReport, { brokerGroups: now = [] }: ReplicaReport): void {
    for (const name of before)
      if (!now.includes(name) && this.#dismissed.size < this.#maxBrokers) this.#dismissed.add(name);
  }

  #find(registration: Registration): { group: Group; entry: Entry } | undefined {
    const group = this.#groups.get(registration.identity.group);
    const entry = group?.members.get(registration.identity.broker);
    return group !== undefined && entry === registration ? { group, entry } : undefined;
  }

  #remove(group: Group, entry: Entry): void {
    group.members.delete(entry.identity.broker);
    this.#brokers -= 1;
    this.#refreshMaxDelay();
  }

  /**
   * Returns whether any registered broker reports that the named broker group is part of the cluster. Returns undefined if no
   * registered broker reports a list of broker groups at all.
   */
  #isKnown(name: string): boolean | undefined {
    let isKnown: boolean | undefined;
    for (const { members } of this.#groups.values())
      for (const { report } of members.values()) {
        const { brokerGroups: known = [] } = report;
        if (known.includes(name)) return true;
        if (known.length > 0) isKnown = false;
      }
    return isKnown;
  }

  #age(group: Group, now: number): void {
    for (const { report } of group.members.values()) {
      if (report.term < group.fence) continue;
      group.fence = report.term;
      group.fenceSeenMs = now;
    }
    const hasLeft =
      this.#dismissed.has(group.name) && group.members.size === 0 && this.#isKnown(group.name) === false;
    if (!hasLeft && now - group.fenceSeenMs <= this.#memoryMs) return;
    group.fence = 0;
    if (group.members.size > 0) return;
    const isKnown = this.#isKnown(group.name);
    if (isKnown === true) group.knownAtMs = now;
    else if (isKnown === false || now - group.knownAtMs > this.#memoryMs) this.#groups.delete(group.name);
  }

  #refresh(group: Group): void {
    this.#follow(group);
    this.#publish();
  }

  #follow(group: Group): void {
    this.#age(group, this.#now());
    const { name, members, state, fence } = group;
    group.state = nextGroupRoute(name, members.values(), { previous: state, fence });
  }

  #publish(): void {
    const routes: BrokerGroupInfo[] = [];
    for (const each of this.#groups.values())
      if (each.state.route !== undefined) routes.push(each.state.route);
    const next = settleView(this.view, routes);
    if (next !== this.view) this.#view$.next(next);
  }
}
