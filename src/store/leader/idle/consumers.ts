import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import type { PollQueue } from '../waiting-receives/waiting-receives.ts';

/** Whether a receive of the consumer group is waiting on the topic, or a classic consumer subscribes to it. */
export function isReceiving(
  { classicClients, classicActivity }: LeaderContext,
  topic: TopicState,
  group: string,
  polls: PollQueue | undefined,
): boolean {
  return (
    polls?.isAwaited === true ||
    classicActivity.isConfirmed(topic, group) ||
    classicClients.subscriptionsOf(group).some((subscription) => subscription.topic === topic.config.name)
  );
}

/** Whether a connected client of the consumer group holds an unexpired lease on the topic. */
export function isProcessing({ clients, clock }: LeaderContext, topic: TopicState, group: string): boolean {
  const nowMs = clock();
  for (const progress of topic.groups.get(group) ?? [])
    for (const [, lease] of progress?.leases.active ?? [])
      if (clients.isAlive(lease.clientId, nowMs) && clients.leaseEnd(lease) > nowMs) return true;
  // A parked lease does not name its client, so any extended one counts.
  return (topic.groups.get(group) ?? []).some(
    (progress) => (progress?.leases.parked.extendedUntilMs ?? 0) > nowMs,
  );
}
