import { isHeld, noMessageGroup, type Lease } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { inOffsetOrder } from '../../consumers/queue-leases.ts';
import type { RetryTable } from '../../consumers/retry-table.ts';
import { Counts } from '../../quota.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import type { Holdback } from './holdback.ts';
import { maxAttemptsOf } from './attempt-limit.ts';
import { usedAttempts } from './suspicion.ts';

/** How long to wait before rechecking a message that is unreadable, or that has used all its attempts but is not dead-lettered yet. */
export const recheckMs = 1000;
/** The maximum number of parked leases that one search examines, so that its cost does not depend on how many are due. */
export const dueBatch = 1024;
/** How many parked leases of one message group a search examines at least. This exceeds the batch of an official client. */
const membersMin = 64;
/** How many of the leases that are parked behind held messages a search examines for each sticky consumer. */
const ownedMax = 256;

interface Search {
  readonly topic: TopicState;
  readonly progress: QueueProgress;
  /** How many deliverable messages the caller wants. */
  readonly max: number;
  /** Whether a consumer may receive more messages of a message group while it holds some. */
  readonly isSticky?: boolean;
  /** Whether to omit the leases behind a held message even if their message group is free. */
  readonly omitsBehindHeld?: boolean;
  /** Whether the caller takes only one message of each message group. */
  readonly isOnePerGroup?: boolean | undefined;
}

/** Where the searches of a table start, and since when they have found the same first lease there. */
const rotations = new WeakMap<RetryTable, { from: number; first: number; sinceMs: number }>();
/**
 * When each table's current round began. The leases that were due by then go first. Otherwise, the lowest offsets would use up all
 * their attempts during an outage, while the others wait for their first retry.
 */
const rounds = new WeakMap<RetryTable, number>();

/** The leases that a search for redeliveries considers, in offset order: all active ones, and a batch of the parked ones that are due. */
export class DueLeases implements Iterable<[number, Lease]> {
  readonly parked: [number, Lease][] = [];
  /** The earliest time at which another search may find other parked leases. */
  nextDueMs: number;
  readonly #context: LeaderContext;
  readonly #search: Search;
  readonly #table: RetryTable;
  readonly #nowMs: number;
  readonly #resumedGeneration: number;
  readonly #holdback: Holdback | undefined;
  /** How many due leases the batch omits because of `#holdback`. They count towards its size. */
  #heldBack = 0;
  /** The first omitted offset of each message group in `parked`. */
  #omitted: Map<number, number> | undefined;
  /** The number of leases in `parked` that `#addOwned` has added, by owner. */
  #owned: Counts | undefined;
  #lastFirst: { readonly messageGroup: number; readonly offset: number } | undefined;

