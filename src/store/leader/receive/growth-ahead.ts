import type { Growth } from '../../topics/growth.ts';
import type { TopicState } from '../../topics/topics.ts';

type Position = 'committed' | 'next';

/**
 * Returns the oldest growth that a consumer group has not passed, or undefined if it has passed them all. A growth is an increase
 * in a FIFO topic's number of queues. A consumer group passes a growth by acknowledging every message that was stored before the
 * growth. Acks are permanent, so a passed growth stays passed.
 * @param by with 'next', leasing those messages counts as passing too
 */
export function growthAhead(
  topic: TopicState,
  group: string,
  by: Position = 'committed',
): Growth | undefined {
  let ahead: Growth | undefined;
  // Search from the newest growth backwards. A consumer group that has passed one growth has also passed all older ones.
  for (let at = topic.growths.length - 1; at >= 0; at--) {
    const growth = topic.growths[at];
    if (growth === undefined || isPassed(topic, group, growth, by)) break;
    ahead = growth;
  }
  return ahead;
}

function isPassed(topic: TopicState, group: string, { ends }: Growth, by: Position): boolean {
  const byQueue = topic.groups.get(group);
  return ends.every(
    (end, at) => Math.max(byQueue?.[at]?.[by] ?? 0, topic.firstOffset(topic.firstQueue + at)) >= end,
  );
}

/**
 * Returns the offset below which a queue's messages may be delivered to a consumer group. After queues are added to a FIFO topic,
 * new messages are held back until the consumer group has passed the growth.
 * @param ahead the result of `growthAhead` for the consumer group
 */
export function openEnd(topic: TopicState, ahead: Growth | undefined, queueId: number): number {
  const end = topic.maxOffset(queueId);
  return ahead === undefined ? end : Math.min(end, ahead.ends[queueId - topic.firstQueue] ?? 0);
}
