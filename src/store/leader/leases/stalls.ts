import { overdueMs, type QueueStall } from '../../../model/groups.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { noMessageGroup } from '../../consumers/lease.ts';
import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';

/** A message that is being retried or is overdue, and the number of FIFO messages that wait behind it. */
interface Stalled {
  readonly offset: number;
  readonly lease: Lease;
  readonly isRetrying: boolean;
  blocked: number;
}

/** Finds the messages that hold a consumer group back, for operators who want to know why the group is behind. */
export class Stalls {
  readonly #context: LeaderContext;
  /** The error that a consumer last reported on each queue. The errors are not replicated, so a new leader starts without them. */
  readonly #errors = new WeakMap<QueueProgress, string>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** Remembers a queue's latest handler error. An empty text means that the consumer reported none. */
  recordError(progress: QueueProgress, error: string): void {
    if (error !== '') this.#errors.set(progress, error);
  }

  /** Describes each queue of the topic that has a stalled message. Dead letters need not be consumed, so they never stall. */
  of(topic: TopicState, group: string): QueueStall[] {
    if (groupOfDeadLetters(topic.config.name) !== undefined) return [];
    return topic.queueIds.flatMap((queueId) => {
      const progress = topic.progress(group, queueId);
      return (progress && this.#describe(topic, progress)) ?? [];
    });
  }

  #describe(topic: TopicState, progress: QueueProgress): QueueStall | undefined {
    const nowMs = this.#context.clock();
    const stalled = this.#stalled(topic, progress, nowMs);
    const [worst] = stalled.toSorted(
      (a, b) => b.blocked - a.blocked || Number(b.isRetrying) - Number(a.isRetrying),
    );
    if (worst === undefined) return undefined;
    const { offset, lease } = worst;
    const retrying = stalled.filter(({ isRetrying }) => isRetrying).length;
    return {
      topic: topic.config.name,
      queueId: progress.ref.queueId,
      retrying,
      overdue: stalled.length - retrying,
      blocked: stalled.reduce((sum, { blocked }) => sum + blocked, 0),
      offset,
      attempt: lease.attempt,
      clientId: lease.clientId,
      ageMs: Math.max(0, Math.round(nowMs - lease.leasedAtMs)),
      retryInMs: this.#retryInMs(lease, nowMs),
      error: retrying === 0 ? '' : (this.#errors.get(progress) ?? ''),
    };
  }

  /** Lists the stalled messages in offset order. Only the first message of each message group can stall. */
  #stalled(topic: TopicState, { leases, ref }: QueueProgress, nowMs: number): Stalled[] {
    const kept = minOffset(topic, this.#context.queues, ref.queueId);
    const heads = new Map<number, Stalled | undefined>();
    const found: Stalled[] = [];
    for (const [offset, lease] of leases) {
      if (offset < kept) continue;
      const head = heads.get(lease.messageGroup);
      if (head !== undefined) head.blocked += 1;
      if (heads.has(lease.messageGroup)) continue;
      const stalled = this.#ifStalled(offset, lease, nowMs);
      if (stalled !== undefined) found.push(stalled);
      if (lease.messageGroup !== noMessageGroup) heads.set(lease.messageGroup, stalled);
    }
    return found;
  }

  #ifStalled(offset: number, lease: Lease, nowMs: number): Stalled | undefined {
    if (lease.attempt === 0) return undefined;
    const isRetrying = lease.attempt > 1 || this.#retryInMs(lease, nowMs) !== undefined;
    const isOverdue = nowMs - lease.leasedAtMs >= overdueMs;
    return isRetrying || isOverdue ? { offset, lease, isRetrying, blocked: 0 } : undefined;
  }

  /** Returns the time until the message may be redelivered, or undefined if a consumer still holds it. */
  #retryInMs(lease: Lease, nowMs: number): number | undefined {
    const remainingMs = Math.max(0, Math.round(this.#context.clients.leaseEnd(lease) - nowMs));
    // Gateways add an attempt id to every receive request, so a lease without one records a give-back.
    return lease.attemptId === '' || remainingMs === 0 ? remainingMs : undefined;
  }
}
