import { minOffset, type QueueIndex } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import type { TopicState } from '../topics/topics.ts';

/**
 * Returns the topic's session with the lowest position, or undefined if no session needs messages. Sessions whose messages retention
 * has already deleted are ignored, because they cannot be resumed.
 */
export function oldestSession(
  {
    state: { sessions },
    queues,
  }: { readonly state: Pick<ReplicatedState, 'sessions'>; readonly queues: QueueIndex },
  topic: TopicState,
): { readonly name: string; readonly position: number } | undefined {
  const rows = sessions.of(topic.config.name);
  if (rows.size === 0) return undefined;
  const first = minOffset(topic, queues, topic.firstQueue);
  let oldest: { readonly name: string; readonly position: number } | undefined;
  for (const row of rows.values()) {
    const position = sessions.positionOf(row);
    if (position !== undefined && position >= first && position < (oldest?.position ?? Infinity))
      oldest = { name: row.name, position };
  }
  return oldest;
}
