import type { Reader, Writer } from '../../bytes/bytes.ts';
import type { QueueEnd, TakenQueue } from '../codecs/queue-ends.ts';
import type { QueueAlias } from '../../model/queue-aliases.ts';

/**
 * Holds back messages in a local queue until earlier messages in another broker group are consumed. The barrier applies to local
 * offsets at or above `from`. A consumer group passes the barrier once it has acknowledged every message below the offset `end`
 * in the other broker group's queue.
 */
export interface OrderingBarrier extends QueueEnd {
  /**
   * The first offset in the local queue that is held back. Lower offsets are exempt, because their messages may be older than
   * those in the other broker group. If they were held back too, the two broker groups could wait for each other indefinitely.
   */
  readonly from: number;
}

const noBarriers: readonly OrderingBarrier[] = [];
const noQueues: ReadonlyMap<number, never> = new Map<number, never>();

/**
 * Preserves the order of a FIFO topic whose queues move between broker groups. A queue that moves here accepts messages only
 * after its former owner has reported the queue's end offset. An ordering barrier then holds the new messages back until the
 * messages below that offset are consumed. The queue also gets a barrier for each earlier owner, because any of them may still
 * hold unconsumed messages.
 */
export class QueueBarriers {
  // The maps are created on first use, because most topics never have a barrier.
  #arriving: Map<number, number> | undefined;
  #byQueue: Map<number, readonly OrderingBarrier[]> | undefined;

  /**
   * The queues that are moving to this broker group and do not accept messages yet. Maps each queue's local id to its id in the
   * broker group that it is moving from.
   */
  get arriving(): ReadonlyMap<number, number> {
    return this.#arriving ?? noQueues;
  }

  /** The barriers of each queue, in ascending order of `from`. */
  get #barriers(): Map<number, readonly OrderingBarrier[]> {
    return (this.#byQueue ??= new Map());
  }

  get isEmpty(): boolean {
    return this.arriving.size + (this.#byQueue?.size ?? 0) === 0;
  }

  of(queueId: number): readonly OrderingBarrier[] {
    return this.#byQueue?.get(queueId) ?? noBarriers;
  }

  /** Adds a queue to `arriving`. */
  expect(queueId: number, formerId: number): void {
    (this.#arriving ??= new Map()).set(queueId, formerId);
  }

  /**
   * Starts accepting messages in a queue that has moved to this broker group, and adds the queue's ordering barriers. `from` is
   * the offset that the queue's next message will get.
   */
  take({ queueId, ends }: TakenQueue, from: number): void {
    if (this.#arriving?.delete(queueId) !== true) return;
    const known = this.of(queueId);
    const isNew = (end: QueueEnd): boolean =>
      // If the queue has moved back here, its earlier local messages need no barrier, because one queue is delivered in order.
      end.queueId !== queueId &&
      !known.some((barrier) => barrier.queueId === end.queueId && barrier.end >= end.end);
    const barriers = [...known, ...ends.filter(isNew).map((end) => ({ ...end, from }))];
    if (barriers.length > 0) this.#barriers.set(queueId, barriers);
  }

  /**
   * Removes the ordering barriers that wait for the remote queue `queueId` to be consumed up to the offset `end` or a lower
   * offset. The caller must ensure that the messages below `end` no longer exist.
   */
  open({ queueId, end }: QueueEnd): void {
    for (const [own, barriers] of this.#barriers) {
      const remaining = barriers.filter((barrier) => barrier.queueId !== queueId || barrier.end > end);
      if (remaining.length > 0) this.#barriers.set(own, remaining);
      else this.#barriers.delete(own);
    }
  }

  /** Gives an inherited queue the barriers of the original. */
  inherit(original: QueueBarriers, { from, to, shift }: QueueAlias): void {
    const barriers = original.of(from).map((barrier) => ({ ...barrier, from: barrier.from + shift }));
    if (barriers.length > 0) this.#barriers.set(to, barriers);
  }

  /** Makes the barriers wait for the queues that have inherited their messages. The last alias of a queue applies. */
  redirect(aliases: readonly QueueAlias[]): void {
    const byOrigin = new Map(aliases.map((alias) => [alias.from, alias]));
    const redirected = (barrier: OrderingBarrier): OrderingBarrier => {
      const alias = byOrigin.get(barrier.queueId);
      return alias === undefined
        ? barrier
        : { ...barrier, queueId: alias.to, end: barrier.end + alias.shift };
    };
    for (const [own, barriers] of this.#barriers) this.#barriers.set(own, barriers.map(redirected));
  }

  clear(): void {
    this.#arriving?.clear();
    this.#byQueue?.clear();
  }

  write(writer: Writer): void {
    writer.varint(this.arriving.size);
    for (const [queueId, former] of this.arriving) writer.varint(queueId).varint(former);
    writer.varint(this.#barriers.size);
    for (const [queueId, barriers] of this.#barriers) {
      writer.varint(queueId).varint(barriers.length);
      for (const barrier of barriers) writer.varint(barrier.queueId).varint(barrier.end).varint(barrier.from);
    }
  }

  read(reader: Reader): void {
    for (let count = reader.varint(); count > 0; count--) this.expect(reader.varint(), reader.varint());
    for (let count = reader.varint(); count > 0; count--) {
      const queueId = reader.varint();
      const barriers = Array.from({ length: reader.varint() }, () => ({
        queueId: reader.varint(),
        end: reader.varint(),
        from: reader.varint(),
      }));
      this.#barriers.set(queueId, barriers);
    }
  }
}

/** Returns one end offset per queue id. If `ends` lists a queue several times, the highest offset is kept. */
export function highestEnds(ends: readonly QueueEnd[]): readonly QueueEnd[] {
  const highest = new Map<number, number>();
  for (const { queueId, end } of ends) highest.set(queueId, Math.max(end, highest.get(queueId) ?? 0));
  return [...highest].map(([queueId, end]) => ({ queueId, end }));
}
