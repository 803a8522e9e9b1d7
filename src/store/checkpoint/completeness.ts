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
  floorState: () => ReplicatedState | undefined,
): string | undefined {
  let atFloor: ReplicatedState | undefined;
  for (const topic of state.topics.all()) {
    if (topic.deleted) continue;
    const { name } = topic.config;
    for (const [at, end] of topic.ends.entries()) {
      const queueId = topic.firstQueue + at;
      const begin = topic.baseOffset(queueId);
      if (!queues.lacks(name, queueId, begin, end)) continue;
      atFloor ??= floorState();
      const belowFloor = atFloor?.topics.get(name)?.maxOffset(queueId) ?? 0;
      if (queues.lacks(name, queueId, Math.max(begin, belowFloor), end)) return `${name}/${queueId}`;
    }
  }
  return undefined;
}
