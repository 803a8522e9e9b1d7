import { recordKind, recordPrefix } from '../../commitlog/format/layout.ts';
import {
  searchLimits,
  type FoundRecord,
  type LogPlace,
  type MessageScan,
  type ScannedRecords,
  type ScanStart,
} from '../../model/message/message-search.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { QueueReader } from '../queues/queue-reader.ts';
import { QueueSearch } from '../queues/queue-search.ts';
import { ScanCache } from '../queues/scan-cache.ts';
import type { EntryReader, QueueIndex, RecordReader } from '../sources.ts';
import type { ReplicatedState } from '../state.ts';
import { ContentFilter } from './content-filter.ts';
import { keyHash, topicHash, viewOfText } from './hashes.ts';
import type { LogFinder } from './log-finder.ts';
import type { LogHistory } from './log-history.ts';
import { idHashes, Matcher, type Match } from './matching.ts';
import { TopicWalk } from './topic-walk.ts';
import { isPage } from '../delay-pages/page-records.ts';
import type { Page } from '../delay-pages/page-table.ts';
import { pagedRecords } from '../delay-pages/topic-pages.ts';
import { readPage } from '../queues/read-page.ts';
import { andThen, type Eventually, type FilterScheduler } from '../../model/filter/filter-scheduler.ts';

/** The parts of the store that a search uses. */
export interface SearchedStore {
  /** The name of the broker group. */
  readonly groupName: string;
  readonly state: ReplicatedState;
  readonly log: RecordReader & EntryReader;
  readonly queues: QueueIndex;
  readonly history: LogHistory;
  readonly finder: LogFinder;
  readonly filterScheduler: FilterScheduler;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  readonly nowMs: () => number;
}

/** A scan yields to the event loop after this many messages or bytes. */
const stepMessages = 1000;
const stepBytes = 1024 * 1024;
/** How far before a record a newest-first scan starts a disk read. */
const readBehindBytes = 512 * 1024;

/** The part of the log that one response covers: the CommitLog positions [low, high), starting at the place `start`. */
interface Range {
  readonly low: number;
  readonly high: number;
  readonly start: LogPlace;
}

/** Runs one message search. The search collects matching messages until it has enough or reaches its scan limit. */
export class Search {
  readonly #store: SearchedStore;
  readonly #wanted: MessageScan;
  readonly #matcher: Matcher;
  readonly #content: ContentFilter;
  readonly #signal: AbortSignal;
  readonly #found: FoundRecord[] = [];
  #foundBytes = 0;
  #scanned = 0;
  #deadlineMs = Infinity;
  /** The store time of the last message that a scan of the queues has read. */
  #readMs: number | undefined;

  /** @throws FlotillaError INVALID_ARGUMENT */
  constructor(store: SearchedStore, wanted: MessageScan, signal: AbortSignal) {
    this.#store = store;
    this.#wanted = wanted;
    this.#signal = signal;
    this.#matcher = new Matcher(wanted);
    this.#content = new ContentFilter(wanted, store.filterScheduler);
  }

