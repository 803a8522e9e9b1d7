import type { Growth } from '../../growth.ts';
import type { TopicState } from '../../topics.ts';

/**
 * Returns the oldest point at which queues were added to a FIFO topic and before which the consumer group still has
 * unacknowledged messages. Returns undefined if there is no such point. Acks are permanent, so a point that the consumer group
 * has passed stays passed.
 */
export function growthAhead(topic: TopicState, group: string): Growth | undefined {
  let ahead: Growth | undefined;
  // End offsets only increase, so a consumer group that has passed one growth has also passed all older growths.
  for (let at = topic.growths.length - 1; at >= 0; at--) {
    const growth = topic.growths[at];
    if (growth === undefined || isPassed(topic, group, growth)) break;
    ahead = growth;
  }
  return ahead;
}

function isPassed(topic: TopicState, group: string, { ends }: Growth): boolean {
  const byQueue = topic.groups.get(group);
  return ends.every((end, queueId) => (byQueue?.[queueId]?.committed ?? topic.baseOffset(queueId)) >= end);
}

/**
 * Returns the offset below which a queue's messages may be delivered to a consumer group. If queues were added to the topic at
 * the point `ahead`, later messages are held back until the consumer group has acknowledged all earlier ones.
 */
export function openEnd(topic: TopicState, ahead: Growth | undefined, queueId: number): number {
  const end = topic.maxOffset(queueId);
  return ahead === undefined ? end : Math.min(end, ahead.ends[queueId] ?? 0);
}
