import { done, refusedAtLimit, type Outcome } from '../../../errors/outcome.ts';
import { isOrdered } from '../../../model/topics.ts';
import type { Delivery, PeekResult, ReceiveRequest } from '../../api.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { Growth } from '../../topics/growth.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { unreadable } from '../refusals.ts';
import type { UnreadableRange } from '../unreadable-ranges.ts';
import { Deferrals } from './deferrals.ts';
import { hasSkipped, type QueueAhead } from './leases-ahead.ts';
import type { Picker } from './picker.ts';
import type { Poll, GroupReceives } from './group-receives.ts';
import { hasGroups, type MessageGroups } from './message-groups/message-groups.ts';
import { leaseRoom } from '../leases/lease-room.ts';

/** How long a stream's receive waits for an ack at the lease limit. A fast consumer reaches that limit in normal operation. */
const ackWaitMs = 1000;

export const nothing: PeekResult = { has: 'nothing', queueId: 0 };

/** Whether the consumer group's receives must wait, because the group is paused or at one of its limits, or its classic consumers are running. */
export function isWithheld(
  { state, classicActivity, throttles, clock }: LeaderContext,
  receives: GroupReceives,
): boolean {
  const { topic, group, waiter } = receives;
  if (state.groups.isPaused(group)) return true;
  const classicMs = classicActivity.remainingMs(topic, group);
  if (classicMs > 0) waiter.wakeAt(clock() + classicMs);
  return classicMs > 0 || throttles.of(receives)?.withholds(receives) === true;
}

interface Ready {
  /** The queues that have messages to deliver, in serving order. */
  readonly open: Set<number>;
  /** The queues that are at the lease limit. */
  readonly full: Set<number>;
  /** The queues whose new messages wait, because too many earlier ones wait for their message groups. */
  readonly blocked: QueueProgress[];
  /** Whether even the queues that other receives have locked are known to have no message for the request. */
  readonly isDrained: boolean;
}

type QueueState = 'open' | 'full' | 'blocked' | 'nothing';

export type ReadyFor = (request: ReceiveRequest) => Ready;

/** Finds the queues from which a consumer group's ordinary receives can get messages. */
export class Availability {
  readonly #context: LeaderContext;
  readonly #picker: Picker;
  readonly #groups: MessageGroups;
  readonly #deferrals: Deferrals;

  constructor(context: LeaderContext, picker: Picker, groups: MessageGroups) {
    this.#context = context;
    this.#picker = picker;
    this.#groups = groups;
    this.#deferrals = new Deferrals(context, (receives) => isWithheld(context, receives));
  }

