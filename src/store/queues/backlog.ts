import { messageView } from '../../model/message/message-record.ts';
import { groupOfDeadLetters } from '../../model/resource-key.ts';
import type { QueueProgress } from '../consumers/progress.ts';
import { minOffset, type QueueIndex, type QueueUnits, type RecordReader } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import { isOptionalQueue } from '../topics/implicit-queue.ts';
import type { TopicState } from '../topics/topics.ts';
import { firstUnconsumed } from './unconsumed.ts';
import type { DeadLetterQueue } from '../../model/dead-letters.ts';

/** Counts the retained messages of a queue that the consumer group has not acknowledged. */
export function unacknowledged(
  queues: QueueIndex,
  topic: TopicState,
  { group, queueId }: { readonly group: string; readonly queueId: number },
): number {
  const progress = topic.progress(group, queueId);
  const kept = minOffset(topic, queues, queueId);
  const fresh = topic.maxOffset(queueId) - Math.max(progress?.next ?? kept, kept);
  return fresh + leasedFrom(progress, kept) - (progress?.finishedAhead?.countFrom(kept) ?? 0);
}

/**
 * Counts a consumer group's leases at or above the queue offset `from`. The count includes undelivered FIFO messages that wait
 * for an earlier message of their message group.
 */
function leasedFrom(progress: QueueProgress | undefined, from: number): number {
  if (progress === undefined) return 0;
  return progress.leases.size - progress.leases.count(0, from);
}

/** A consumer group's backlog on a topic. */
export interface ConsumerBacklog {
  readonly topic: string;
  readonly group: string;
  /** The number of unacknowledged messages. */
  readonly messages: number;
  /** How many of the unacknowledged messages have been delivered. */
  readonly inFlight: number;
  /**
   * When the oldest unacknowledged message was stored, in ms since 1970. Undefined if there is no backlog, or if the oldest
   * message cannot be read.
   */
  readonly oldestMs: number | undefined;
  /** Set for an optional JMS queue, whose messages are not late because no consumer is expected. */
  readonly isOptional?: true;
}

interface Sources {
  readonly queues: QueueIndex;
  readonly log: RecordReader;
}

/** Yields the backlog of every consumer group on every topic. Dead-letter topics are skipped, because they need not be consumed. */
export async function* consumerBacklogs(
  store: Sources & { readonly state: Pick<ReplicatedState, 'topics'> },
): AsyncGenerator<ConsumerBacklog> {
  for (const topic of store.state.topics.all()) {
    const { name } = topic.config;
    if (topic.deleted || groupOfDeadLetters(name) !== undefined) continue;
    // Abandoned consumer groups often have equal offsets, so they share one read.
    const oldestAt = new Map<string, number | undefined>();
    for (const [group, byQueue] of topic.groups) {
      let [messages, inFlight] = [0, 0];
      for (const queueId of topic.queueIds) {
        messages += unacknowledged(store.queues, topic, { group, queueId });
        inFlight += byQueue[queueId - topic.firstQueue]?.leased ?? 0;
      }
      const offsets = byQueue.map((progress) => progress?.committed).join();
      if (messages > 0 && !oldestAt.has(offsets))
        oldestAt.set(offsets, await oldestOf(store, [topic], group));
      yield {
        topic: name,
        group,
        messages,
        inFlight,
        oldestMs: oldestAt.get(offsets),
        ...(isOptionalQueue(topic, group) && { isOptional: true }),
      };
    }
  }
}

/**
 * Returns the age of a consumer group's oldest unacknowledged message, ignoring dead letters and optional JMS queues. Returns 0 if
 * there is no backlog, and undefined if the message cannot be read.
 */
export async function lagMs(
  store: Sources,
  { group, topics }: { readonly group: string; readonly topics: readonly TopicState[] },
  nowMs: number,
): Promise<number | undefined> {
  const behind = topics.filter(
    (topic) =>
      groupOfDeadLetters(topic.config.name) === undefined &&
      !isOptionalQueue(topic, group) &&
      topic.queueIds.some((queueId) => unacknowledged(store.queues, topic, { group, queueId }) > 0),
  );
  if (behind.length === 0) return 0;
  const oldestMs = await oldestOf(store, behind, group);
  return oldestMs === undefined ? undefined : Math.max(0, nowMs - oldestMs);
}

/**
 * Returns the time at which a consumer group's oldest unacknowledged message was stored. The function compares the first
 * unacknowledged message of each queue. The CommitLog is in time order, so only the record with the lowest position is read.
 */
export async function oldestOf(
  store: Sources,
  topics: readonly TopicState[],
  group: string,
): Promise<number | undefined> {
  let first: QueueUnits | undefined;
  try {
    for (const topic of topics)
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
  for (const topic of parts.state.topics.all()) {
    const group = topic.deleted ? undefined : groupOfDeadLetters(topic.config.name);
    if (group === undefined) continue;
    for (const queueId of topic.queueIds) {
      const kept = minOffset(topic, parts.queues, queueId);
      const from = Math.max(kept, topic.progress(group, queueId)?.committed ?? 0);
      const left = unacknowledged(parts.queues, topic, { group, queueId });
      const place = { brokerGroup: parts.groupName, group, topic: topic.config.name, queueId };
      found.push({ ...place, from, end: topic.maxOffset(queueId), left });
    }
  }
  return found;
}
