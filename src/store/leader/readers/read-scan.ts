import { unpin } from '../../../bytes/slabs.ts';
import type { Gap } from '../../../model/discards.ts';
import type { ReadMessagesRequest } from '../../api.ts';
import type { QueueProgress } from '../../consumers/progress.ts';
import { unitsToCover, type QueueReader, type StoredRun } from '../../queues/queue-reader.ts';
import type { ReadAhead } from '../../queues/read-ahead.ts';
import { minOffset, type QueueIndex, type QueueUnits } from '../../sources.ts';
import type { TopicState } from '../../topics/topics.ts';
import { Allowance } from '../../queues/allowance.ts';
import { isOrdered } from '../../../model/topics.ts';
import { UnreadableError, type UnreadableRanges } from '../unreadable-ranges.ts';
import { isVisibleTo } from '../../../model/message/recipient.ts';
import type { Eventually, ScanFilter } from '../../../model/filter/filter-scheduler.ts';

/** The maximum number of ConsumeQueue entries fetched at once, unless the scan takes whole packs. */
const stepMax = 1024;
/** The maximum number of queues that a scan merges at once. Each merged queue costs a ConsumeQueue read. */
const mergedMax = 32;

export interface ReadTarget {
  readonly request: ReadMessagesRequest;
  readonly topic: TopicState;
  /** Undefined if the reader wants every message. */
  readonly filter: ScanFilter | undefined;
  /** Maps each queue id to the next offset to read, in the order of the request. The scan advances the offsets. */
  readonly next: Map<number, number>;
  /** If set, the scan appends the deleted messages that it passes. */
  readonly gaps?: Gap[];
  /** Whether the scan copies the queues, and therefore includes the messages that were redriven to one consumer group. */
  readonly isCopy?: boolean;
}

interface Sources {
  readonly queues: QueueIndex;
  readonly reader: QueueReader;
  /** If set, a queue with an unreadable archived message does not delay the other queues. */
  readonly unreadable?: UnreadableRanges;
}

/**
 * Whether a scan reads a long range of the log once, in log order. A scan of more queues than it merges at once passes over the
 * range several times, and a filter ends a scan early.
 */
export function isSequential({ request, filter, next }: ReadTarget): boolean {
  return filter === undefined && next.size <= mergedMax && request.maxMessages > stepMax;
}

/** The next unread message of a queue: the entry `i` of `units`, which points to the CommitLog position `position`. */
interface Cursor {
  readonly queueId: number;
  readonly units: QueueUnits;
  i: number;
  position: number;
}

/**
 * Collects the messages for one response to a reader. The scan merges the queues by CommitLog position. The queues share log
 * entries, so reading one queue after another would load and verify each entry once per queue.
 */
export class ReadScan {
  readonly records: Buffer[] = [];
  readonly #sources: Sources;
  readonly #target: ReadTarget;
  readonly #allowance: Allowance;
  #failure: UnreadableError | undefined;
  #hasAdvanced = false;

  constructor(sources: Sources, target: ReadTarget) {
    this.#sources = sources;
    this.#target = target;
    const { maxMessages, maxBytes } = target.request;
    this.#allowance = new Allowance({ batchSize: maxMessages, runBytes: maxBytes }, Infinity);
  }

  /** Whether the scan has reached one of its limits. */
  get isSpent(): boolean {
    return this.#allowance.isSpent;
  }

  /** Scans until the response is full, or to the end of every queue. Rejects with DATA_CORRUPT if the first message is damaged. */
  async run(): Promise<void> {
    const { topic, next } = this.#target;
    const unread = [...next.keys()].filter(
      (queueId) => this.#skipDeleted(queueId) < topic.maxOffset(queueId),
    );
    for (let at = 0; at < unread.length && !this.isSpent; at += mergedMax)
      await this.#merge(unread.slice(at, at + mergedMax)).catch((error: unknown) =>
        this.#allowance.endBeforeUnreadable(error),
      );
    if (this.#failure !== undefined && !this.#hasAdvanced) throw this.#failure;
  }

  async #merge(queueIds: readonly number[]): Promise<void> {
    const opened = await Promise.all(queueIds.map((queueId) => this.#open(queueId, queueIds.length)));
    const cursors = opened.filter((cursor) => cursor !== undefined);
    const ahead = (): ReadAhead => ({
      cursors,
      messages: this.#allowance.messages,
      bytes: this.#allowance.bytes,
    });
    for (let cursor = oldestOf(cursors); cursor !== undefined; cursor = oldestOf(cursors)) {
      const stored = this.#read(cursor, ahead);
      const run = stored instanceof Promise ? await stored : stored;
      const wanted = run !== undefined && this.#isWanted(run.record);
      this.#take(
        cursor,
        run,
        wanted instanceof Promise ? await this.#allowance.awaitMatch(wanted, this.#target.filter) : wanted,
      );
      if (this.isSpent) return;
      if (cursor.i < cursor.units.count) cursor.position = cursor.units.recordOffset(cursor.i);
      else {
        const following = await this.#open(cursor.queueId, cursors.length);
        if (following === undefined) cursors.splice(cursors.indexOf(cursor), 1);
        else cursors[cursors.indexOf(cursor)] = following;
      }
    }
  }

