import { overdueMs, type QueueStall, type ReachedLimit } from '../../../model/groups.ts';
import { groupOfDeadLetters } from '../../../model/resource-key.ts';
import { isHashed } from '../../consumers/hashed-ids.ts';
import { noMessageGroup } from '../../consumers/lease.ts';
import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import { minOffset } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { inOffsetOrder } from '../../consumers/queue-leases.ts';
import type { RetryTable } from '../../consumers/retry-table.ts';

/** A message that is being retried or is overdue, and the number of FIFO messages that wait behind it. */
interface Stalled {
  readonly offset: number;
  readonly lease: Lease;
  readonly isRetrying: boolean;
  blocked: number;
}

interface Survey {
  readonly stalled: Stalled[];
  retrying: number;
  blocked: number;
}

const sampleSize = 64;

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

  /** Lists the queues whose new messages wait because of a limit or a quota. */
  limitsOf(topic: TopicState, group: string): ReachedLimit[] {
    const { limits, parking } = this.#context;
    return topic.queueIds.flatMap((queueId) => {
      const progress = topic.progress(group, queueId);
      if (progress === undefined || progress.next >= topic.maxOffset(queueId)) return [];
      const isAtQuota = parking.isAtQuota(progress);
      const blocking = isAtQuota ? undefined : this.#blockingKey(progress);
      if (blocking !== undefined) return { topic: topic.config.name, queueId, key: blocking };
      const isPaused =
        progress.outstanding >= limits.maxLeasesPerQueue ||
        (isAtQuota && progress.waiting >= limits.maxWaitingPerQueue);
      return isPaused
        ? { topic: topic.config.name, queueId, key: isAtQuota ? 'limits.retries' : 'limits.leasesPerQueue' }
        : [];
    });
  }

  #blockingKey(progress: QueueProgress): string | undefined {
    const { blockedParking, quotas } = this.#context;
    const key = quotas.blocked.keyOf(progress);
    return key !== undefined && blockedParking.isAtQuota(progress) ? 'limits.blockedMessages' : key;
  }

  #describe(topic: TopicState, progress: QueueProgress): QueueStall | undefined {
    const nowMs = this.#context.clock();
    const { stalled, retrying, blocked } = this.#stalled(topic, progress, nowMs);
    const [worst] = stalled.toSorted(
      (a, b) => b.blocked - a.blocked || Number(b.isRetrying) - Number(a.isRetrying),
    );
    if (worst === undefined) return undefined;
    const { offset, lease } = worst;
    return {
      topic: topic.config.name,
      queueId: progress.ref.queueId,
      retrying,
      overdue: stalled.filter(({ isRetrying }) => !isRetrying).length,
      blocked,
      offset,
      attempt: lease.attempt,
      clientId: isHashed(lease.clientId) ? '' : lease.clientId,
      ageMs: Math.max(0, Math.round(nowMs - lease.leasedAtMs)),
      retryInMs: this.#retryInMs(lease, nowMs),
      error: retrying === 0 ? '' : (this.#errors.get(progress) ?? ''),
    };
  }

  /**
   * Lists the stalled messages in offset order, of which only a sample if they are parked. Only the first message of each message
   * group can stall. Also counts all the retrying and blocked messages.
   */
  #stalled(topic: TopicState, { leases: { active, parked }, ref }: QueueProgress, nowMs: number): Survey {
    const kept = minOffset(topic, this.#context.queues, ref.queueId);
    const heads = new Map<number, Stalled | undefined>();
    const blocked = parked.blocked + parked.firstBehindHeld;
    const survey: Survey = { stalled: [], retrying: parked.size - blocked, blocked };
    for (const [offset, lease] of inOffsetOrder(active, sampleOf(parked, kept))) {
      if (offset < kept) continue;
      const { messageGroup } = lease;
      const [head, isParked] = [heads.get(messageGroup), !active.has(offset)];
      if (isParked) survey.retrying -= 1;
      const isFirst = !heads.has(messageGroup) && parked.firstOf(messageGroup) >= offset;
      const stalled = isFirst ? this.#ifStalled(offset, lease, nowMs) : undefined;
      if (head !== undefined) head.blocked += 1;
      if (head !== undefined || parked.firstOf(messageGroup) < offset) survey.blocked += 1;
      if (isFirst && messageGroup !== noMessageGroup) heads.set(messageGroup, stalled);
      if (stalled === undefined) continue;
      stalled.blocked = countBehindFirst(parked, messageGroup);
      survey.stalled.push(stalled);
      survey.retrying += Number(stalled.isRetrying);
    }
    return survey;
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

/** Counts a message group's parked leases, apart from the one that `sampleOf` may return. */
function countBehindFirst(parked: RetryTable, messageGroup: number): number {
  const count = parked.countOf(messageGroup);
  return parked.isBehindHeld(parked.firstOf(messageGroup)) ? count : Math.max(0, count - 1);
}

/** Returns the oldest parked retries that follow no other parked lease of their message groups. */
function sampleOf(parked: RetryTable, from: number): [number, Lease][] {
  const sample: [number, Lease][] = [];
  for (const entry of parked.due(Number.MAX_VALUE, from))
    if (!parked.isBehindHeld(entry[0]) && sample.push(entry) === sampleSize) break;
  return sample;
}
