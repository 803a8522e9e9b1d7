import { FlotillaError } from '../../errors/flotilla-error.ts';
import { jmsExpiryOf } from '../../model/jms.ts';
import { MessageFields } from '../../model/message/decode-message.ts';
import { messageView } from '../../model/message/message-record.ts';
import { QueueReader } from '../queues/queue-reader.ts';
import { minOffset, type QueueIndex, type QueueUnits, type RecordReader } from '../sources.ts';
import type { TopicState } from '../topics/topics.ts';
import { Frontier } from './frontier.ts';
import type { Timeline } from '../timeline.ts';

export interface ProbeSource {
  readonly queues: QueueIndex;
  readonly log: RecordReader;
}

/** A queue's size is estimated from this many evenly spaced runs of index entries. */
const sample = { runs: 4, units: 1024 } as const;
const expiryStep = 256;
/** A search reads this many index entries at once, so that one read is enough for a quiet queue. */
const searchUnits = 128;

/** Looks up the positions, ages and sizes of one queue's messages for retention, and caches the results. */
export class QueueProbe {
  readonly topic: TopicState;
  readonly queueId: number;
  readonly #store: ProbeSource;
  readonly #positions = new Frontier();
  /** The messages at the offsets [from, to) have expired, and the next one does not expire before `nextMs`. */
  #expired: { readonly from: number; to: number; nextMs: number } | undefined;
  /** The searches by store time, whose cached times are valid for one timeline. */
  #times: { readonly timeline: Timeline; readonly topic: Frontier; readonly unread: Frontier } | undefined;
  #size: { readonly first: number; readonly end: number; readonly bytes: number } | undefined;

  constructor(store: ProbeSource, topic: TopicState, queueId: number) {
    this.#store = store;
    this.topic = topic;
    this.queueId = queueId;
  }

  get first(): number {
    return minOffset(this.topic, this.#store.queues, this.queueId);
  }

  get #end(): number {
    return this.topic.maxOffset(this.queueId);
  }

  /** Whether `offsetAt` is known to return the first offset. */
  startsAtOrAbove(position: number): boolean {
    return this.#positions.hasReached(position, this.first);
  }

  /** Whether `offsetAfter` is known to return the first offset for the topic's retention. */
  startsAfter(timeMs: number, timeline: Timeline): boolean {
    return timeline === this.#times?.timeline && this.#times.topic.hasReached(timeMs + 1, this.first);
  }

  /** Returns the offset of the first message at or above a CommitLog position, which must not be below the floor. */
  offsetAt(position: number): Promise<number> {
    if (position === 0) return Promise.resolve(this.first);
    const inLog = this.#store.queues.minOffset(this.topic.config.name, this.queueId);
    const from = Math.min(Math.max(this.first, inLog), this.#end);
    let units: QueueUnits | undefined;
    return this.#positions.find(position, [from, this.#end], async (offset) => {
      if (units === undefined || offset < units.from || offset >= units.from + units.count)
        units = await this.#units(offset, searchUnits);
      return units?.recordOffset(offset - units.from);
    });
  }

  /** Returns the offset of the first message that was stored after `timeMs`. Each kind of retention has its own cache. */
  offsetAfter(timeMs: number, retention: 'topic' | 'unread', timeline: Timeline): Promise<number> {
    if (timeline !== this.#times?.timeline)
      this.#times = { timeline, topic: new Frontier(), unread: new Frontier() };
    return this.#times[retention].find(timeMs + 1, [this.first, this.#end], async (offset) => {
      const storedMs = await this.storedMs(offset);
      if (storedMs === undefined || timeline.isEmpty) return storedMs;
      const units = await this.#units(offset, 1);
      return units && timeline.latestMs(units.recordOffset(0), storedMs);
    });
  }

  /** Returns when a message was stored, or undefined if the message or its index entry is damaged. */
  async storedMs(offset: number): Promise<number | undefined> {
    let storedMs: number | undefined;
    await this.#each([offset], (_, record) => {
      storedMs = messageView.storeTimestampMs(record, 0);
      return false;
    });
    return storedMs;
  }

  /** Returns the end of the run of expired JMS messages that starts at `from`. Each call extends the run by a limited number. */
  async expiredTo(from: number, end: number, nowMs: number): Promise<number> {
    if (this.#expired === undefined || from < this.#expired.from || from > this.#expired.to)
      this.#expired = { from, to: from, nextMs: 0 };
    const run = this.#expired;
    if (run.nextMs > nowMs || run.to >= end) return run.to;
    const offsets = Array.from({ length: Math.min(expiryStep, end - run.to) }, (_, i) => run.to + i);
    await this.#each(offsets, (offset, record) => {
      if (offset !== run.to) return false;
      run.nextMs = jmsExpiryOf(new MessageFields(messageView.message(record, 0))) ?? Infinity;
      if (run.nextMs <= nowMs) run.to += 1;
      return run.nextMs <= nowMs;
    });
    return run.to;
  }

  /** Estimates the total size of the readable messages. */
  async bytes(): Promise<number> {
    const [first, end] = [this.first, this.#end];
    if (first === this.#size?.first && end === this.#size.end) return this.#size.bytes;
    const step = Math.max(sample.units, Math.ceil((end - first) / sample.runs));
    let [bytes, count, position] = [0, 0, -1];
    for (let from = first; from < end; from += step) {
      const units = await this.#units(from, Math.min(sample.units, end - from));
      if (units === undefined) continue;
      for (let i = 0; i < units.count; i++) {
        // The messages of a pack share one record.
        if (units.recordOffset(i) !== position) bytes += units.recordBytes(i);
        position = units.recordOffset(i);
      }
      count += units.count;
    }
    this.#size = { first, end, bytes: (bytes * (end - first)) / Math.max(1, count) };
    return this.#size.bytes;
  }

  async #units(from: number, most: number): Promise<QueueUnits | undefined> {
    try {
      const units = await this.#store.queues.read(this.topic.config.name, this.queueId, from, most);
      return units.count === 0 ? undefined : units;
    } catch (error) {
      return ignoreDamage(error);
    }
  }

  #each(offsets: readonly number[], visit: (offset: number, record: Buffer) => boolean): Promise<void> {
    return new QueueReader(this.#store).each(this, offsets, visit).catch(ignoreDamage);
  }
}

/** The read path reports damage and starts the repair. Retention only has to keep what it cannot judge. */
function ignoreDamage(error: unknown): undefined {
  if (!FlotillaError.is(error, 'DATA_CORRUPT')) throw error;
  return undefined;
}
