import { buggify } from '../../../marks/buggify.ts';
import { redeliveryEnd, redeliveryStart } from '../../commands/leases.ts';
import { mark } from '../../../marks/marks.ts';
import { noMessageGroup } from '../../consumers/lease.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { maxBatch } from '../../queues/allowance.ts';
import type { UnreadableRanges } from '../unreadable-ranges.ts';
import type { Pick, Picked } from './picked.ts';

/** The maximum number of lease commands that one consumer group may have in flight for one queue. */
export const leasesMax = 4;

/** A summary of the lease commands that one consumer group has in flight for one queue. */
export interface QueueAhead {
  readonly leases: number;
  /** The consumer group's next offset once all its lease commands in flight are applied, or undefined if none is in flight. */
  readonly next: number | undefined;
  /** The number of messages that the lease commands in flight deliver for the first time. */
  readonly messages: number;
  /** Whether any of the lease commands in flight redelivers messages. */
  readonly hasRedeliveries: boolean;
  /** Whether any of the lease commands in flight leaves skipped messages for other consumers. */
  readonly hasSkipped: boolean;
  /**
   * How many new messages justify another lease command. Each has a fixed cost, so it needs a full batch while one is in flight. A
   * consumer with smaller batches must not wait for `maxBatch` messages, or it would get only one batch per commit.
   */
  readonly batchMin: number;
}

const nothing: QueueAhead = {
  leases: 0,
  next: undefined,
  messages: 0,
  hasRedeliveries: false,
  hasSkipped: false,
  batchMin: 1,
};

/**
 * Tracks the lease commands that one consumer group has in flight for each queue of a topic. Each command starts at the offset
 * where the previous command ends, so the leader can lease a queue's next batch without waiting for the previous batch to commit.
 */
export class LeasesAhead {
  /** Maps each queue id to the queue's lease commands in flight, oldest first. */
  readonly #byQueue = new Map<number, Picked[]>();
  /** Caches the results of `of`, which every receive request calls for every queue. */
  readonly #summaries = new Map<number, QueueAhead>();
  /** The batch size of the receive that added the latest lease command. */
  #batchSize = maxBatch;

  get isEmpty(): boolean {
    return this.#byQueue.size === 0;
  }

  of(queueId: number): QueueAhead {
    const leases = this.#byQueue.get(queueId);
    if (leases === undefined) return nothing;
    const summary = this.#summaries.get(queueId) ?? summaryOf(leases, this.#batchSize);
    this.#summaries.set(queueId, summary);
    return summary;
  }

  has(picked: Picked): boolean {
    return this.#byQueue.get(picked.queueId)?.includes(picked) === true;
  }

  /** Whether a lease command in flight may lease or skip the message at this offset. */
  covers(queueId: number, offset: number): boolean {
    const isCovering = ({ fromNext, next, redeliveries }: Picked): boolean =>
      (offset >= fromNext && offset < next) ||
      (offset >= redeliveryStart(redeliveries) && offset < redeliveryEnd(redeliveries));
    return this.#byQueue.get(queueId)?.some(isCovering) === true;
  }

  add(picked: Picked, batchSize: number): void {
    this.#batchSize = batchSize;
    this.#summaries.delete(picked.queueId);
    const leases = this.#byQueue.get(picked.queueId);
    if (leases === undefined) this.#byQueue.set(picked.queueId, [picked]);
    else {
      mark('leaseFollowed');
      leases.push(picked);
    }
  }

  /** Removes a lease command that has been applied. */
  passed(picked: Picked): void {
    this.#remove(picked, 1);
  }

  /**
   * Removes a lease command that will not be appended to the Raft log. Also removes the queue's later commands, because each one
   * starts at the offset where its predecessor ends.
   */
  dropped(picked: Picked): void {
    if (this.#remove(picked, Number.POSITIVE_INFINITY) > 1) mark('leaseDroppedWithAnother');
  }

  #remove(picked: Picked, count: number): number {
    const leases = this.#byQueue.get(picked.queueId);
    if (leases?.includes(picked) !== true) return 0;
    this.#summaries.delete(picked.queueId);
    const removed = leases.splice(leases.indexOf(picked), count);
    if (leases.length === 0) this.#byQueue.delete(picked.queueId);
    return removed.length;
  }
}

/** Whether selective receives have skipped readable messages, which an ordinary receive must deliver before any new message. */
export function hasSkipped(
  progress: QueueProgress | undefined,
  ahead: QueueAhead,
  unreadable: UnreadableRanges,
): boolean {
  if (ahead.hasSkipped) return true;
  if (progress === undefined || progress.skipped === 0) return false;
  if (unreadable.of(progress.ref).length === 0) return true;
  for (const [offset, { attempt, messageGroup }] of progress.leases.active)
    if (attempt === 0 && messageGroup === noMessageGroup && !unreadable.has(progress.ref, offset))
      return true;
  return false;
}

function summaryOf(leases: readonly Picked[], batchSize: number): QueueAhead {
  return {
    leases: leases.length,
    next: leases.at(-1)?.next,
    messages: leases.reduce((sum, { picks }) => sum + newOf(picks), 0),
    hasRedeliveries: leases.some(({ redeliveries }) => redeliveries.length > 0),
    hasSkipped: leases.some(({ skipped }) => skipped !== undefined),
    batchMin: buggify('smallLease') ? 1 : Math.min(maxBatch, batchSize),
  };
}

function newOf(picks: readonly Pick[]): number {
  return picks.reduce((sum, { count, replaced }) => (replaced === 0 ? sum + count : sum), 0);
}
