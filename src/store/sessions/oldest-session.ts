import { minOffset, type QueueIndex } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import type { TopicState } from '../topics/topics.ts';

/**
 * Returns the lowest position from which a session can continue. A session survives a trim (S41), but not the loss of its messages
 * to `advanceFloor`, which deletes them in the data formats before 7.
 */
export function resumableFrom(topic: TopicState, queues: QueueIndex): number {
  const { firstQueue } = topic;
  const first = minOffset(topic, queues, firstQueue);
  return first === topic.trimmedTo(firstQueue) ? 0 : first;
}

/** Returns the offset from which sessions hold the topic's queue, and the session responsible, or undefined if none needs messages. */
export function oldestSession(
  {
    state: { sessions },
    queues,
  }: { readonly state: Pick<ReplicatedState, 'sessions'>; readonly queues: QueueIndex },
  topic: TopicState,
): { readonly name: string; readonly position: number } | undefined {
  const rows = sessions.of(topic.config.name);
  if (rows.size === 0) return undefined;
  const lowest = resumableFrom(topic, queues);
  const { offset, blockedBy } = sessions.saved.sweepOf(topic.config.name);
  const released = Math.max(offset, minOffset(topic, queues, topic.firstQueue));
  let oldest: { readonly name: string; readonly position: number } | undefined;
  for (const row of rows.values()) {
    const position = sessions.positionOf(row);
    if (position === undefined || position < lowest) continue;
    if (position <= released) return { name: rows.has(blockedBy) ? blockedBy : row.name, position: released };
    if (position < (oldest?.position ?? Infinity)) oldest = { name: row.name, position };
  }
  return oldest;
}