  async run(start: ScanStart): Promise<ScannedRecords> {
    const { history, nowMs } = this.#store;
    const { messageId, key, sql, text } = this.#wanted;
    const end = await history.end();
    const range = await this.#rangeOf(start, end);
    const isLookup = messageId !== '' || key !== '';
    this.#deadlineMs =
      nowMs() + (isLookup && sql === '' && text === '' ? searchLimits.lookupMs : searchLimits.scanMs);
    const next = await (isLookup ? this.#lookUp(range, start) : this.#readQueues(range));
    const reachedMs = next && (await this.#timeAt(next.position));
    return { found: this.#found, next, scanned: this.#scanned, reachedMs, end };
  }

  async #timeAt(position: number): Promise<number | undefined> {
    const { history, state } = this.#store;
    if (position < state.floor.position) return this.#readMs;
    const [entry] = await history.entriesAt(position, 1);
    return entry?.storeTimestampMs;
  }

  /** Returns the position that separates the messages stored before `ms` from the others. */
  async #since(ms: number): Promise<number> {
    const { history, state } = this.#store;
    let position = await history.since(ms, state.timeline);
    const topic = state.topics.get(this.#wanted.topic);
    if (topic?.keepsBelowFloor !== true || position > Math.max(history.oldest, state.floor.position))
      return position;
    for (const queueId of topic.queueIds)
      position = Math.min(
        position,
        await new QueueSearch(this.#store, topic, queueId).positionSince(ms, state.timeline),
      );
    return position;
  }

  async #rangeOf({ from, since }: ScanStart, end: number): Promise<Range> {
    const { state } = this.#store;
    const { topic, fromMs, toMs, order } = this.#wanted;
    const first = fromMs === 0 ? 0 : await this.#since(fromMs);
    const oldest = state.keepsBelowFloor && topic !== '' ? 0 : state.floor.position;
    const low = Math.max(first, oldest, since.position);
    const high = Math.min(end, toMs === 0 ? Infinity : await this.#since(toMs));
    if (order === 'newest') {
      const start = from.position > 0 && from.position < high ? from : { position: high - 1, passed: 0 };
      // No record starts at position 0, and a cursor with that position would restart the search.
      return { low: Math.max(low, 1), high: start.position + 1, start };
    }
    const start = [from, since].find(({ position }) => position >= low) ?? { position: low, passed: 0 };
    return { low: start.position, high, start };
  }

  /** Scans the topic's queues. Returns the place at which to continue, or undefined if the search is complete. */
  async #readQueues(range: Range): Promise<LogPlace | undefined> {
    const walk = await this.#beginWalk(range.start);
    return walk && this.#walk(walk, range);
  }

  async #beginWalk(start: LogPlace): Promise<TopicWalk | undefined> {
    const topic = this.#store.state.topics.get(this.#wanted.topic);
    const walk = topic && new TopicWalk(this.#store.queues, topic, this.#wanted.order);
    await walk?.begin(start);
    return walk;
  }

  /** Like `#readQueues`, but also scans the pages of delayed messages. Like the messages of a pack, those of a page share its position. */
  async #readFiles(range: Range): Promise<LogPlace | undefined> {
    const walk = await this.#beginWalk(range.start);
    if (walk === undefined) return undefined;
    const step = this.#wanted.order === 'newest' ? -1 : 1;
    const pages = this.#store.state.delayed
      .pagesOf(this.#wanted.topic)
      .filter(({ position }) => position >= range.low && position < range.high)
      .sort((a, b) => step * (a.position - b.position));
    let { start } = range;
    for (const page of pages) {
      const before = { ...range, start, ...(step > 0 ? { high: page.position } : { low: page.position }) };
      const stop = (await this.#walk(walk, before)) ?? (await this.#readPage(page, start));
      if (stop !== undefined) return stop;
      start = { position: page.position + step, passed: 0 };
    }
    return this.#walk(walk, { ...range, start });
  }

  async #readPage(page: Page, start: LogPlace): Promise<LogPlace | undefined> {
    const { position } = page;
    const passed = position === start.position ? start.passed : 0;
    if (this.#mustStop()) return { position, passed };
    await this.#store.pause();
    const data = await readPage(this.#store, page);
    for (const { record, index } of data === undefined ? [] : pagedRecords(page, data, this.#wanted.topic)) {
      if (index < passed) continue;
      if (this.#mustStop()) return { position, passed: index };
      await this.#examine(this.#matching(record), { position, passed: index + 1 });
    }
    // A page without any message of the topic must also count towards the scan's limits.
    this.#scanned += 1;
    return undefined;
  }

  async #walk(walk: TopicWalk, { low, high, start }: Range): Promise<LogPlace | undefined> {
    const { queues, log, pause } = this.#store;
    const { order } = this.#wanted;
    const reader = new QueueReader({
      log: new ScanCache(log, order === 'newest' ? readBehindBytes : 0),
      queues,
    });
    let place = start;
    let pauseAtBytes = stepBytes;
    for (
      let position = walk.place;
      position !== undefined && position >= low && position < high;
      position = walk.place
    ) {
      if (this.#mustStop()) return place;
      place = { position, passed: position === place.position ? place.passed + 1 : 1 };
      const { tagHash } = walk;
      const mayMatch = this.#matcher.mayHave(tagHash) && this.#content.mayMatch(tagHash);
      await this.#examine(mayMatch ? this.#matching(await walk.record(reader)) : undefined, place);
      await walk.pass();
      if (this.#scanned % stepMessages !== 0 && this.#content.bytes < pauseAtBytes) continue;
      pauseAtBytes = this.#content.bytes + stepBytes;
      await pause();
    }
    return undefined;
  }

  #matching(record: Buffer | undefined): Buffer | undefined {
    if (record === undefined) return undefined;
    this.#readMs = messageView.storeTimestampMs(record, 0);
    return this.#matcher.has(record) ? record : undefined;
  }

  /** Looks up the id or key in the log, and scans the topic below the floor, where the message index ends. */
  async #lookUp(range: Range, { from }: ScanStart): Promise<LogPlace | undefined> {
    const floor = this.#store.state.floor.position;
    if (range.low >= floor) return this.#readLog(range);
    if (range.high <= floor) return this.#readFiles(range);
    const below = { ...range, high: floor };
    const above = { ...range, low: floor };
    // Most lookups by id are for a recent message, and must not wait for a scan of a long retention.
    const hasId = this.#wanted.messageId !== '';
    const isFound = (): boolean => hasId && this.#found.length > 0;
    if (this.#wanted.order === 'newest') {
      const next = await this.#readLog(above);
      if (next !== undefined || isFound()) return next;
      return this.#readFiles({ ...below, start: { position: floor - 1, passed: 0 } });
    }
    if (hasId && from.position === 0) {
      const next = await this.#readLog(above);
      if (isFound()) return next;
      // The scan must examine at least one message, or its cursor would restart the search.
      this.#scanned = 0;
    }
    return (await this.#readFiles(below)) ?? this.#readLog(above);
  }

  /** Reads the records that the message index lists. Returns the place at which to continue, or undefined if the search is complete. */
  async #readLog({ low, high, start }: Range): Promise<LogPlace | undefined> {
    const { finder, nowMs } = this.#store;
    const isBackward = this.#wanted.order === 'newest';
    const mustStop = (): boolean => {
      this.#signal.throwIfAborted();
      return nowMs() >= this.#deadlineMs;
    };
    let stop: LogPlace | undefined;
    let deferred = Promise.resolve();
    const visitor = (entry: BatchInfo, at: number): boolean => {
      const position = entry.offset + at;
      const passed = position === start.position ? start.passed : 0;
      const matches = this.#matcher.in(entry.data, at);
      for (const [i, match] of (isBackward ? matches.toReversed() : matches).entries()) {
        const [{ record }, index] = [match, isBackward ? i : match.index];
        if (index < passed) continue;
        if (
          !(isPage(entry.data, at) ? this.#isPaged(match, entry.data, at) : this.#isCurrent(record, position))
        )
          continue;
        if (this.#mustStop()) {
          stop = { position, passed: index };
          return false;
        }
        const examined = this.#examine(record, { position, passed: index + 1 });
        // A visitor cannot wait, so a deferred filter ends the response after its message.
        if (examined instanceof Promise) {
          deferred = examined;
          // The search may fail before it awaits the result.
          deferred.catch(() => undefined);
          stop = { position, passed: index + 1 };
          return false;
        }
      }
      return true;
    };
    const lookup = { topic: this.#wanted.topic, hashes: this.#hashes() };
    const span = { from: low, until: high, mustStop };
    const end = await (isBackward
      ? finder.visitBackward(lookup, span, visitor)
      : finder.visit(lookup, span, visitor));
    await deferred;
    return stop ?? (end === undefined ? undefined : { position: end, passed: 0 });
  }

  /** Returns the hashes under which the wanted messages are indexed. */
  #hashes(): readonly number[] {
    const { topic, messageId, key } = this.#wanted;
    return messageId === '' ? [keyHash(topicHash(viewOfText(topic)), viewOfText(key))] : idHashes(messageId);
  }

  /**
   * Whether a found record should appear in the results. A record is left out if it has been trimmed, or if its topic has since
   * been deleted, even if the topic was recreated.
   * The record of a delayed or uncommitted message is also left out once the message has been delivered,
   * cancelled or rewritten later in the log.
   */
  #isCurrent(record: Buffer, position: number): boolean {
    const { topics, delays, transactions } = this.#store.state;
    const topic = topics.get(messageView.topic(record, 0));
    if (topic === undefined) return false;
    const kind = record[recordPrefix.kind];
    if (kind === recordKind.message)
      return messageView.queueOffset(record, 0) >= topic.firstOffset(messageView.queueId(record, 0));
    const waiting = kind === recordKind.delayed ? delays : transactions.messages;
    const slot = waiting.find(record, messageRecord.idHash);
    return slot >= 0 && waiting.positionAt(slot) === position;
  }

  /** Whether a message that was found in the page at `data[at]` is still pending there. */
  #isPaged({ record, index }: Match, data: Buffer, at: number): boolean {
    const { delayed } = this.#store.state;
    const page = delayed.pages.at({
      queueId: messageView.queueId(data, at),
      offset: messageView.queueOffset(data, at),
    });
    return page !== undefined && delayed.isPending(page, { topic: messageView.topic(record, 0), index });
  }

  /** Whether the response is full or the scan has reached a limit. Every response examines at least one message. */
  #mustStop(): boolean {
    this.#signal.throwIfAborted();
    if (this.#found.length >= this.#wanted.max || this.#foundBytes >= searchLimits.responseBytes) return true;
    if (this.#scanned >= searchLimits.lookedAt || this.#content.bytes >= searchLimits.readBytes) return true;
    return this.#scanned > 0 && this.#store.nowMs() >= this.#deadlineMs;
  }

  /** @param record the message, or undefined if its tag cannot match or retention has deleted it */
  #examine(record: Buffer | undefined, next: LogPlace): Eventually<void> {
    this.#scanned += 1;
    if (record === undefined) return undefined;
    return andThen(this.#content.matches(record), (isMatch) => {
      if (!isMatch) return;
      // Copy the record, so that a result does not keep a whole disk read in memory.
      this.#found.push({ record: Buffer.from(record), next });
      this.#foundBytes += record.length;
    });
  }
}
