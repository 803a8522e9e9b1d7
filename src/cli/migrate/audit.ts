/** Compares the messages of both clusters, one by one. */
import type { StoredMessage } from '../../model/message/stored-message.ts';
import { partOfQueue } from '../../model/placement.ts';
import type { MessageQueue } from '../../proto/remoting/fastjson.ts';
import type { CopyQueue, CopyReader } from './copy-reader.ts';
import { digestOfCopy, digestOfOriginal } from './digest.ts';
import { failedQueues, type FailedTopic } from './failed.ts';
import { progressGroup, switchGroup } from './inventory.ts';
import { inParallel } from './lists.ts';
import type { Meter } from './meter.ts';
import type { Migration } from './migration.ts';
import { startOf, type QueuePosition, type TopicPosition } from './positions.ts';
import { readMessages } from './read-queue.ts';
import { copyRange, type CopyRange } from './shift.ts';
import { queueName } from './source.ts';
import type { MovingTopic } from './survey.ts';

/**
 * - `equal`: Flotilla has the same message.
 * - `consumed`: Flotilla does not have the message, and every consumer group has consumed it in RocketMQ.
 * - `waiting`: the message has not been copied or forwarded yet.
 * - `expired`: Flotilla has deleted the part of the queue in which the message would be.
 * - `missing`: the message counts as moved, but Flotilla does not have it.
 * - `altered`: Flotilla has a different message at its offset.
 * - `extra`: the copy has a message beyond the end of RocketMQ's queue.
 */
export const verdicts = ['equal', 'consumed', 'waiting', 'expired', 'missing', 'altered', 'extra'] as const;
export type Verdict = (typeof verdicts)[number];

/** The number of messages with each verdict in one RocketMQ topic. */
export interface Tally extends Record<Verdict, number> {
  readonly topic: string;
  /** The number of messages that RocketMQ stores. */
  rocketmq: number;
  /** The position of one message for each verdict. */
  readonly examples: Partial<Record<Verdict, string>>;
}

/** The offsets of a RocketMQ queue from `from` up to, but not including, `to`. */
interface Span {
  readonly queue: MessageQueue;
  readonly from: number;
  readonly to: number;
}

/** How many forwarded messages of a queue are held in memory, as digests, while Flotilla is searched for them. */
const windowMessages = 100_000;

/** The comparison of one RocketMQ topic. */
export class Audit {
  readonly #migration: Migration;
  readonly #reader: CopyReader;
  readonly #meter: Meter;
  readonly #tally: Tally;

  constructor(migration: Migration, reader: CopyReader, meter: Meter, topic: string) {
    this.#migration = migration;
    this.#reader = reader;
    this.#meter = meter;
    const counts = { equal: 0, consumed: 0, waiting: 0, expired: 0, missing: 0, altered: 0, extra: 0 };
    this.#tally = { topic, rocketmq: 0, ...counts, examples: {} };
  }

  async ofTopic({ name: topic, state, layout }: MovingTopic, position: TopicPosition): Promise<Tally> {
    const { source, admin } = this.#migration;
    const copies =
      state === 'copying' || state === 'switched' ? (await admin.describeTopic(topic)).queues : [];
    // A running copy may have passed the ends in `position`, so the ranges are read again.
    await inParallel(await source.withRanges(position.queues), async (queue) => {
      const brokerGroup = layout.groups[partOfQueue(queue.targetId)] ?? this.#holders(topic)[0] ?? '';
      const copy = { brokerGroup, topic, queueId: queue.targetId, ...copyRange(copies, queue) };
      await this.#compareQueue(queue, copy, state === 'switched');
    });
    return this.#tally;
  }

