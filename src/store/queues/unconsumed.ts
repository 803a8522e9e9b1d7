import { FlotillaError } from '../../errors/flotilla-error.ts';
import { QueueReader } from './queue-reader.ts';
import { oldestSession } from '../sessions/oldest-session.ts';
import { minOffset, type QueueIndex, type QueueUnits, type RecordReader } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import type { TopicState } from '../topics/topics.ts';

/** The oldest message that some consumer group has not acknowledged or some session still needs. */
interface OldestUnconsumed {
  /** The message's CommitLog position, or `Number.MAX_SAFE_INTEGER` if everything is consumed. */
  readonly position: number;
  /** The consumer group or session that needs the message, and the message's topic. */
  readonly group: string;
  readonly topic: string;
}

/**
 * Finds the oldest message that some consumer group has not acknowledged or some session still needs. Topics that are configured to
 * drop unconsumed messages are ignored. If a consumer group has no progress on one of a topic's queues, that whole queue counts as
 * unconsumed. The scan returns early if it finds an unconsumed message below the CommitLog position `enough`.
 *
 * ConsumeQueue entries have no checksums, and a damaged entry with too high a position would let retention delete unconsumed
 * messages. The function therefore verifies each position at or above `enough` against the log, and uses position 0 if the check
 * fails.
 */
export async function oldestUnconsumed(
  store: {
    readonly queues: QueueIndex;
    readonly log: RecordReader;
    readonly state: Pick<ReplicatedState, 'topics' | 'sessions'>;
  },
  enough: number,
): Promise<OldestUnconsumed> {
  let oldest: OldestUnconsumed = { position: Number.MAX_SAFE_INTEGER, group: '', topic: '' };
  const reader = new QueueReader(store);
  for (const topic of store.state.topics.all()) {
    if (topic.deleted || topic.isInternal || topic.config.unconsumed === 'drop') continue;
    for (const { group, queueId, offset } of readersOf(store, topic)) {
      const units = await firstFrom(store, topic, { queueId, offset });
      if (units === undefined) continue;
      const claimed = units.count === 0 ? 0 : units.recordOffset(0);
      const position =
        claimed < enough || (await isVerified(reader, topic, { queueId, units })) ? claimed : 0;
      if (position < oldest.position) oldest = { position, group, topic: topic.config.name };
      if (position < enough) return oldest;
    }
  }
  return oldest;
}

/** Yields the offset from which each consumer group needs each of the topic's queues, and the same for its oldest session. */
function* readersOf(
  store: Parameters<typeof oldestSession>[0],
  topic: TopicState,
): Iterable<{ readonly group: string; readonly queueId: number; readonly offset: number }> {
  for (const group of topic.groups.keys())
    for (const queueId of topic.queueIds)
      yield { group, queueId, offset: topic.progress(group, queueId)?.committed ?? 0 };
  const session = oldestSession(store, topic);
  if (session !== undefined)
    yield { group: `session ${session.name}`, queueId: topic.firstQueue, offset: session.position };
}

/** Whether the first of the given ConsumeQueue entries points to the expected message in the log. */
async function isVerified(
  reader: QueueReader,
  topic: TopicState,
  { queueId, units }: { readonly queueId: number; readonly units: QueueUnits },
): Promise<boolean> {
  try {
    return units.count > 0 && (await reader.record(topic, queueId, units, 0)) !== undefined;
  } catch (error) {
    if (error instanceof FlotillaError && error.code === 'DATA_CORRUPT') return false;
    throw error;
  }
}

/** Returns the ConsumeQueue entry of the consumer group's first unacknowledged message, or undefined if it has no backlog. */
export function firstUnconsumed(
  store: { readonly queues: Pick<QueueIndex, 'read' | 'minOffset'> },
  topic: TopicState,
  { group, queueId }: { readonly group: string; readonly queueId: number },
): Promise<QueueUnits | undefined> {
  return firstFrom(store, topic, { queueId, offset: topic.progress(group, queueId)?.committed ?? 0 });
}

async function firstFrom(
  { queues }: { readonly queues: Pick<QueueIndex, 'read' | 'minOffset'> },
  topic: TopicState,
  { queueId, offset }: { readonly queueId: number; readonly offset: number },
): Promise<QueueUnits | undefined> {
  const from = Math.max(offset, minOffset(topic, queues, queueId));
  if (from >= topic.maxOffset(queueId)) return undefined;
  return queues.read(topic.config.name, queueId, from, 1);
}
