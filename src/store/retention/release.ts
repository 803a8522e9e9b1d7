import { isJmsGroup } from '../../model/jms.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { TopicState } from '../topics/topics.ts';
import { holdersOf, type Holder, type HolderSource } from './holders.ts';

/** The messages of a queue that time and space no longer protect. Its readers may still hold them. */
export interface QueueRelease {
  readonly queueId: number;
  /** The topic's retention has ended for the messages below this offset. */
  readonly dueTo: number;
  /** Below this offset, pending dead letters and messages without a consumer are no longer kept. */
  readonly unreadTo: number;
  /** The time to live of the JMS messages at the offsets [from, to) has ended. */
  readonly expired: { readonly from: number; readonly to: number };
}

/** The releases of a topic's queues, and the settings under which they are valid. */
export interface TopicRelease {
  readonly topic: TopicState;
  readonly config: TopicConfig;
  readonly deadLetterRetentionMs: number | undefined;
  readonly queues: readonly QueueRelease[];
}

export function skipsExpired({ config }: TopicState, { kind, name }: Holder): boolean {
  return kind === 'group' && isJmsGroup(config.name, name);
}

/** Returns the offset up to which the queue can be trimmed, given the current positions of its readers. */
export function releasedTo(store: HolderSource, topic: TopicState, release: QueueRelease): number {
  let to = release.dueTo;
  for (const holder of holdersOf(store, topic, release.queueId))
    if (holder.offset < to) to = Math.min(to, heldFrom(topic, holder, release));
  return to;
}

function heldFrom(topic: TopicState, holder: Holder, { dueTo, unreadTo, expired }: QueueRelease): number {
  const { kind, offset } = holder;
  if (kind === 'retention') return dueTo;
  if (kind === 'dead-letters' || kind === 'no-consumer') return Math.max(offset, unreadTo);
  const isExpired = offset >= expired.from && offset < expired.to && skipsExpired(topic, holder);
  return isExpired ? expired.to : offset;
}