  async #compareQueue(queue: QueuePosition, copy: CopyQueue & CopyRange, isSwitched: boolean): Promise<void> {
    const { source } = this.#migration;
    const clamp = (offset: number, min: number, max = queue.max): number =>
      Math.min(Math.max(offset, min), max);
    const endOf = async (group: string): Promise<number> =>
      isSwitched ? ((await source.offsetOf(group, queue)) ?? 0) : copy.max;
    const [switchEnd, progress] = [await endOf(switchGroup), await endOf(progressGroup)];
    // Messages keep their offsets up to `copied`. Those up to `forwarded` are mixed with the sends of Flotilla's clients.
    const first = clamp(copy.min < copy.max ? copy.min : queue.max, queue.min, startOf(queue));
    const copied = clamp(switchEnd, first);
    const stored = clamp(copy.min, first, copied);
    const forwarded = clamp(progress, copied);
    this.#count('consumed', { queue, from: queue.min, to: first });
    this.#count('expired', { queue, from: first, to: stored });
    this.#count('waiting', { queue, from: forwarded, to: queue.max });
    this.#count('extra', { queue, from: queue.max, to: switchEnd });
    await this.#compareInPlace({ queue, from: stored, to: copied }, copy);
    await this.#search({ queue, from: copied, to: forwarded }, copy.min > copied, () =>
      this.#reader.read(copy, switchEnd + copy.shift),
    );
  }

  async ofFailed(failed: FailedTopic): Promise<Tally> {
    const { source, admin } = this.#migration;
    const { target: topic } = failed;
    const [holders, reader] = [this.#holders(topic), this.#reader];
    const copies = holders.length === 0 ? [] : (await admin.describeTopic(topic)).queues;
    const isTrimmed = copies.some(({ minOffset }) => minOffset > 0);
    for (const queue of await failedQueues(source, failed)) {
      this.#count('consumed', { queue, from: queue.min, to: queue.first });
      this.#count('waiting', { queue, from: queue.start, to: queue.max });
      await this.#search({ queue, from: queue.first, to: queue.start }, isTrimmed, async function* () {
        for (const brokerGroup of holders) yield* reader.read({ brokerGroup, topic, queueId: 0 }, 0);
      });
    }
    return this.#tally;
  }

  async #compareInPlace({ queue, from, to }: Span, copy: CopyQueue & CopyRange): Promise<void> {
    const copies = this.#reader.read(copy, from + copy.shift);
    for await (const { offset, message } of readMessages(this.#migration, queue, {
      from,
      to,
      isExact: true,
    })) {
      const { value } = await copies.next();
      const span = { queue, from: offset, to: offset + 1 };
      if (value?.queueOffset !== offset + copy.shift) this.#count('missing', span);
      else this.#count(digestOfCopy(value) === digestOfOriginal(message) ? 'equal' : 'altered', span);
    }
  }

  /** Looks for forwarded messages, whose offsets in Flotilla are unknown. */
  async #search(
    { queue, from, to }: Span,
    isTrimmed: boolean,
    copies: () => AsyncIterable<StoredMessage>,
  ): Promise<void> {
    for (let start = from; start < to; start += windowMessages) {
      const wanted = await this.#offsetsByDigest({
        queue,
        from: start,
        to: Math.min(to, start + windowMessages),
      });
      for await (const copy of copies()) {
        const digest = digestOfCopy(copy);
        const offset = wanted.get(digest)?.pop();
        if (offset !== undefined) this.#count('equal', { queue, from: offset, to: offset + 1 });
        if (wanted.get(digest)?.length === 0) wanted.delete(digest);
        if (wanted.size === 0) break;
      }
      for (const offset of [...wanted.values()].flat())
        this.#count(isTrimmed ? 'expired' : 'missing', { queue, from: offset, to: offset + 1 });
    }
  }

  async #offsetsByDigest({ queue, from, to }: Span): Promise<Map<string, number[]>> {
    const offsets = new Map<string, number[]>();
    for await (const { offset, message } of readMessages(this.#migration, queue, {
      from,
      to,
      isExact: false,
    })) {
      const digest = digestOfOriginal(message);
      const same = offsets.get(digest) ?? [];
      same.push(offset);
      offsets.set(digest, same);
    }
    return offsets;
  }

  #holders(topic: string): string[] {
    return this.#migration.view.groups.filter(({ topics }) => topics.has(topic)).map(({ name }) => name);
  }

  #count(verdict: Verdict, { queue, from, to }: Span): void {
    if (to <= from) return;
    this.#tally[verdict] += to - from;
    this.#tally.examples[verdict] ??= `offset ${from} of ${queueName(queue)}`;
    if (verdict === 'extra') return;
    this.#tally.rocketmq += to - from;
    this.#meter.add(queue.topic, to - from);
  }
}
