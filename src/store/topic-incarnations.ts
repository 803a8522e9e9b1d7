import { createHash } from 'node:crypto';
import { notInQueue } from './api.ts';
import type { DedupWindow } from './dedup-window.ts';
import type { TopicState } from './topics.ts';

/**
 * Returns the key that marks a topic's deletion in the dedup window, which is a hash of the topic name alone. It cannot clash
 * with a message's key, because a message's key is hashed from text that contains a zero byte.
 */
function deletionKey(topic: string): Buffer {
  return createHash('md5').update(topic).digest();
}

/** Records a topic's deletion in the dedup window, so that the topic's earlier ids are ignored if the topic is recreated. */
export function rememberDeletion(ids: DedupWindow, topic: string): void {
  ids.push(deletionKey(topic), 0, notInQueue, 0);
}

/**
 * Looks up a message in the dedup window by the 16-byte id hash that starts at `data[at]`, and returns its slot in the window.
 * Returns -1 if the id is unknown, or if the message was sent to an earlier, deleted topic of the same name.
 */
export function findInIncarnation(
  ids: DedupWindow,
  topic: TopicState,
  { data, at }: { data: Buffer; at: number },
): number {
  const slot = ids.find(data, at);
  if (slot < 0) return -1;
  const queueId = ids.queueIdAt(slot);
  if (queueId !== notInQueue) return topic.isBefore(queueId, ids.queueOffsetAt(slot)) ? -1 : slot;
  const deletion = ids.find(deletionKey(topic.config.name), 0);
  return deletion >= 0 && ids.numberAt(deletion) > ids.numberAt(slot) ? -1 : slot;
}
