import { defaultDeadLetterRetentionMs } from '../../model/groups.ts';
import { isNewPart, partOfQueue } from '../../model/placement.ts';
import { groupOfDeadLetters, isExpiredTopic } from '../../model/resource-key.ts';
import { oldestSession } from '../sessions/oldest-session.ts';
import { minOffset, type QueueIndex } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import { isOptionalQueue } from '../topics/implicit-queue.ts';
import type { TopicState } from '../topics/topics.ts';

/** A reader or setting for which a queue's messages are kept after their segment is due. */
export interface Holder {
  readonly kind: 'group' | 'session' | 'retention' | 'dead-letters' | 'no-consumer' | 'move';
  /** The name of the consumer group or session. It is empty if there is none. */
  readonly name: string;
  /** The first offset that is held. It is always the offset of a readable message. */
  readonly offset: number;
}

export interface HolderSource {
  readonly state: ReplicatedState;
  readonly queues: QueueIndex;
}

/** Yields everything that holds at least one message of the queue. With `unconsumed: 'drop'`, consumers and sessions hold none. */
export function* holdersOf(store: HolderSource, topic: TopicState, queueId: number): Iterable<Holder> {
  const first = minOffset(topic, store.queues, queueId);
  if (first >= topic.maxOffset(queueId)) return;
  if (topic.config.unconsumed !== 'drop') yield* readersOf(store, topic, queueId);
  else
    for (const reader of readersOf(store, topic, queueId)) if (reader.kind === 'dead-letters') yield reader;
  if (topic.config.retentionMs !== undefined) yield { kind: 'retention', name: '', offset: first };
  // A broker group that is new to a topic may learn of its consumer groups as late as the end of the move.
  const { placement, unconsumed } = topic.config;
  if (unconsumed !== 'drop' && placement !== undefined && isNewPart(placement, partOfQueue(queueId)))
    yield { kind: 'move', name: '', offset: first };
}

/** Yields the readers that have a backlog in the queue, whether or not the topic keeps unconsumed messages. */
export function* readersOf(store: HolderSource, topic: TopicState, queueId: number): Iterable<Holder> {
  const first = minOffset(topic, store.queues, queueId);
  for (const reader of positionsOf(store, topic, queueId)) {
    const offset = Math.max(first, reader.offset);
    if (offset < topic.maxOffset(queueId)) yield { ...reader, offset };
  }
}

function* positionsOf(store: HolderSource, topic: TopicState, queueId: number): Iterable<Holder> {
  const committed = (group: string): number => topic.progress(group, queueId)?.committed ?? 0;
  const owner = groupOfDeadLetters(topic.config.name);
  for (const name of topic.groups.keys())
    if (name !== owner)
      yield { kind: isOptionalQueue(topic, name) ? 'no-consumer' : 'group', name, offset: committed(name) };
  if (owner !== undefined) yield { kind: 'dead-letters', name: owner, offset: committed(owner) };
  else if (store.state.sessions.isPinned(topic.config.name)) {
    const session = oldestSession(store, topic);
    if (session !== undefined) yield { kind: 'session', name: session.name, offset: session.position };
  } else if (topic.groups.size === 0 && topic.config.index !== 'levels')
    yield { kind: isExpiredTopic(topic.config.name) ? 'dead-letters' : 'no-consumer', name: '', offset: 0 };
}

/** Returns how long a topic keeps pending dead letters or expired transactions, or undefined if it stores neither. */
export function deadLetterRetentionOf(
  { groups }: ReplicatedState,
  { config }: TopicState,
): number | undefined {
  const { name, unconsumed, retentionMs } = config;
  const owner = groupOfDeadLetters(name);
  const fallbackMs = retentionMs ?? defaultDeadLetterRetentionMs;
  if (owner === undefined) return isExpiredTopic(name) ? fallbackMs : undefined;
  if (unconsumed !== 'drop') return Infinity;
  return Math.max(groups.settings(owner).deadLetterRetentionMs ?? fallbackMs, retentionMs ?? 0);
}
