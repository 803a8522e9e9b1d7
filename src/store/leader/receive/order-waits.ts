import type { ReachedLimit } from '../../../model/groups.ts';
import { orderWaits, worstOrderWait, type OrderWait } from '../../../model/order-waits.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { dueBatch } from '../leases/due-leases.ts';
import type { Holdback } from '../leases/holdback.ts';

/** Returns what a growth or an ordering barrier holds back from a consumer group in one queue. */
function orderWaitOf(
  { barriers, classicActivity }: LeaderContext,
  consumer: { readonly topic: TopicState; readonly group: string },
  queueId: number,
): OrderWait | undefined {
  const { topic, group } = consumer;
  if (topic.growths.length === 0 && topic.barriers.isEmpty) return undefined;
  const progress = topic.progress(group, queueId);
  const next = Math.max(progress?.next ?? 0, topic.firstOffset(queueId));
  const end = classicActivity.isActive(topic, group)
    ? barriers.classicEnd(consumer, queueId)
    : barriers.openEnd(consumer, queueId, barriers.closedGrowth(consumer));
  if (end <= next && next < topic.maxOffset(queueId)) return 'order.queue';
  return hasHeldLease(progress, barriers.holdback(consumer, queueId)) ? 'order.messageGroups' : undefined;
}

/** Lists the topic's queues in which the consumer group waits. */
export function orderWaitsOf(context: LeaderContext, topic: TopicState, group: string): ReachedLimit[] {
  return topic.queueIds.flatMap((queueId) => {
    const key = orderWaitOf(context, { topic, group }, queueId);
    return key === undefined ? [] : { topic: topic.config.name, queueId, key };
  });
}

/** Returns a health notice if the consumer group waits in any queue of the topic. */
export function orderNotice(context: LeaderContext, topic: TopicState, group: string): string | undefined {
  const wait = worstOrderWait(orderWaitsOf(context, topic, group));
  if (wait === undefined) return undefined;
  const { reason, advice } = orderWaits[wait];
  return `new messages of topic ${topic.config.name} wait for consumer group ${group}, because ${reason}; ${advice}`;
}

function hasHeldLease(progress: QueueProgress | undefined, holdback: Holdback | undefined): boolean {
  if (progress === undefined || holdback === undefined) return false;
  const { active, parked } = progress.leases;
  let room = active.size + dueBatch;
  // A message that was never delivered has the deadline 0.
  for (const leases of [active, parked.due(0)])
    for (const [offset, { messageGroup }] of leases) {
      if (holdback.covers(messageGroup, offset)) return true;
      if (--room === 0) return false;
    }
  return false;
}