  /** Returns the progress of the consumer group whose acknowledged messages the read omits. */
  #progressOf(queueId: number): QueueProgress | undefined {
    const { topic, request } = this.#target;
    return request.unacknowledgedBy === undefined
      ? undefined
      : topic.progress(request.unacknowledgedBy, queueId);
  }

  /** Advances a queue's offset past the leading messages that are deleted or omitted, and returns the offset. */
  #skipDeleted(queueId: number): number {
    const { topic, next } = this.#target;
    const committed = this.#progressOf(queueId)?.committed ?? 0;
    const wanted = Math.max(next.get(queueId) ?? 0, committed);
    const offset = Math.max(wanted, minOffset(topic, this.#sources.queues, queueId));
    if (offset > wanted) this.#target.gaps?.push({ queueId, from: wanted, to: offset });
    next.set(queueId, offset);
    return offset;
  }

  get #takesWholePacks(): boolean {
    return this.#target.filter === undefined && this.#target.request.unacknowledgedBy === undefined;
  }

  /** Fetches the next ConsumeQueue entries for one of `merged` queues. Resolves to undefined at the end of the queue. */
  async #open(queueId: number, merged: number): Promise<Cursor | undefined> {
    const { topic } = this.#target;
    const offset = this.#skipDeleted(queueId);
    const { messages, bytes } = this.#allowance;
    const step = this.#takesWholePacks && messages > stepMax ? unitsToCover(topic, bytes / merged) : stepMax;
    const most = Math.min(step, topic.maxOffset(queueId) - offset);
    if (most <= 0) return undefined;
    const units = await this.#units(queueId, offset, most);
    if (units === undefined) return undefined;
    if (units.count > 0) return { queueId, units, i: 0, position: units.recordOffset(0) };
    // Retention may have deleted the entries during the read.
    return this.#skipDeleted(queueId) > offset ? this.#open(queueId, merged) : undefined;
  }

  /** Resolves to undefined if the scan continues without this queue. */
  async #units(queueId: number, offset: number, most: number): Promise<QueueUnits | undefined> {
    const { name, type } = this.#target.topic.config;
    const source = this.#sources.unreadable ?? this.#sources.queues;
    try {
      return await source.read(name, queueId, offset, most);
    } catch (error) {
      // A message group continues in another queue after its topic has grown.
      if (!(error instanceof UnreadableError) || isOrdered(type)) throw error;
      this.#failure = error;
      return undefined;
    }
  }

  /** Reads the message or pack at the cursor. The result is undefined if the message is deleted or omitted, or its tag cannot match. */
  #read(
    { queueId, units, i }: Cursor,
    ahead: () => ReadAhead,
  ): StoredRun | undefined | Promise<StoredRun | undefined> {
    const { topic, filter } = this.#target;
    const { reader } = this.#sources;
    if (filter?.mayMatch(units.tagHash(i)) === false) return undefined;
    if (this.#progressOf(queueId)?.isFinished(units.from + i) === true) return undefined;
    this.#allowance.read(units.recordOffset(i), units.recordBytes(i));
    if (this.#takesWholePacks)
      return reader.run(topic, queueId, units, { i, most: this.#allowance.messages, ahead });
    const stored = reader.next({ topic, queueId, units, filter }, i);
    if (!(stored instanceof Promise)) return { record: stored, count: 1 };
    return stored.then((record) => record && { record, count: 1 });
  }

  #isWanted(record: Buffer): Eventually<boolean> {
    const { request, filter, isCopy = false } = this.#target;
    return (isCopy || isVisibleTo(record, request.unacknowledgedBy)) && (filter?.matches(record) ?? true);
  }

  /** Adds the run to the response if it matches the filter, and advances the cursor unless the response is full. */
  #take(cursor: Cursor, run: StoredRun | undefined, isWanted: boolean): void {
    const { topic, next } = this.#target;
    const allowance = this.#allowance;
    if (run !== undefined && isWanted) {
      if (!allowance.admits(run.record.length)) return unpin(run.record);
      this.records.push(run.record);
      allowance.take(run.record.length, run.count);
    }
    this.#hasAdvanced = true;
    allowance.units -= 1;
    const { queueId, units } = cursor;
    // A trim may have overtaken the scan since it fetched the cursor's entries.
    if (run === undefined && units.from + cursor.i < topic.firstOffset(queueId))
      cursor.i = this.#skipDeleted(queueId) - units.from;
    else cursor.i += run?.count ?? 1;
    next.set(queueId, units.from + cursor.i);
  }
}

function oldestOf(cursors: readonly Cursor[]): Cursor | undefined {
  let [oldest] = cursors;
  for (const cursor of cursors)
    if (oldest === undefined || cursor.position < oldest.position) oldest = cursor;
  return oldest;
}
