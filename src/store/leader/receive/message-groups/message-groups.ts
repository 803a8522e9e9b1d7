import { dataFormats } from '../../../../model/data-formats.ts';
import { groupOfDeadLetters } from '../../../../model/resource-key.ts';
import { isOrdered } from '../../../../model/topics.ts';
import type { ReceiveRequest } from '../../../api.ts';
import { isHosted } from '../../../consumers/lease-limits.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { LeaderContext } from '../../context.ts';
import type { MayPark } from '../../leases/blocked-parking.ts';
import { isEarlierBatch } from '../../leases/clients.ts';
import { Poll, type GroupReceives } from '../group-receives.ts';
import { GroupPick } from './group-pick.ts';
import { GroupPlan } from './group-plan.ts';
import type { PollTable } from '../poll-table.ts';

/*
 * JMS message groups. An AMQP or STOMP consumer is sticky: it owns each message group from which it has received a message, and may
 * hold many messages of that group. RocketMQ's FIFO consumers instead get one batch of a group at a time (`leases/message-order.ts`).
 *
 * - Owners and leases are replicated, so a new leader makes the same decisions. Only an owner's liveness is not.
 * - A receive skips the new messages of other consumers' groups. They get expired leases with attempt 0, as with selectors.
 * - A queue with message groups has one lease command in flight at a time, so each pick sees the effect of the previous one.
 * - Until a sticky consumer reaches a grouped message, a queue uses the ordinary path, which tests one flag per record.
 */

/** Applies the rules of message groups to the receives of sticky consumers. */
export class MessageGroups {
  readonly #context: LeaderContext;
  #plans = new WeakMap<QueueProgress, GroupPlan>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  isSticky({ clientId, topic }: ReceiveRequest): boolean {
    return (
      isHosted(clientId) &&
      this.#context.format() >= dataFormats.messageGroups &&
      groupOfDeadLetters(topic) === undefined
    );
  }

  /** Returns undefined if the queue has no message groups. All waiting receives share a plan until the leases change. */
  planOf({ topic, waiter }: GroupReceives, progress: QueueProgress | undefined): GroupPlan | undefined {
    if (progress === undefined || !hasGroups(topic, progress)) return undefined;
    const known = this.#plans.get(progress);
    const plan = known?.isCurrent === true ? known : new GroupPlan(this.#context, topic, progress);
    if (plan !== known) this.#plans.set(progress, plan);
    // A selector leaves the new messages of other owners without a lease, and an owner can fall silent at any time.
    const mayWaitForOwner =
      progress.owners !== undefined && progress.next < topic.maxOffset(progress.ref.queueId);
    if (progress.leases.size > 0 || mayWaitForOwner) waiter.wakeAt(plan.validUntilMs);
    return plan;
  }

  /**
   * Returns which message groups a consumer group with selectors may park: those of owners that are not waiting with a selector.
   * A waiting selector would make the messages of its own groups, and of unowned ones, active again at once (`DueRetries`).
   */
  parkableOf(receives: GroupReceives, progress: QueueProgress): MayPark {
    let waiting: ReadonlySet<string> | undefined;
    let plan: GroupPlan | undefined;
    return (messageGroup) => {
      const owner = (plan ??= this.planOf(receives, progress))?.consumerOf(messageGroup);
      waiting ??= new Set(
        [...receives.polls, ...receives.peeks].flatMap(({ request }) =>
          request.isSelective === true ? request.clientId : [],
        ),
      );
      return owner !== undefined && !waiting.has(owner);
    };
  }

  /** Starts a receive's pick from one queue. Returns undefined if the consumer is not sticky. */
  startPick(receives: GroupReceives, queueId: number, request: ReceiveRequest): GroupPick | undefined {
    if (!this.isSticky(request)) return undefined;
    const progress = receives.topic.progress(receives.group, queueId);
    return new GroupPick(this.#context, { receives, request, progress }, this.planOf(receives, progress));
  }

  /**
   * Records a receive, and returns its consumer's waiting receives for earlier batches, and the earlier copies of this one. A sticky consumer
   * requests one batch at a time, so those are delayed duplicates. It would never see their messages, and later messages would overtake them.
   */
  staleReceives(table: PollTable, receives: GroupReceives, request: ReceiveRequest): readonly Poll[] {
    if (!this.isSticky(request)) return [];
    const { clientId, attemptId, issuedMs = 0 } = request;
    const isEarlierCopy = (other: ReceiveRequest): boolean =>
      other.attemptId === attemptId && (other.issuedMs ?? Infinity) < issuedMs;
    const newest = this.#context.clients.recordAttempt(clientId, attemptId);
    return [...table.byClient.ofClient(clientId)]
      .flatMap(({ waiting }) => (waiting instanceof Poll && receives.polls.has(waiting) ? waiting : []))
      .filter(
        ({ active, request: other }) =>
          !active && (isEarlierBatch(other.attemptId, newest) || isEarlierCopy(other)),
      );
  }

  clientGone(): void {
    this.#plans = new WeakMap();
  }
}

/** Whether the queue may have owned message groups, or leases of grouped messages. */
export function hasGroups({ config }: TopicState, progress: QueueProgress | undefined): boolean {
  return progress?.owners !== undefined || isOrdered(config.type);
}
