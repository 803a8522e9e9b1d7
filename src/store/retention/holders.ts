import { groupOfDeadLetters } from '../../model/resource-key.ts';
import { oldestSession } from '../sessions/oldest-session.ts';
import { minOffset, type QueueIndex } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import type { TopicState } from '../topics/topics.ts';

/** A reader or setting for which a queue's messages are kept after their segment is due. */
export interface Holder {
  readonly kind: 'group' | 'session' | 'retention' | 'dead-letters' | 'no-consumer';
  /** The name of the consumer group or session. It is empty for `retention` and `no-consumer`. */
  readonly name: string;
  /** The first offset that is held. It is always the offset of a readable message. */
  readonly offset: number;
}

export interface HolderSource {
  readonly state: ReplicatedState;
  readonly queues: QueueIndex;
}

/** Yields everything that holds at least one message of the queue. The readers of a topic that drops unconsumed messages hold none. */
export function* holdersOf(store: HolderSource, topic: TopicState, queueId: number): Iterable<Holder> {
  const first = minOffset(topic, store.queues, queueId);
  if (first >= topic.maxOffset(queueId)) return;
  if (topic.config.unconsumed !== 'drop') yield* readersOf(store, topic, queueId);
  if (topic.config.retentionMs !== undefined) yield { kind: 'retention', name: '', offset: first };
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
    if (name !== owner) yield { kind: 'group', name, offset: committed(name) };
  if (owner !== undefined) yield { kind: 'dead-letters', name: owner, offset: committed(owner) };
  else if (store.state.sessions.isPinned(topic.config.name)) {
    const session = oldestSession(store, topic);
    if (session !== undefined) yield { kind: 'session', name: session.name, offset: session.position };
  } else if (topic.groups.size === 0) yield { kind: 'no-consumer', name: '', offset: 0 };
}
