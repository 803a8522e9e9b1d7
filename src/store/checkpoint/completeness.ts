import type { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { isLostSector } from '../../runtime/disk-error.ts';
import type { ReplicatedState } from '../state.ts';
import type { QueueIndex } from '../sources.ts';
import type { TopicState } from '../topics/topics.ts';
import { topicsOfImage } from './state-image.ts';

type TopicsAtFloor = ReadonlyMap<string, TopicState> | 'damaged';

/** Returns the topics of the snapshot at the start of the local log. */
export function topicsAtFloor(boundaries: BoundaryStates, floor: ReplicatedState['floor']): TopicsAtFloor {
  const topics = new Map<string, TopicState>();
  if (floor.index === 0) return topics;
  try {
    for (const topic of topicsOfImage(boundaries.load(floor.position)))
      if (!topic.deleted) topics.set(topic.config.name, topic);
    return topics;
  } catch (error) {
    // The broker can start from its checkpoint, and the scrubber repairs the snapshot.
    if (FlotillaError.is(error, 'DATA_CORRUPT') || isLostSector(error)) return 'damaged';
    throw error;
  }
}

/**
 * Returns the name of the first ConsumeQueue that lacks entries, or undefined if all ConsumeQueues are complete. Entries below
 * the floor do not count as missing, because retention deletes them.
 */
export function incompleteQueue(
  state: ReplicatedState,
  queues: QueueIndex,
  atFloor: TopicsAtFloor,
): string | undefined {
  for (const topic of state.topics.all()) {
    if (topic.deleted) continue;
    const { name } = topic.config;
    for (const queueId of topic.storedQueueIds) {
      const end = topic.maxOffset(queueId);
      if (end === 0) continue;
      const from = Math.max(topic.baseOffset(queueId), endAtFloor(topic, queueId, queues, atFloor));
      if (queues.lacks(name, queueId, from, end)) return `${name}/${queueId}`;
      // The queue may have lost entries below the floor, and must still accept the next offset.
      if (from === end) queues.skipTo(name, queueId, end);
    }
  }
  return undefined;
}

function endAtFloor(topic: TopicState, queueId: number, queues: QueueIndex, atFloor: TopicsAtFloor): number {
  const { name } = topic.config;
  if (atFloor !== 'damaged') return atFloor.get(name)?.maxOffset(queueId) ?? 0;
  if (!topic.keepsBelowFloor) return 0;
  // The repair of queue files reports any messages that are missing before the first entry. A queue that ends too early
  // needs its last entry, so that a deleted ConsumeQueue is not taken for an empty one.
  const end = topic.maxOffset(queueId);
  return Math.min(queues.minOffset(name, queueId), queues.maxOffset(name, queueId) < end ? end - 1 : end);
}
