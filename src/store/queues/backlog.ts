import { messageView } from '../../model/message/message-record.ts';
import { groupOfDeadLetters } from '../../model/resource-key.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { minOffset, type QueueIndex, type QueueUnits, type RecordReader } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import type { TopicState } from '../topics/topics.ts';
import { firstUnconsumed } from './unconsumed.ts';
import type { DeadLetterQueue } from '../../model/dead-letters.ts';
import type { TopicConfig } from '../../model/topics.ts';

/** Counts the retained messages of a queue that the consumer group has not acknowledged. */
export function unacknowledged(
  queues: QueueIndex,
  topic: TopicState,
  { group, queueId }: { readonly group: string; readonly queueId: number },
): number {
  const progress = topic.progress(group, queueId);
  if (progress?.next === topic.maxOffset(queueId) && progress.isSettled) return 0;
  const kept = minOffset(topic, queues, queueId);
  const fresh = topic.maxOffset(queueId) - Math.max(progress?.next ?? kept, kept);
  return fresh + leasedFrom(progress, kept) - (progress?.finishedAhead?.countFrom(kept) ?? 0);
}

/**
 * Counts a consumer group's leased and deferred messages from the queue offset `from` on. The count includes undelivered FIFO
 * messages that wait for an earlier message of their message group.
 */
function leasedFrom(progress: QueueProgress | undefined, from: number): number {
  if (progress === undefined) return 0;
  return progress.leases.size - progress.leases.count(0, from) + (progress.deferred?.count(from) ?? 0);
}

/** Counts the retained messages of a topic that the consumer group has not acknowledged. */
export function backlogOf(queues: QueueIndex, topic: TopicState, group: string): number {
  let sum = 0;
  for (const queueId of topic.queueIds) sum += unacknowledged(queues, topic, { group, queueId });
  return sum;
}

/** Sums the offsets of a consumer group's first unacknowledged messages. The sum changes when one is acknowledged or deleted. */
export function committedSum(queues: QueueIndex, topic: TopicState, group: string): number {
  let sum = 0;
  for (const queueId of topic.queueIds)
    sum += Math.max(topic.progress(group, queueId)?.committed ?? 0, minOffset(topic, queues, queueId));
  return sum;
}

interface Sources {
  readonly queues: Pick<QueueIndex, 'read' | 'minOffset'>;
  readonly log: RecordReader;
}

/**
 * Returns the time at which a consumer group's oldest unacknowledged message was stored. The function compares the first
 * unacknowledged message of each queue. The CommitLog is in time order, so only the record with the lowest position is read.
 */
export async function oldestOf(
  store: Sources,
  topic: TopicState,
  group: string,
): Promise<number | undefined> {
  let first: QueueUnits | undefined;
  try {
    for (const queueId of topic.queueIds) {
      const units = await firstUnconsumed(store, topic, { group, queueId });
      if (units === undefined || units.count === 0) continue;
      if (first === undefined || units.recordOffset(0) < first.recordOffset(0)) first = units;
    }
    const record = first && (await firstRecord(store.log, first));
    return record && messageView.storeTimestampMs(record, 0);
  } catch {
    // The record is damaged or was just deleted. The delivery path detects and reports damage.
    return undefined;
  }
}

async function firstRecord(log: RecordReader, units: QueueUnits): Promise<Buffer | undefined> {
  const place = [units.recordOffset(0), units.recordBytes(0)] as const;
  return units.record?.(0) ?? log.readRecord(...place) ?? log.loadRecord(...place);
}

/** Lists the queues of all dead-letter topics. */
export function deadLetterQueues(parts: {
  readonly groupName: string;
  readonly state: Pick<ReplicatedState, 'topics'>;
  readonly queues: QueueIndex;
}): DeadLetterQueue[] {
  const found: DeadLetterQueue[] = [];
  for (const topic of parts.state.topics.where(isDeadLetterTopic)) {
    const group = groupOfDeadLetters(topic.config.name) ?? '';
    for (const queueId of topic.queueIds) {
      const kept = minOffset(topic, parts.queues, queueId);
      const from = Math.max(kept, topic.progress(group, queueId)?.committed ?? 0);
      const left = unacknowledged(parts.queues, topic, { group, queueId });
      const end = topic.maxOffset(queueId);
      found.push({ brokerGroup: parts.groupName, group, topic: topic.config.name, queueId, from, end, left });
    }
  }
  return found;
}

export function isDeadLetterTopic({ name }: TopicConfig): boolean {
  return groupOfDeadLetters(name) !== undefined;
}
