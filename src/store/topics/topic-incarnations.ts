import { createHash } from 'node:crypto';
import { notInQueue } from '../api.ts';
import type { SharedWindow } from '../messages/shared-window.ts';
import type { TopicState } from './topics.ts';

/**
 * Returns the dedup window key that marks a topic's deletion. The key is a hash of the topic name alone. It cannot clash with a
 * message's key, because the hash input for a message contains a zero byte and a topic name does not.
 */
export function deletionKey(topic: string): Buffer {
  return createHash('md5').update(topic).digest();
}

/**
 * Records a topic's deletion in the dedup window. If the topic is recreated, message ids from before the deletion then do not
 * count as duplicates.
 */
export function rememberDeletion(ids: SharedWindow, topic: string): void {
  ids.push(deletionKey(topic), 0, notInQueue, 0);
  ids.tagKey('deletion');
}

/**
 * Looks up a message in the dedup window by the 16-byte id hash that starts at `data[at]`, and returns its slot in the window.
 * Returns -1 if the id is unknown, or if the message was sent to an earlier, deleted topic of the same name.
 */
export function findInIncarnation(
  ids: SharedWindow,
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
