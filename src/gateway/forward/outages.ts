import { isComplete, type BrokerGroupInfo, type ClusterView } from '../../model/cluster.ts';
import { ownersOf, type Placement } from '../../model/placement.ts';
import { mark } from '../../marks/marks.ts';
import type { Clock } from '../../runtime/clock.ts';

/** The longest time that a leader election is expected to take. */
const electionMaxMs = 5000;
/**
 * How long a broker group may be leaderless before the gateway diverts its sends to a fallback, which is another broker group of
 * the topic. After a leader returns, the gateway keeps checking the fallback for duplicates for this long too.
 */
export const awayAfterMs = 10_000;
/**
 * How long the gateway remembers that a leader redirected a send to another broker group. A new leader has no record of earlier
 * redirects. After a leader change within this time, the gateway therefore checks the other broker group for duplicates itself.
 */
const redirectWindowMs = 60_000;
/** The longest expected delay between two gateways learning that a broker group has lost or regained its leader. */
const viewSkewMs = 2500;

interface OutageDeps {
  readonly clock: Clock;
  readonly view: () => ClusterView;
  readonly onViewChange: (listener: () => void) => () => void;
}

/**
 * Records that a broker group's leader in Raft term `term` redirected sends to other broker groups. The gateway keeps this record
 * because the next leader will not know which messages were redirected.
 */
interface Redirects {
  readonly term: number;
  readonly untilMs: number;
  /**
   * The monotonic time at which the redirects of earlier leaders (before `term`) expire. Until then, retried sends need a
   * duplicate check.
   */
  readonly formerUntilMs: number;
}

/**
 * Tracks how long each broker group has been leaderless, as seen by this process, and when each broker group last redirected a
 * send. Outages and redirects both divert messages to another broker group (the fallback), which must then be checked for
 * duplicates.
 */
export class Outages implements Disposable {
  readonly #deps: OutageDeps;
  /**
   * When each broker group lost its leader, in monotonic ms. A broker group that is missing from the cluster view also counts as
   * leaderless.
   */
  readonly #since = new Map<string, number>();
  /**
   * When each broker group regained a leader, in monotonic ms. Short outages are not recorded, because no gateway diverts sends
   * to another broker group during a short outage.
   */
  readonly #returned = new Map<string, number>();
  readonly #redirects = new Map<string, Redirects>();
  /** The name of every broker group that the cluster view has ever listed. */
  readonly #listed = new Set<string>();
  readonly #unsubscribe: () => void;
  readonly #startedMs: number;

  constructor(deps: OutageDeps) {
    this.#deps = deps;
    this.#startedMs = this.#nowMs();
    this.#unsubscribe = deps.onViewChange(() => this.#note());
    this.#note();
  }

  /** Returns the monotonic time at which to stop waiting for the broker group's leader, or undefined if it has a leader. */
  timeoutDeadline(group: string): number | undefined {
    const since = this.#sinceOf(group);
    return since === undefined ? undefined : since + electionMaxMs;
  }

  /**
   * Whether the broker group has been leaderless for longer than an election takes. Calls that accept a partial result then skip
   * it.
   * @param failsFast true if the caller does not wait for an election
   */
  isGivenUp(group: string, failsFast = false): boolean {
    const deadlineMs = this.timeoutDeadline(group);
    return deadlineMs !== undefined && (failsFast || deadlineMs <= this.#nowMs());
  }

  /**
   * Whether the broker group has been leaderless for so long that the gateway should divert its sends to another broker group of
   * the topic.
   * @param isFirstAttempt true if the send cannot be a duplicate, in which case the gateway diverts it sooner
   */
  isAway(group: string, isFirstAttempt = false): boolean {
    const since = this.#sinceOf(group);
    const afterMs = isFirstAttempt ? electionMaxMs : awayAfterMs;
    if (since === undefined) return false;
    // Do not wait for a broker group that has left the cluster, because it holds no message that a retry could duplicate.
    if (this.#nowMs() - since < afterMs && !this.isGone(group)) return false;
    mark('groupStoodInFor');
    return true;
  }

  /**
   * Whether the broker group has left the cluster permanently. A broker group that is missing from the cluster view may instead
   * have just joined. It therefore counts as gone only if an earlier view listed it, or if it owns no slices in `placement` (a
   * newly added broker group always owns some).
   */
  isGone(group: string, placement?: Placement): boolean {
    if (this.#infoOf(group) !== undefined || !isComplete(this.#deps.view())) return false;
    return this.#listed.has(group) || (placement !== undefined && !ownersOf(placement).includes(group));
  }

  /** Records that the broker group's leader redirected a send to another broker group. */
  noteRedirect(group: string): void {
    const term = this.#infoOf(group)?.term ?? 0;
    const known = this.#redirects.get(group);
    const formerUntilMs = (known?.term === term ? known.formerUntilMs : known?.untilMs) ?? 0;
    this.#redirects.set(group, { term, untilMs: this.#nowMs() + redirectWindowMs, formerUntilMs });
  }

  /** Whether a previous leader of the broker group redirected sends in the last 60 seconds. */
  #previousLeaderRedirected(group: string): boolean {
    const redirects = this.#redirects.get(group);
    if (redirects === undefined) return false;
    const nowMs = this.#nowMs();
    if (nowMs >= redirects.untilMs) this.#redirects.delete(group);
    const info = this.#infoOf(group);
    const isThere = info?.leader !== undefined && info.term === redirects.term;
    return nowMs < (isThere ? redirects.formerUntilMs : redirects.untilMs);
  }

  #infoOf(group: string): BrokerGroupInfo | undefined {
    return this.#deps.view().groups.find(({ name }) => name === group);
  }

  /**
   * Whether recent sends for `group` may have been stored in another broker group, which must then be checked for duplicates.
   * This is possible during and shortly after an outage of `group`, or if its previous leader redirected sends.
   */
  mayHaveFallback(group: string): boolean {
    if (this.#previousLeaderRedirected(group)) return true;
    const since = this.#sinceOf(group);
    if (since !== undefined) return this.#mayBeLong(since);
    const returned = this.#returned.get(group);
    if (returned === undefined) return false;
    if (this.#nowMs() - returned >= awayAfterMs) {
      this.#returned.delete(group);
      return false;
    }
    mark('groupReturned');
    return true;
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
  }

  #note(): void {
    for (const { name } of this.#deps.view().groups) {
      this.#listed.add(name);
      this.#sinceOf(name);
    }
    for (const name of this.#since.keys()) this.#sinceOf(name);
  }

  #sinceOf(group: string): number | undefined {
    const known = this.#since.get(group);
    const hasLeader = this.#infoOf(group)?.leader !== undefined;
    if (hasLeader && known === undefined) return undefined;
    const nowMs = this.#nowMs();
    if (!hasLeader) {
      this.#since.set(group, known ?? nowMs);
      return known ?? nowMs;
    }
    this.#since.delete(group);
    if (known !== undefined && this.#mayBeLong(known)) this.#returned.set(group, nowMs);
    return undefined;
  }

  /**
   * Whether an outage may have lasted long enough for another gateway to divert sends to a different broker group. Also returns
   * true if the outage may have begun before this process started, because its length is then unknown.
   * @param since the monotonic time at which this process noticed the outage
   */
  #mayBeLong(since: number): boolean {
    return since < this.#startedMs + viewSkewMs || this.#nowMs() - since >= viewSkewMs;
  }

  #nowMs(): number {
    return this.#deps.clock.monotonicMs();
  }
}