  /** Returns a function that finds the queues for a request. Without owned message groups, all requests share one result. */
  of(receives: GroupReceives): ReadyFor {
    const { topic, group } = receives;
    this.#deferrals.review(receives);
    if (
      receives.hasStickyConsumers &&
      topic.groups.get(group)?.some((progress) => hasGroups(topic, progress)) === true
    )
      return (request) =>
        this.#forIdle(
          receives,
          request,
          this.#find(receives, this.#groups.isSticky(request) ? request : undefined),
        );
    const ready = this.#find(receives, undefined);
    return (request) => this.#forIdle(receives, request, ready);
  }

  /** Looks further for a request that finds no open queue. */
  #forIdle(receives: GroupReceives, request: ReceiveRequest, ready: Ready): Ready {
    if (ready.open.size > 0) return ready;
    for (const progress of ready.blocked) {
      const hasSelectors = receives.hasSelectors && !isOrdered(receives.topic.config.type);
      const mayPark = hasSelectors ? this.#groups.parkableOf(receives, progress) : undefined;
      this.#context.blockedParking.review(progress, receives.waiter, mayPark);
    }
    return this.#withReserve(receives, request, ready);
  }

  /** Opens the queues that are at the lease limit to a consumer that holds less than its share of them. */
  #withReserve(receives: GroupReceives, { clientId }: ReceiveRequest, ready: Ready): Ready {
    if (ready.full.size === 0) return ready;
    const open = [...ready.full].filter((queueId) => {
      const progress = receives.topic.progress(receives.group, queueId);
      if (progress === undefined || !isUnused(receives, queueId)) return false;
      return (
        !this.#context.parking.isAtQuota(progress) && leaseRoom(this.#context, progress, clientId, 0) > 0
      );
    });
    return open.length === 0 ? ready : { ...ready, open: new Set(open) };
  }

  #find(receives: GroupReceives, sticky: ReceiveRequest | undefined): Ready {
    const blocked: QueueProgress[] = [];
    const ready = {
      open: new Set<number>(),
      full: new Set<number>(),
      blocked,
      isDrained: sticky !== undefined,
    };
    const { topic, group } = receives;
    if (isWithheld(this.#context, receives)) return ready;
    const growth = this.#context.barriers.closedGrowth(receives);
    for (let i = 0; i < topic.queueIds.length; i++) {
      const queueId = queueInTurn(receives, i);
      const progress = topic.progress(group, queueId);
      if (progress !== undefined) this.#context.parking.review(progress);
      const availability =
        sticky === undefined
          ? this.#availabilityOf(receives, queueId, growth)
          : this.#availabilityFor(sticky, receives, queueId, growth);
      if (availability === 'nothing') continue;
      if (availability !== 'blocked') ready.isDrained = false;
      if (availability !== 'open') this.#addStopped(ready, progress, queueId, availability);
      else if (sticky === undefined || isUnused(receives, queueId)) ready.open.add(queueId);
    }
    return ready;
  }

  #addStopped(
    { full, blocked }: Ready,
    progress: QueueProgress | undefined,
    queueId: number,
    state: 'full' | 'blocked',
  ): void {
    if (state === 'full') full.add(queueId);
    if (progress === undefined) return;
    if (state === 'full') this.#context.atLeaseLimit.add(progress);
    if (state === 'blocked' || this.#context.parking.isAtQuota(progress)) blocked.push(progress);
  }

  /** Returns what a queue has for a sticky consumer, ignoring the receives in progress. */
  #availabilityFor(
    { clientId }: ReceiveRequest,
    receives: GroupReceives,
    queueId: number,
    growth: Growth | undefined,
  ): QueueState {
    const { topic, group } = receives;
    const { barriers, limits, quotas } = this.#context;
    const progress = topic.progress(group, queueId);
    const at = progress ?? { next: topic.baseOffset(queueId), waiting: 0, outstanding: 0 };
    const hasNew =
      barriers.openEnd(receives, queueId, growth) > at.next &&
      unreadableAt(this.#context, topic, queueId, at.next) === undefined;
    const isBlocked = at.waiting >= limits.selectorWindow;
    if (hasNew && !isBlocked && at.outstanding < limits.maxLeasesPerQueue) return 'open';
    const hasOld =
      progress !== undefined &&
      (this.#groups.planOf(receives, progress)?.hasMessagesFor(clientId) ??
        this.#picker.hasExpiredLease(topic, progress));
    if (hasOld) return 'open';
    if (hasNew && isBlocked) quotas.blocked.record('limits.selectorWindow', progress, 'waits');
    return this.#withoutRoom(progress, hasNew, isBlocked);
  }

  #availabilityOf(receives: GroupReceives, queueId: number, growth: Growth | undefined): QueueState {
    if (receives.isTaken(queueId)) return 'nothing';
    const { topic, group } = receives;
    const progress = topic.progress(group, queueId);
    const inFlight = receives.ahead.of(queueId);
    const at = progress ?? { next: topic.baseOffset(queueId), waiting: 0, outstanding: 0 };
    const next = inFlight.next ?? at.next;
    const isWorth =
      this.#context.barriers.openEnd(receives, queueId, growth) - next >= inFlight.batchMin &&
      unreadableAt(this.#context, topic, queueId, next) === undefined;
    const hasNew = isWorth && !hasSkipped(progress, inFlight, this.#context.unreadable);
    const isBlocked = at.waiting >= this.#context.limits.maxWaitingPerQueue;
    const isFull = at.outstanding + inFlight.messages >= this.#context.limits.maxLeasesPerQueue;
    if (hasNew && !isBlocked && !isFull) return 'open';
    if (this.#mayRedeliver(topic, progress, inFlight)) return 'open';
    if (hasNew && isBlocked) this.#recordBlocked(topic, progress);
    return this.#withoutRoom(progress, hasNew, isBlocked);
  }

  /** In other topics, the waiting messages were only skipped, and the next ordinary receive takes them. */
  #recordBlocked({ config }: TopicState, progress: QueueProgress | undefined): void {
    if (isOrdered(config.type))
      this.#context.quotas.blocked.record('limits.blockedPerQueue', progress, 'waits');
  }

  /** Many blocked messages are normal behind a busy consumer, so a receive fails only if the retry quota keeps them from being parked. */
  #withoutRoom(progress: QueueProgress | undefined, hasNew: boolean, isBlocked: boolean): QueueState {
    if (!hasNew) return 'nothing';
    const isAtQuota = progress !== undefined && this.#context.parking.isAtQuota(progress);
    return !isBlocked || isAtQuota ? 'full' : 'blocked';
  }

  #mayRedeliver(topic: TopicState, progress: QueueProgress | undefined, inFlight: QueueAhead): boolean {
    if (inFlight.hasRedeliveries || progress === undefined || progress.leases.size === 0) return false;
    return this.#picker.hasExpiredLease(topic, progress);
  }
}

function isUnused(receives: GroupReceives, queueId: number): boolean {
  return receives.isFree(queueId) && !receives.isHeld(queueId);
}