  constructor(context: LeaderContext, search: Search, nowMs: number) {
    this.#context = context;
    this.#search = search;
    this.#table = search.progress.leases.parked;
    this.#nowMs = nowMs;
    this.#resumedGeneration = search.progress.leases.resumedGeneration;
    this.nextDueMs = this.#table.nextDueMs;
    const { group, queueId } = search.progress.ref;
    this.#holdback = context.barriers.holdback({ topic: search.topic, group }, queueId);
    if (this.nextDueMs <= nowMs) this.#collect();
    // Retention and resets can release a message group without an ack.
    if (this.#holdback !== undefined) this.nextDueMs = Math.min(this.nextDueMs, nowMs + recheckMs);
  }

  /** Returns the offset from which a message group must wait for a message that is not among these leases. */
  blockedFrom(messageGroup: number): number {
    return Math.min(this.#omittedFrom(messageGroup), this.#holdback?.from(messageGroup) ?? Infinity);
  }

  /** Returns the offset from which a message group must wait for a parked lease that this batch omits. */
  #omittedFrom(messageGroup: number): number {
    // A lease that has become active since the search is in neither table of the caller, and may belong to this group.
    if (this.#search.progress.leases.resumedGeneration > this.#resumedGeneration) return 0;
    if (this.#table.size === 0) return Infinity;
    const omitted = this.#omitted?.get(messageGroup);
    if (omitted !== undefined) return omitted;
    const first = this.#table.firstOf(messageGroup);
    // Like an active lease, an unexpired one blocks even the earlier messages, because a consumer may have extended it.
    return (this.#table.get(first)?.deadlineMs ?? 0) > this.#nowMs ? 0 : first;
  }

  [Symbol.iterator](): Iterator<[number, Lease]> {
    const { active } = this.#search.progress.leases;
    return this.parked.length === 0 ? active[Symbol.iterator]() : inOffsetOrder(active, this.parked);
  }

  each(visit: (offset: number, lease: Lease) => void): void {
    const { active } = this.#search.progress.leases;
    if (this.parked.length === 0) return active.each(visit);
    let index = 0;
    const visitParked = (end: number): void => {
      for (let next = this.parked[index]; next !== undefined && next[0] < end; next = this.parked[++index])
        visit(next[0], next[1]);
    };
    active.each((offset, lease) => {
      visitParked(offset);
      visit(offset, lease);
    });
    return visitParked(Infinity);
  }

  #collect(): void {
    const { progress, max } = this.#search;
    const { room, busy } = this.#survey();
    this.nextDueMs = this.#nowMs + recheckMs;
    if (room <= 0) return void this.#context.atLeaseLimit.add(progress);
    let wanted = Math.min(max, room, dueBatch);
    let stop: number | undefined;
    const roundMs = this.#roundMs;
    let isRoundOver = true;
    for (const [offset, lease] of this.#dueHeads(roundMs)) {
      const isBehindHeld = this.#table.isBehindHeld(offset);
      if (this.#mustWait(busy.has(lease.messageGroup), isBehindHeld)) continue;
      if (isBehindHeld && this.#addOwned(offset, lease)) continue;
      if (wanted <= 0 || this.#isFull) {
        stop = offset;
        break;
      }
      const added = this.#addGroup(offset, lease, this.#membersMax(wanted, isBehindHeld));
      if (added > 0 && lease.deadlineMs <= roundMs && !isBehindHeld) isRoundOver = false;
      wanted -= added;
    }
    rounds.set(this.#table, isRoundOver ? this.#nowMs : roundMs);
    this.#endBatch(stop, wanted > 0);
  }

  #mustWait(isBusy: boolean, isBehindHeld: boolean): boolean {
    const { isSticky = false, omitsBehindHeld = false } = this.#search;
    return isBehindHeld ? isBusy || omitsBehindHeld : isBusy && !isSticky;
  }

  get #roundMs(): number {
    return Math.min(this.#nowMs, rounds.get(this.#table) ?? Infinity);
  }

  get #isFull(): boolean {
    return this.parked.length + this.#heldBack - (this.#owned?.total() ?? 0) >= dueBatch;
  }

  /** The leases beyond the wanted ones matter only if a consumer may have extended one, which blocks its message group. */
  #membersMax(wanted: number, isBehindHeld: boolean): number {
    if (this.#search.isSticky === true) return membersMin;
    return isBehindHeld && this.#table.extendedUntilMs <= this.#nowMs ? wanted : Math.max(membersMin, wanted);
  }

  /**
   * Gives each sticky consumer a batch of its own, because a stuck one would otherwise fill the shared batch with messages that
   * no other consumer may take. Returns false if the lease belongs in the shared batch.
   */
  #addOwned(offset: number, head: Lease): boolean {
    const { isSticky, progress } = this.#search;
    if (isSticky !== true || !this.#isDeliverable(offset, head) || this.#isHeldBack(offset, head))
      return false;
    const owner = progress.owners?.ownerOf(head.messageGroup) ?? '';
    const owned = (this.#owned ??= new Counts());
    if (owned.of(owner) < ownedMax)
      owned.add(owner, this.#addGroup(offset, head, ownedMax - owned.of(owner)));
    return true;
  }

  /** @param stop the first due lease that the batch omits */
  #endBatch(stop: number | undefined, isShort: boolean): void {
    if (stop === undefined) {
      this.nextDueMs = this.#table.nextDueAfter(this.#nowMs);
      rotations.delete(this.#table);
    } else if (this.#isFull) this.#rotate(stop, isShort);
    this.parked.sort(([a], [b]) => a - b);
  }

  /**
   * Finds the message groups that an active lease blocks, and how many parked leases may become active. Retries take at most
   * half of the lease limit, and may exceed a limit that other messages have reached, so neither kind starves the other.
   */
  #survey(): { room: number; busy: Set<number> } {
    const { clients, limits } = this.#context;
    const busy = new Set<number>();
    let [unexpired, retried, isLive] = [0, 0, false];
    let last: Lease | undefined;
    this.#search.progress.leases.active.each((offset, lease) => {
      if (lease !== last) isLive = clients.leaseEnd(lease) > this.#nowMs;
      last = lease;
      if (isLive) unexpired += 1;
      if (isLive && lease.attempt > 1 && isHeld(lease)) retried += 1;
      if (lease.messageGroup !== noMessageGroup && this.#blocksParked(offset, lease, isLive))
        busy.add(lease.messageGroup);
    });
    const limit = limits.maxLeasesPerQueue;
    return { room: Math.min(Math.ceil(limit / 2) - retried, 2 * limit + dueBatch - unexpired), busy };
  }

  *#dueHeads(roundMs: number): Generator<[number, Lease]> {
    yield* this.#dueBy(roundMs);
    if (roundMs === this.#nowMs) return;
    for (const head of this.#dueBy(this.#nowMs)) if (head[1].deadlineMs > roundMs) yield head;
  }

  *#dueBy(timeMs: number): Generator<[number, Lease]> {
    const { topic, progress } = this.#search;
    const kept = minOffset(topic, this.#context.queues, progress.ref.queueId);
    const from = Math.max(kept, rotations.get(this.#table)?.from ?? 0);
    yield* this.#table.due(timeMs, from);
    if (from > kept) yield* this.#table.due(timeMs, kept, from);
  }

  /** Adds a due lease and the next ones of its message group. Returns how many of them are deliverable. */
  #addGroup(first: number, head: Lease, membersMax: number): number {
    const { messageGroup } = head;
    if (this.#isHeldBack(first, head)) {
      this.#heldBack += 1;
      return 0;
    }
    let [offset, count, isDue] = [first, 0, true];
    for (let lease: Lease | undefined = head; lease !== undefined && isDue && count < membersMax; count++) {
      this.parked.push([offset, lease]);
      isDue = lease.deadlineMs <= this.#nowMs;
      offset = this.#table.firstOf(messageGroup, offset + 1);
      lease = this.#table.get(offset);
    }
    (this.#omitted ??= new Map()).set(messageGroup, offset);
    if (!isDue || !this.#isDeliverable(first, head)) return 0;
    return this.#search.isOnePerGroup === true ? 1 : count;
  }

  /** Selectors make a whole batch active, so the leases behind a held message wait until the previous batch is finished. */
  #blocksParked(offset: number, lease: Lease, isLive: boolean): boolean {
    if (this.#search.isSticky === true) return isLive && !lease.autoRenew;
    if (isLive) return true;
    if (this.#table.behindHeld === 0 && this.#isDeliverable(offset, lease)) return false;
    const first = this.#firstOf(lease.messageGroup);
    return offset < first && (this.#table.isBehindHeld(first) || !this.#isDeliverable(offset, lease));
  }

  /** Remembers its last result, because a busy message group has many active leases. */
  #firstOf(messageGroup: number): number {
    if (this.#lastFirst?.messageGroup !== messageGroup)
      this.#lastFirst = { messageGroup, offset: this.#table.firstOf(messageGroup) };
    return this.#lastFirst.offset;
  }

  #isHeldBack(offset: number, { messageGroup }: Lease): boolean {
    return this.#holdback?.covers(messageGroup, offset) === true;
  }

  #isDeliverable(offset: number, lease: Lease): boolean {
    const { topic, progress } = this.#search;
    const { state, unreadable } = this.#context;
    const hasAttempts =
      usedAttempts(this.#context.crashes.latest(lease)) < maxAttemptsOf(state, topic, progress.ref.group);
    return hasAttempts && !unreadable.has(progress.ref, offset);
  }

  /**
   * Moves past a full batch that makes no progress, for example because its messages are unreadable.
   * @param isShort whether the batch has too few deliverable messages. Dead-lettering the others is too slow to count as progress.
   */
  #rotate(stop: number, isShort: boolean): void {
    const first = this.parked[0]?.[0] ?? 0;
    const last = rotations.get(this.#table);
    if (last === undefined || (last.first !== first && !isShort))
      rotations.set(this.#table, { from: last?.from ?? 0, first, sinceMs: this.#nowMs });
    else if (this.#nowMs >= last.sinceMs + recheckMs) {
      rotations.set(this.#table, { from: stop, first: stop, sinceMs: this.#nowMs });
      rounds.delete(this.#table);
    }
  }
}
