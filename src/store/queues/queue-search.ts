import { messageView } from '../../model/message/message-record.ts';
import { minOffset, type QueueIndex, type QueueUnits, type RecordReader } from '../sources.ts';
import type { TopicState } from '../topics/topics.ts';
import { QueueReader } from './queue-reader.ts';
import type { Timeline } from '../timeline.ts';

interface Sources {
  readonly queues: QueueIndex;
  readonly log: RecordReader;
}

/** Binary searches in one queue. Unlike searches in the log, they also find messages below the floor. */
export class QueueSearch {
  readonly #queues: QueueIndex;
  readonly #reader: QueueReader;
  readonly #topic: TopicState;
  readonly #queueId: number;

  constructor(sources: Sources, topic: TopicState, queueId: number) {
    this.#queues = sources.queues;
    this.#reader = new QueueReader(sources);
    this.#topic = topic;
    this.#queueId = queueId;
  }

  /** Returns the CommitLog position of the first message stored at or after `ms`, or Infinity. */
  async positionSince(ms: number, timeline: Timeline): Promise<number> {
    const units = await this.#first(async (candidate) => {
      const record = await this.#record(candidate);
      return (
        record !== undefined &&
        timeline.isSince(ms, candidate.recordOffset(0), messageView.storeTimestampMs(record, 0))
      );
    });
    return units?.recordOffset(0) ?? Infinity;
  }

  /** Returns the message with a physical offset, which is its record's position plus its index in the pack. */
  async messageAt(physicalOffset: number): Promise<Buffer | undefined> {
    const units = await this.#first((each) => each.recordOffset(0) + each.recordBytes(0) > physicalOffset);
    if (units === undefined || units.recordOffset(0) > physicalOffset) return undefined;
    await this.#record(units);
    // A trim may have removed the first messages of the pack.
    const index = physicalOffset - this.#reader.physicalOffset(units, 0);
    const wanted = index < 0 ? undefined : await this.#unitAt(units.from + index);
    return wanted?.recordOffset(0) === units.recordOffset(0) ? this.#record(wanted) : undefined;
  }

  /** Finds the first message for which `isReached` is true. It must also be true for all later messages. */
  async #first(
    isReached: (units: QueueUnits) => boolean | Promise<boolean>,
  ): Promise<QueueUnits | undefined> {
    let low = minOffset(this.#topic, this.#queues, this.#queueId);
    let high = this.#topic.maxOffset(this.#queueId);
    let found: QueueUnits | undefined;
    // Probe the oldest message first, because most queues have nothing below the floor.
    for (let middle = low; low < high; middle = Math.floor((low + high) / 2)) {
      const units = await this.#unitAt(middle);
      if (units !== undefined && (await isReached(units))) [high, found] = [middle, units];
      else low = middle + 1;
    }
    return found;
  }

  async #unitAt(offset: number): Promise<QueueUnits | undefined> {
    if (offset >= this.#topic.maxOffset(this.#queueId)) return undefined;
    const units = await this.#queues.read(this.#topic.config.name, this.#queueId, offset, 1);
    return units.count > 0 ? units : undefined;
  }

  async #record(units: QueueUnits): Promise<Buffer | undefined> {
    return this.#reader.record(this.#topic, this.#queueId, units, 0);
  }
}
