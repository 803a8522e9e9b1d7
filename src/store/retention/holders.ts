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

/** Returns everything that holds at least one message of the queue. With `unconsumed: 'drop'`, consumers and sessions hold none. */
export function holdersOf(store: HolderSource, topic: TopicState, queueId: number): readonly Holder[] {
  const { placement, unconsumed, retentionMs } = topic.config;
  const readers = readersOf(store, topic, queueId);
  const holders = unconsumed === 'drop' ? readers.filter(({ kind }) => kind === 'dead-letters') : readers;
  const add = adderTo(holders, store, topic, queueId);
  if (retentionMs !== undefined) add('retention', '', 0);
  // A broker group that is new to a topic may learn of its consumer groups as late as the end of the move.
  if (unconsumed !== 'drop' && placement !== undefined && isNewPart(placement, partOfQueue(queueId)))
    add('move', '', 0);
  return holders;
}

/** Returns the readers that have a backlog in the queue, whether or not the topic keeps unconsumed messages. */
export function readersOf(store: HolderSource, topic: TopicState, queueId: number): Holder[] {
  const readers: Holder[] = [];
  if (topic.firstOffset(queueId) >= topic.maxOffset(queueId)) return readers;
  const add = adderTo(readers, store, topic, queueId);
  const committed = (group: string): number => topic.progress(group, queueId)?.committed ?? 0;
  const owner = groupOfDeadLetters(topic.config.name);
  for (const name of topic.groups.keys())
    if (name !== owner) add(isOptionalQueue(topic, name) ? 'no-consumer' : 'group', name, committed(name));
  if (owner !== undefined) add('dead-letters', owner, committed(owner));
  else if (store.state.sessions.isPinned(topic.config.name)) {
    const session = oldestSession(store, topic);
    if (session !== undefined) add('session', session.name, session.position);
  } else if (topic.groups.size === 0 && topic.config.index !== 'levels')
    add(isExpiredTopic(topic.config.name) ? 'dead-letters' : 'no-consumer', '', 0);
  return readers;
}

/** Returns a function that adds a holder if the queue has a message at or after `from`. A reader at the end costs no index lookup. */
function adderTo(
  holders: Holder[],
  { queues }: HolderSource,
  topic: TopicState,
  queueId: number,
): (kind: Holder['kind'], name: string, from: number) => void {
  return (kind, name, from) => {
    const end = topic.maxOffset(queueId);
    const offset = from < end ? Math.max(from, minOffset(topic, queues, queueId)) : end;
    if (offset < end) holders.push({ kind, name, offset });
  };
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
