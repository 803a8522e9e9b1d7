import type { QueueProgress } from '../../../consumers/progress.ts';
import { minOffset } from '../../../sources.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { LeaderContext } from '../../context.ts';
import type { UnreadableRange } from '../../unreadable-ranges.ts';
import type { GroupReceives } from '../group-receives.ts';
import type { MixedFilters } from '../mixed-filters.ts';
import { isOrdered } from '../../../../model/topics.ts';
import type { Holdback } from '../../leases/holdback.ts';

/** Names the limit on a queue's messages that wait for other filters. Each FIFO receive scans them all, so it allows fewer. */
export function memberWindowOf({ config }: TopicState): 'selectorWindow' | 'filterWindow' {
  return isOrdered(config.type) ? 'selectorWindow' : 'filterWindow';
}

/**
 * The part of a queue that a consumer group's selective receives search: all messages with an active lease, and as many new
 * messages as may still be skipped. Each skipped message becomes a waiting lease, so the window bounds the replicated state.
 */
export class SelectorWindow {
  readonly topic: TopicState;
  readonly group: string;
  readonly queueId: number;
  readonly progress: QueueProgress | undefined;
  /** The consumer group's tag and SQL filters, or undefined if the window serves JMS selectors. */
  readonly mixed: MixedFilters | undefined;
  readonly waiter: GroupReceives['waiter'];
  readonly #size: number;
  readonly #context: LeaderContext;
  readonly #name: { readonly topic: string; readonly queueId: number };
  readonly #rewinds: number | undefined;

  constructor(
    context: LeaderContext,
    { topic, group, waiter }: GroupReceives,
    queueId: number,
    mixed: MixedFilters | undefined,
  ) {
    this.waiter = waiter;
    this.mixed = mixed;
    this.#size = context.limits[mixed === undefined ? 'selectorWindow' : memberWindowOf(topic)];
    this.#context = context;
    this.#name = { topic: topic.config.name, queueId };
    this.group = group;
    this.topic = topic;
    this.queueId = queueId;
    this.progress = topic.progress(group, queueId);
    this.#rewinds = this.progress?.rewinds;
  }

  /** Whether the consumer group was reset or recreated, so that finished messages may be unfinished again. */
  get isStale(): boolean {
    const progress = this.topic.progress(this.group, this.queueId);
    return progress !== this.progress || progress?.rewinds !== this.#rewinds;
  }

  /** The offset of the first message after the window. An unreadable new message ends the window, because its group is unknown. */
  get end(): number {
    const room = Math.max(0, this.#size - (this.progress?.waiting ?? 0));
    const first = this.firstNew;
    const readableTo = this.#context.unreadable.firstFrom(this.#name, first);
    return Math.min(Math.max(first, this.#openEnd), first + room, readableTo);
  }

  /** Whether the queue has readable messages after the window. */
  get isFull(): boolean {
    const { end } = this;
    return end < this.#openEnd && this.isReadable(end);
  }

  get holdback(): Holdback | undefined {
    return this.#context.barriers.holdback(this, this.queueId);
  }

  get unreadable(): readonly UnreadableRange[] {
    return this.#context.unreadable.of(this.#name);
  }

  isReadable(offset: number): boolean {
    return !this.#context.unreadable.has(this.#name, offset);
  }

  /** An upper bound for the number of messages in the window. */
  get capacity(): number {
    return this.#size + (this.progress?.leases.active.size ?? 0);
  }

  /** Whether the message has a lease that has not expired. If so, the waiting requests are woken when it does. */
  isLeased(offset: number, nowMs: number): boolean {
    const lease = this.progress?.leases.get(offset);
    const endMs = lease === undefined ? 0 : this.#context.clients.leaseEnd(lease);
    if (endMs > nowMs) this.waiter.wakeAt(endMs);
    return endMs > nowMs;
  }

  /** Removes the offsets of finished, parked and deleted messages. */
  unfinishedOf(offsets: readonly number[]): number[] {
    const first = this.#firstStored;
    return offsets.filter((offset) => offset >= first && this.#includes(offset));
  }

  /** Lists the window's unfinished messages from an offset on, in ascending order. */
  unfinishedFrom(from: number, end: number = this.end): number[] {
    const offsets: number[] = [];
    const { progress } = this;
    let offset = Math.max(from, this.#firstStored);
    // Millions of finished messages can lie between two leases, so iterate over the leases if there are fewer of them.
    if (progress !== undefined && progress.next - offset > progress.leases.active.size) {
      for (const leased of progress.leases.active.keys())
        if (leased >= offset && leased < end) offsets.push(leased);
      offset = progress.next;
    }
    for (; offset < end; offset++) if (this.#includes(offset)) offsets.push(offset);
    return offsets;
  }

  /** Lists the messages below `end` whose active leases are newer than a generation. */
  leasedAfter(generation: number, end: number): number[] {
    const offsets: number[] = [];
    this.progress?.leases.active.each((offset, lease) => {
      if (offset < end && lease.generation > generation) offsets.push(offset);
    });
    return this.unfinishedOf(offsets);
  }

  #includes(offset: number): boolean {
    const { progress } = this;
    if (progress === undefined) return true;
    return offset < progress.next ? progress.leases.active.has(offset) : !progress.isFinished(offset);
  }

  /** The end of the messages that may be delivered, which in a FIFO topic can depend on other queues. */
  get #openEnd(): number {
    const [{ topic }, { barriers }] = [this, this.#context];
    return isOrdered(topic.config.type)
      ? barriers.openEnd(this, this.queueId, barriers.closedGrowth(this))
      : topic.maxOffset(this.queueId);
  }

  get #firstStored(): number {
    return minOffset(this.topic, this.#context.queues, this.queueId);
  }

  get firstNew(): number {
    return Math.max(this.progress?.next ?? 0, this.#firstStored);
  }
}
