import { inParallel } from './lists.ts';
import type { Range, SourceCluster } from './source.ts';
import type { MovingQueue, MovingTopic } from './survey.ts';

export interface QueuePosition extends MovingQueue, Range {
  /** The offset at which each consumer group would continue in RocketMQ. */
  readonly offsets: ReadonlyMap<string, number>;
}

export interface TopicPosition {
  /** The consumer groups that have stored an offset on the topic. Broadcasting consumers store none. */
  readonly groups: readonly string[];
  readonly queues: readonly QueuePosition[];
}

/** Reads a topic's queue ranges and consumer offsets from RocketMQ. */
export async function positionOf(source: SourceCluster, topic: MovingTopic): Promise<TopicPosition> {
  const stored = new Map<string, readonly (number | undefined)[]>();
  for (const group of topic.groups) {
    const offsets = await inParallel(topic.queues, (queue) => source.offsetOf(group, queue));
    // RocketMQ 4 returns 0 instead of reporting that a group has no offset.
    const lowest = topic.broadcasting.includes(group) ? 1 : 0;
    if (offsets.some((offset = -1) => offset >= lowest)) stored.set(group, offsets);
  }
  // The ranges are read last, so that no offset that a running consumer commits can be ahead of them.
  const queues = (await source.withRanges(topic.queues)).map((queue, index) => {
    const clamp = (offset = 0): number => Math.min(Math.max(offset, queue.min), queue.max);
    const offsets = new Map([...stored].map(([group, byQueue]) => [group, clamp(byQueue[index])]));
    return Object.assign(queue, { offsets });
  });
  return { groups: [...stored.keys()], queues };
}

/** Returns the first offset to copy. Without consumer offsets, nothing shows that a message is no longer needed. */
export function startOf({ min, offsets }: QueuePosition, isAll = false): number {
  return isAll || offsets.size === 0 ? min : Math.min(...offsets.values());
}
