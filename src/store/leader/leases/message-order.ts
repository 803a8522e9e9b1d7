import type { QueueProgress } from '../../consumers/progress.ts';
import type { Holdback } from './holdback.ts';
import type { Crashes } from './crashes.ts';
import type { ClientLiveness } from './clients.ts';
import { recheckMs, type DueLeases } from './due-leases.ts';

/**
 * Returns the offsets of the messages in a FIFO queue that may be redelivered, in ascending order. A message group is skipped if
 * any of its messages has an unexpired lease, because a consumer may still be processing the leased message. A message that has
 * used all its attempts is passed to the `exhausted` callback instead of being returned. Such a message blocks the rest of its
 * message group until it is dead-lettered, and so does an unreadable message until it can be read.
 */
export function expiredInOrder(
  progress: QueueProgress,
  due: DueLeases,
  options: {
    readonly max: number;
    readonly isOnePerGroup: boolean;
    readonly nowMs: number;
    readonly clients: ClientLiveness;
    readonly crashes: Crashes;
    readonly maxAttempts: number;
    readonly exhausted: (offset: number) => void;
    readonly isUnreadable: (offset: number) => boolean;
  },
): number[] {
  const { max, nowMs, clients, maxAttempts } = options;
  const endOfGroup = lastLeaseEnds(due, clients);
  const offsets: number[] = [];
  const blocked = new Set<number>();
  for (const [offset, lease] of due) {
    const { messageGroup } = lease;
    if ((endOfGroup.get(messageGroup) ?? 0) > nowMs) continue;
    if (offset >= due.blockedFrom(messageGroup)) {
      endOfGroup.set(messageGroup, Infinity);
      continue;
    }
    if (options.crashes.isExhausted(lease, maxAttempts)) {
      options.exhausted(offset);
      blocked.add(messageGroup);
    } else if (options.isUnreadable(offset)) blocked.add(messageGroup);
    if (blocked.has(messageGroup)) continue;
    offsets.push(offset);
    if (offsets.length === max) return offsets;
    if (options.isOnePerGroup) blocked.add(messageGroup);
  }
  if (offsets.length > 0) return offsets;
  for (const messageGroup of blocked) endOfGroup.set(messageGroup, nowMs + recheckMs);
  progress.nextExpiryMs = earliest([due.nextDueMs, ...endOfGroup.values()]);
  return offsets;
}

/** Returns when the last lease of each message group ends. */
function lastLeaseEnds(due: DueLeases, clients: ClientLiveness): Map<number, number> {
  const endOfGroup = new Map<number, number>();
  due.each((_offset, lease) => {
    const end = clients.leaseEnd(lease);
    if (end >= (endOfGroup.get(lease.messageGroup) ?? 0)) endOfGroup.set(lease.messageGroup, end);
  });
  return endOfGroup;
}

function earliest(times: Iterable<number>): number {
  let first = Number.POSITIVE_INFINITY;
  for (const time of times) first = Math.min(first, time);
  return first;
}

/**
 * Filters `wanted` to preserve FIFO order. An offset is dropped if its message group has an earlier unacknowledged message that
 * is not in `wanted`.
 */
export function withoutOvertaking({ leases }: QueueProgress, wanted: readonly number[]): number[] {
  const among = new Set(wanted);
  const leftOut = new Set<number>();
  const offsets: number[] = [];
  for (const [offset, { messageGroup }] of leases.active) {
    if (!among.has(offset) || leases.parked.firstOf(messageGroup) < offset) leftOut.add(messageGroup);
    else if (!leftOut.has(messageGroup)) offsets.push(offset);
  }
  return offsets;
}

/** Decides which new messages of a FIFO queue may be delivered. The caller must pass the messages in offset order. */
export class MessageOrder {
  /**
   * The hashes of the message groups whose new messages must wait. Each of these message groups has an unacknowledged message
   * that the current receive response does not include.
   */
  readonly #blocked = new Set<number>();
  #room: number;
  readonly #isOnePerGroup: boolean;
  #kept: { progress: QueueProgress; delivered: ReadonlySet<number>; resumedGeneration: number } | undefined;

  /** @param room how many more messages the queue may hold back behind earlier messages of their message groups */
  constructor(room: number, isOnePerGroup: boolean) {
    this.#isOnePerGroup = isOnePerGroup;
    this.#room = room;
  }

  /**
   * Blocks each message group that has an unacknowledged message whose offset is not in `delivered`, the current receive's
   * offsets.
   */
  keep(progress: QueueProgress, delivered: ReadonlySet<number>): void {
    const { active, resumedGeneration } = progress.leases;
    this.#kept = { progress, delivered, resumedGeneration };
    active.each((offset, { messageGroup }) => {
      if (!delivered.has(offset)) this.#blocked.add(messageGroup);
    });
  }

  /** Looks a message group up in the parked leases, which are too many for `keep` to scan. */
  #keepParked(messageGroup: number): void {
    if (this.#kept === undefined) return;
    const { progress, delivered, resumedGeneration } = this.#kept;
    // A consumer may extend a parked lease while the receive reads messages, which makes the lease active.
    if (progress.leases.resumedGeneration !== resumedGeneration) this.keep(progress, delivered);
    const { parked } = progress.leases;
    if (parked.size === 0 || this.#blocked.has(messageGroup)) return;
    let offset = parked.firstOf(messageGroup);
    while (delivered.has(offset)) offset = parked.firstOf(messageGroup, offset + 1);
    if (offset < Infinity) this.#blocked.add(messageGroup);
  }

  /**
   * Decides whether a new message is delivered now ('taken') or held back behind an earlier message of its message group
   * ('waits'). Appends the decision to `fresh`, in the format of the `leaseFifo` command. Returns 'noRoom' if the message must
   * wait but the queue cannot hold back any more messages. The caller must then stop at this offset.
   */
  place(
    messageGroup: number,
    offset: number,
    fresh: number[],
    holdback?: Holdback,
  ): 'taken' | 'waits' | 'noRoom' {
    this.#keepParked(messageGroup);
    if (!this.#blocked.has(messageGroup) && holdback?.covers(messageGroup, offset) !== true) {
      fresh.push(offset, messageGroup, 1);
      if (this.#isOnePerGroup) this.#blocked.add(messageGroup);
      return 'taken';
    }
    if (this.#room <= 0) return 'noRoom';
    this.#room -= 1;
    fresh.push(offset, messageGroup, 0);
    return 'waits';
  }
}
