import type { ReceiveProcessor } from './receive/receive-processor.ts';
import { backlogOf, unacknowledged } from '../queues/backlog.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { minOffset } from '../sources.ts';
import type { TopicState } from '../topics/topics.ts';
import type { LeaderContext } from './context.ts';
import { listedSubscriptionsMax, type GroupStatus, type Subscription } from '../../model/groups.ts';

/** Returns a consumer group's progress on each queue of a topic. */
export function groupQueues(context: LeaderContext, topic: TopicState, group: string): GroupStatus['queues'] {
  return topic.queueIds.map((queueId) => {
    const progress = topic.progress(group, queueId);
    const kept = minOffset(topic, context.queues, queueId);
    return {
      topic: topic.config.name,
      queueId,
      committedOffset: Math.max(progress?.committed ?? kept, kept),
      maxOffset: topic.maxOffset(queueId),
      lag: unacknowledged(context.queues, topic, { group, queueId }),
      leased: progress === undefined ? 0 : countLiveLeases(context, progress, kept),
    };
  });
}

/** Counts the messages of a topic that the consumer group has not acknowledged. */
export function groupLag({ queues }: LeaderContext, topic: TopicState, group: string): number {
  return topic.groups.has(group) ? backlogOf(queues, topic, group) : 0;
}

/**
 * Counts a consumer group's unexpired leases on one queue. A crashed consumer's leases therefore count only until they expire.
 * @param kept the queue's first retained offset; leases below this offset are ignored
 */
function countLiveLeases({ clients, clock }: LeaderContext, { leases }: QueueProgress, kept: number): number {
  const nowMs = clock();
  let count = leases.parked.countUnexpired(kept, nowMs);
  for (const [offset, lease] of leases.active)
    if (offset >= kept && lease.attempt > 0 && clients.leaseEnd(lease) > nowMs) count += 1;
  return count;
}

/** Returns the filters of a consumer group's connected clients, both gRPC and classic. */
export function subscriptionsOf(
  context: LeaderContext,
  receives: ReceiveProcessor,
  group: string,
): readonly Subscription[] {
  return [...receives.subscriptionsOf(group), ...context.classicClients.subscriptionsOf(group)];
}

/** Returns a subscription for each filter, and those of further clients up to `listedSubscriptionsMax`. */
export function listSubscriptions(
  context: LeaderContext,
  receives: ReceiveProcessor,
  group: string,
): Subscription[] {
  const keyOf = ({ topic, filter, clientId }: Subscription): string => `${topic}\n${clientId}\n${filter}`;
  const listed = new Map(subscriptionsOf(context, receives, group).map((each) => [keyOf(each), each]));
  for (const source of [receives, context.classicClients])
    for (const each of source.subscribersOf(group)) {
      if (listed.size >= listedSubscriptionsMax) break;
      listed.set(keyOf(each), each);
    }
  return [...listed.values()];
}
