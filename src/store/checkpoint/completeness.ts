import type { ReplicatedState } from '../state.ts';
import type { QueueIndex } from '../sources.ts';

/**
 * Returns the name of the first ConsumeQueue that lacks entries, or undefined if all ConsumeQueues are complete. Entries below
 * the floor do not count as missing, because retention deletes them.
 * @param floorState returns the replicated state as of the floor; called only if a ConsumeQueue appears to lack entries
 */
export function incompleteQueue(
  state: ReplicatedState,
  queues: QueueIndex,
  floorState: () => ReplicatedState | 'damaged' | undefined,
): string | undefined {
  let atFloor: ReturnType<typeof floorState>;
  for (const topic of state.topics.all()) {
    if (topic.deleted) continue;
    const { name } = topic.config;
    for (const [at, end] of topic.ends.entries()) {
      const queueId = topic.firstQueue + at;
      const begin = topic.baseOffset(queueId);
      if (!queues.lacks(name, queueId, begin, end)) continue;
      atFloor ??= floorState();
      // Without the snapshot, the repair of queue files reports any messages that are missing before the first entry.
      const belowFloor =
        atFloor === 'damaged' ? firstIndexed(queues, name, queueId, end) : endIn(atFloor, name, queueId);
      if (queues.lacks(name, queueId, Math.max(begin, belowFloor), end)) return `${name}/${queueId}`;
    }
  }
  return undefined;
}

function endIn(state: ReplicatedState | undefined, topic: string, queueId: number): number {
  return state?.topics.get(topic)?.maxOffset(queueId) ?? 0;
}

/** The last entry always counts, so that a deleted ConsumeQueue is not taken for an empty one. */
function firstIndexed(queues: QueueIndex, topic: string, queueId: number, end: number): number {
  return Math.min(queues.minOffset(topic, queueId), end - 1);
}
