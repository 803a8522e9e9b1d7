import { refused, type Outcome } from '../../../errors/outcome.ts';
import { buggify } from '../../../marks/buggify.ts';
import type { PeekResult } from '../../api.ts';
import type { Growth } from '../../topics/growth.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { SessionContext } from '../context.ts';
import { maxBatch } from '../../queues/allowance.ts';
import { growthAhead } from './growth-ahead.ts';
import { hasSkipped, type QueueAhead } from './leases-ahead.ts';
import type { Picker } from './picker.ts';
import type { Poll, PollQueue } from './waiting-receives.ts';

export const nothing: PeekResult = { has: 'nothing', queueId: 0 };

/** Whether the consumer group's receives must wait, because the group is paused or its classic consumers are running. */
export function isWithheld(
  { state, classicActivity }: SessionContext,
  topic: TopicState,
  group: string,
): boolean {
  return state.groups.isPaused(group) || classicActivity.isActive(topic, group);
}

/** Finds the queues from which a consumer group's ordinary receives can get messages. */
export class Availability {
  readonly #context: SessionContext;
  readonly #picker: Picker;

  constructor(context: SessionContext, picker: Picker) {
    this.#context = context;
    this.#picker = picker;
  }

  /**
   * Returns the `open` queues, which have messages to deliver, and the `full` queues, which are at the lease limit. The open
   * queues are in serving order.
   */
  of(queue: PollQueue): { open: Set<number>; full: Set<number> } {
    const open = new Set<number>();
    const full = new Set<number>();
    const { topic, group } = queue;
    if (isWithheld(this.#context, topic, group)) return { open, full };
    const growth = growthAhead(topic, group);
    for (let i = 0; i < topic.config.queues; i++) {
      const queueId = queueInTurn(queue, i);
      const availability = this.#availabilityOf(queue, queueId, growth);
      if (availability === 'open') open.add(queueId);
      else if (availability === 'full') full.add(queueId);
    }
    return { open, full };
  }

  #availabilityOf(
    queue: PollQueue,
    queueId: number,
    growth: Growth | undefined,
  ): 'open' | 'full' | 'nothing' {
    if (queue.isTaken(queueId)) return 'nothing';
    const { topic, group } = queue;
    const progress = topic.progress(group, queueId);
    const inFlight = queue.ahead.of(queueId);
    const at = progress ?? { next: topic.baseOffset(queueId), waiting: 0, leased: 0 };
    const isWorth =
      this.#context.barriers.openEnd(queue, queueId, growth) - (inFlight.next ?? at.next) >=
      leastBehind(inFlight);
    const hasNew =
      isWorth && !hasSkipped(progress, inFlight) && at.waiting < this.#context.limits.maxWaitingPerQueue;
    const isFull = at.leased + inFlight.messages >= this.#context.limits.maxLeasesPerQueue;
    if (hasNew && !isFull) return 'open';
    if (!inFlight.hasAgain && progress !== undefined && this.#picker.hasExpiredLease(topic, progress))
      return 'open';
    return hasNew ? 'full' : 'nothing';
  }
}

/** Returns the i-th queue in serving order: highest priority first in a PRIORITY topic, and round-robin in other topics. */
export function queueInTurn({ topic, rotation }: PollQueue, i: number): number {
  const { queues, type } = topic.config;
  return topic.firstQueue + (type === 'PRIORITY' ? queues - 1 - i : (rotation + i) % queues);
}

/** Counts and returns the refusal of a receive that is at the lease limit. */
export function tooManyLeases({ limits, refusals }: SessionContext, group: string): Outcome<never> {
  refusals.count('leases');
  return refused(
    'OVERLOADED',
    `consumer group ${group} has reached the limit of ${limits.maxLeasesPerQueue} unacknowledged messages per queue`,
  );
}

/** Builds the response to a peek. `open` lists the queues that have messages, in the order in which they are served. */
export function findingOf({ config }: TopicState, open: ReadonlySet<number>): PeekResult {
  const [first] = open;
  if (first === undefined) return nothing;
  return { has: 'messages', queueId: config.type === 'PRIORITY' ? first : 0 };
}

/**
 * Returns the minimum number of new messages that justifies a lease command on a queue. Each command has a fixed cost, so while
 * one command is in flight, the next command requires a full batch.
 */
function leastBehind({ leases }: QueueAhead): number {
  return leases === 0 || buggify('smallLease') ? 1 : maxBatch;
}

/** Chooses the queues for a receive. A retry uses the queues of its original batch; other receives use the first `open` queue. */
export function choose(queue: PollQueue, poll: Poll, open: ReadonlySet<number>): readonly number[] {
  const { retryQueues } = poll;
  if (retryQueues.length > 0)
    return retryQueues.some((id) => queue.isHeld(id) || queue.ahead.of(id).hasAgain) ? [] : retryQueues;
  for (const queueId of open) return [queueId];
  return [];
}

/** Whether the receive can get no message until a consumer sends an ack, because the queues with messages are at the lease limit. */
export function isStuck(
  queue: PollQueue,
  poll: Poll,
  ready: { open: ReadonlySet<number>; full: ReadonlySet<number> },
): boolean {
  if (poll.retryQueues.length > 0 || ready.full.size === 0) return false;
  return queue.isQuiescent && ready.open.size === 0;
}