/** Returns the range that holds a queue's first retained message from the offset `next` on, if that message is unreadable. */
function unreadableAt(
  context: LeaderContext,
  topic: TopicState,
  queueId: number,
  next: number,
): UnreadableRange | undefined {
  return context.unreadable.at(
    { topic: topic.config.name, queueId },
    Math.max(next, topic.firstOffset(queueId)),
  );
}

/** Returns the response to a receive that has timed out. A queue whose next message is unreadable must not appear empty (S30). */
export function withoutMessages(
  context: LeaderContext,
  receives: GroupReceives,
  { request }: Poll,
): Outcome<readonly Delivery[]> {
  const { topic, group } = receives;
  // A front repeats a refused drain, so its client would wait until the message can be read.
  if (request.isDrain === true) return done([]);
  // A stream's gateway turns the refusal into a warning and polls again. Any other client would see an error.
  const blocked = isStreamPoll(request) ? context.quotas.blocked.refusal(topic, group) : undefined;
  if ((context.unreadable.isEmpty && blocked === undefined) || isWithheld(context, receives)) return done([]);
  for (const queueId of topic.queueIds) {
    const range = unreadableAt(context, topic, queueId, topic.progress(group, queueId)?.next ?? 0);
    if (range !== undefined) return unreadable(topic.config.name, range.error);
  }
  return blocked ?? done([]);
}

function isStreamPoll({ runBytes = 0, pollMs }: ReceiveRequest): boolean {
  return runBytes > 0 && pollMs > 0;
}

/** Returns the i-th queue in serving order: highest priority first in a PRIORITY topic, and round-robin in other topics. */
export function queueInTurn({ topic, rotation }: GroupReceives, i: number): number {
  const { queues, type } = topic.config;
  const { length } = topic.queueIds;
  // A PRIORITY topic serves its inherited queues last, also from the highest priority down.
  return topic.firstQueue + ((type === 'PRIORITY' ? length + queues - 1 - i : rotation + i) % length);
}

/** Counts and returns the refusal of a receive that is at the lease limit. */
export function tooManyLeases(
  { limits, refusals, parking, quotas }: LeaderContext,
  { topic, group }: GroupReceives,
): Outcome<never> {
  refusals.count('leases');
  const isAtQuota = topic.groups
    .get(group)
    ?.some((progress) => progress !== undefined && parking.isAtQuota(progress));
  const refusal = isAtQuota === true ? parking.refusal(group) : undefined;
  if (refusal !== undefined) return refusal;
  quotas.leases.recordRefusal(topic.config.name, group);
  return refusedAtLimit(
    'limits.leasesPerQueue',
    'OVERLOADED',
    `consumer group ${group} has reached the limit of ${limits.maxLeasesPerQueue} unacknowledged messages per queue; acknowledge messages sooner, add queues, or raise limits.leasesPerQueue`,
  );
}

/** Builds the response to a peek. `open` lists the queues that have messages, in the order in which they are served. */
export function findingOf({ config }: TopicState, open: ReadonlySet<number>): PeekResult {
  const [first] = open;
  if (first === undefined) return nothing;
  return { has: 'messages', queueId: config.type === 'PRIORITY' ? first : 0 };
}

/** Whether one request's result shows that no other request can get new messages either, so a pump need not visit them. */
export function isExhausted({ hasStickyConsumers }: GroupReceives, { open, full }: Ready): boolean {
  return !hasStickyConsumers && open.size + full.size === 0;
}

/** Chooses the queues for a receive. A retry uses the queues of its original batch; other receives use the first `open` queue. */
export function choose(receives: GroupReceives, poll: Poll, open: ReadonlySet<number>): readonly number[] {
  const { retryQueues } = poll;
  if (retryQueues.length > 0)
    return retryQueues.some((id) => receives.isHeld(id) || receives.ahead.of(id).hasRedeliveries)
      ? []
      : retryQueues;
  for (const queueId of open) return [queueId];
  return [];
}

/** Whether to refuse the receive, because the queues with messages are at the lease limit. */
export function isStuck(
  receives: GroupReceives,
  poll: Poll,
  ready: { open: ReadonlySet<number>; full: ReadonlySet<number> },
  { clock, parking }: LeaderContext,
): boolean {
  if (poll.retryQueues.length > 0 || ready.full.size === 0) return false;
  const nowMs = clock();
  const { runBytes, pollMs } = poll.request;
  const untilMs = poll.deadlineMs - pollMs + ackWaitMs;
  if (runBytes !== undefined && pollMs > ackWaitMs && nowMs < untilMs) {
    receives.waiter.wakeAt(untilMs);
    return false;
  }
  const isParking = receives.topic.groups
    .get(receives.group)
    ?.some((progress) => progress !== undefined && parking.isPending(progress));
  return receives.isQuiescent && ready.open.size === 0 && isParking !== true;
}
