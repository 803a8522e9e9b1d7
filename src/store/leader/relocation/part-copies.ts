import { messageView } from '../../../model/message/message-record.ts';
import { isPack, writeHeaderCrc } from '../../../model/message/pack/layout.ts';
import { firstQueueOf, topicQueuesMax, versionOf } from '../../../model/placement.ts';
import type { OfferedTopic, RelocationOffer } from '../../../model/relocation.ts';
import { encodeCommand } from '../../commands/commands.ts';
import { messagesIn } from '../../messages/runs.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { SendProcessor } from '../send/sends.ts';

/** The records of one log entry at the target. */
export interface CopyWrite {
  readonly records: readonly Buffer[];
  /** The resulting end offsets by queue id, for every topic whose hidden queues the entry relies on. */
  readonly ends: ReadonlyMap<TopicState, ReadonlyMap<number, number>>;
}

/** Returns the entry that creates or updates the hidden copy of a part, or undefined if the topic has no room for the copy. */
export function preparePart(
  topic: TopicState,
  { source, history }: RelocationOffer,
  { config, queues }: OfferedTopic,
): CopyWrite | undefined {
  const { copy } = topic.inheritance;
  const used = topic.queueIds.length;
  if (isTaken(topic, source) || used + queues.length > topicQueuesMax) return undefined;
  const kept = copy?.history === history && copy.aliases.length === queues.length ? copy : undefined;
  const origin = firstQueueOf(config.placement?.groups.indexOf(source) ?? 0);
  const endOf = (at: number): number => topic.ends[used + at] ?? topic.startOffset;
  // Offsets are never reused (S28), so they shift if the new queue has had messages.
  const aliases =
    kept?.aliases ??
    queues.map(({ first }, at) => ({
      from: origin + at,
      to: topic.firstQueue + used + at,
      shift: Math.max(0, endOf(at) - first),
    }));
  const starts = aliases.map(({ shift }, at) => (queues[at]?.first ?? 0) + shift);
  const records = [
    encodeCommand({ kind: 'prepareQueues', topic: config.name, source, history, aliases, starts }),
  ];
  if (copy !== kept) records.unshift(encodeCommand({ kind: 'discardQueues', topic: config.name }));
  const ends = new Map(aliases.map(({ to }, at) => [to, Math.max(endOf(at), starts[at] ?? 0)]));
  return { records, ends: new Map([[topic, ends]]) };
}

/** A topic copies the part of one source at a time. */
function isTaken({ inheritance: { copy } }: TopicState, source: string): boolean {
  return copy !== undefined && copy.source !== source;
}

/** Returns the source's offset at which the copy of each queue ends. */
export function copiedEnds(topic: TopicState): readonly number[] {
  return topic.inheritance.copy?.aliases.map(({ to, shift }) => topic.maxOffset(to) - shift) ?? [];
}

/** Assigns the source's records to the hidden queues. Returns undefined unless they continue the copies without a gap. */
export function extendParts(
  topics: readonly TopicState[],
  originals: readonly Buffer[],
): CopyWrite | undefined {
  const parts = new Map(
    topics.map((topic) => [topic.config.name, [topic, new Map<number, number>()] as const]),
  );
  const records = originals.map((original) => Buffer.from(original));
  for (const record of records) {
    const part = parts.get(messageView.topic(record, 0));
    const alias = part?.[0].inheritance.copy?.aliases[messageView.queueId(record, 0) % topicQueuesMax];
    if (part === undefined || alias === undefined) return undefined;
    const [topic, ends] = part;
    const [queueId, queueOffset] = [alias.to, messageView.queueOffset(record, 0) + alias.shift];
    if (queueOffset !== (ends.get(queueId) ?? topic.maxOffset(queueId))) return undefined;
    ends.set(queueId, queueOffset + messagesIn(record));
    messageView.assign(record, 0, {
      queueId,
      queueOffset,
      storeTimestampMs: messageView.storeTimestampMs(record, 0),
    });
    if (isPack(record)) writeHeaderCrc(record);
  }
  return { records, ends: new Map(parts.values()) };
}

/**
 * Orders a write to hidden queues with the other changes to their topics, which stay in service. A deletion or an increase in
 * the queue count would invalidate the write if it came first, and must continue from the write's offsets if it comes later.
 */
export class CopyFence {
  readonly #sends: SendProcessor;
  readonly #parts;

  constructor(sends: SendProcessor, { ends }: CopyWrite) {
    this.#sends = sends;
    this.#parts = [...ends].map(([topic, next]) => ({ topic, config: topic.config, next }));
  }

  /** Reserves the offsets while the log entry is built. Returns false if a topic has changed, or has a change in flight. */
  reserve(): boolean {
    const sends = this.#sends;
    const isCurrent = this.#parts.every(({ topic, config }) => {
      if (sends.topic(config.name)?.config !== config) return false;
      const { placement, queues } = sends.tail(topic);
      return placement === versionOf(config) && queues <= config.queues;
    });
    for (const { topic, next } of isCurrent ? this.#parts : [])
      for (const [queueId, end] of next) sends.tail(topic).next[queueId - topic.firstQueue] = end;
    return isCurrent;
  }

  undo(): void {
    for (const { topic, next } of this.#parts)
      for (const queueId of next.keys())
        this.#sends.tail(topic).next[queueId - topic.firstQueue] = Math.max(
          topic.startOffset,
          topic.maxOffset(queueId),
        );
  }
}
