import type { QueueName } from '../../../commitlog/queue-files/queue-file.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import { holdersOf, readersOf, type HolderSource } from '../../../store/retention/holders.ts';
import type { ReplicatedState } from '../../../store/state.ts';
import type { TopicState } from '../../../store/topics/topics.ts';

/** Each step reads at most this many index entries, and takes them as a sample of a longer range in a large queue. */
const sampleUnits = 2048;
const stepShare = 1 / 8;

export interface SizeSources {
  readonly store: HolderSource & { readonly state: Pick<ReplicatedState, 'archive'> };
  readonly queueFiles: Pick<QueueFiles, 'find' | 'sizeOf'>;
}

interface Step {
  readonly from: number;
  readonly bytes: number;
}

/** Whether `measureOlder` has anything to do. */
export function hasUnmeasured({ store }: SizeSources, topic: TopicState): boolean {
  return topic.storedQueueIds.some((queueId) => firstUnmeasured(store, topic, queueId) !== undefined);
}

function firstUnmeasured(store: HolderSource, topic: TopicState, queueId: number): number | undefined {
  const end = topic.maxOffset(queueId);
  if (topic.firstOffset(queueId) >= end) return undefined;
  const { start } = topic.bytes.of(queueId, end);
  if (start <= topic.firstOffset(queueId)) return undefined;
  const readers = [...holdersOf(store, topic, queueId), ...readersOf(store, topic, queueId)];
  const first = readers.reduce((lowest, { offset }) => Math.min(lowest, offset), start);
  return first < start ? first : undefined;
}

/** Measures the held or unread messages that were stored before this process started. It yields after each step. */
export async function* measureOlder(sources: SizeSources, topic: TopicState): AsyncGenerator<void> {
  for (const queueId of topic.storedQueueIds) {
    const first = firstUnmeasured(sources.store, topic, queueId);
    if (first === undefined) continue;
    const end = topic.maxOffset(queueId);
    const sizes = topic.bytes.of(queueId, end);
    while (sizes.start > first) {
      const { start } = sizes;
      const from = Math.max(first, start - Math.max(sampleUnits, Math.floor((end - start) * stepShare)));
      const step = await stepBelow(sources, { topic: topic.config.name, queueId }, from, start);
      if (step === undefined || sizes.start !== start) break;
      sizes.prepend(step.from, step.bytes);
      yield;
    }
  }
}

async function stepBelow(
  { store, queueFiles }: SizeSources,
  queue: QueueName,
  wanted: number,
  to: number,
): Promise<Step | undefined> {
  const archived = store.state.archive.rangeAt(queue.topic, queue.queueId, to - 1);
  if (archived !== undefined)
    return {
      from: archived.from,
      bytes: (archived.bytes * (to - archived.from)) / (archived.to - archived.from),
    };
  const file = queueFiles.find(queue, to - 1);
  if (file !== undefined)
    return {
      from: file.start,
      bytes: (queueFiles.sizeOf(file) * (to - file.start)) / (file.end - file.start),
    };
  const from = Math.max(wanted, store.queues.minOffset(queue.topic, queue.queueId));
  if (from >= to) return undefined;
  const units = await store.queues.read(queue.topic, queue.queueId, from, Math.min(sampleUnits, to - from));
  let bytes = 0;
  // The messages of a pack share one record.
  for (let i = 0; i < units.count; i++)
    if (i === 0 || units.recordOffset(i) !== units.recordOffset(i - 1)) bytes += units.recordBytes(i);
  return units.count === 0 ? undefined : { from, bytes: (bytes * (to - from)) / units.count };
}
