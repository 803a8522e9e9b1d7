import { recordKind } from '../../commitlog/format/layout.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { notInQueue } from '../api.ts';
import type {
  PageCommand,
  PageInCommand,
  PageOutCommand,
  RecallPagedCommand,
} from '../commands/delay-pages.ts';
import type { PendingMessages } from '../delays-and-transactions/pending-messages.ts';
import type { SharedWindow } from '../messages/shared-window.ts';
import { entriesOf, isPage, type PageEntry } from './page-records.ts';
import { isRecalled, keyOf, PageTable, shared, type Page, type PageBounds } from './page-table.ts';
import { PagedTopics } from './paged-topics.ts';

/** The queue id of a paged message in the dedup window. Its offset there is the page's CommitLog position. */
const inPage = notInQueue - 1;
const listedTopicsMax = 8;

/** Learns which messages become pending or stop being pending. Moves between the table and pages are not reported. */
export interface DelayWatcher {
  /** `position` and `bytes` locate the message's record in the CommitLog. */
  added(topic: string, idHash: Buffer, position: number, bytes: number): void;
  ended(topic: string, idHash: Buffer): void;
  /** Replaces the calls of `ended` for the topic's messages. */
  topicRemoved(topic: string): void;
}

/**
 * All pending delayed messages. Each is either in the table in memory or in one page on disk (S101). The commands that move
 * messages decide from the replicated state which of them are still pending, so a move may race with recalls and deletions.
 */
export class DelayedMessages {
  readonly pages = new PageTable();
  readonly paged = new PagedTopics();
  /** How many topics with paged messages have been deleted. It is not replicated. */
  deletions = 0;
  readonly #table: PendingMessages;
  readonly #ids: SharedWindow;
  /** The CommitLog position at which the records of the latest `pageIn` end. It matters only within that log entry. */
  #pagedInTo = 0;
  readonly #watchers = new Set<DelayWatcher>();
  /** Whether changes to the table are hidden from the watchers. */
  #isMuted = false;

  constructor(table: PendingMessages, ids: SharedWindow) {
    this.#table = table;
    this.#ids = ids;
  }

  get size(): number {
    return this.#table.size + this.paged.messages;
  }
  countOf(topic: string): number {
    return this.#table.countOf(topic) + (this.paged.rowOf(topic)?.count ?? 0);
  }
  bytesOf(topic: string): number {
    return this.#table.bytesOf(topic) + (this.paged.rowOf(topic)?.bytes ?? 0);
  }
  topics(): Iterable<string> {
    return new Set([...this.#table.topics(), ...this.paged.names()]);
  }

  /** Reports changes to the watcher until the result is disposed. */
  watch(watcher: DelayWatcher): Disposable {
    this.#watchers.add(watcher);
    this.#table.onChange = (slot, isAdded) => this.#report(slot, isAdded);
    return {
      [Symbol.dispose]: () => {
        this.#watchers.delete(watcher);
        if (this.#watchers.size === 0) this.#table.onChange = undefined;
      },
    };
  }

  #report(slot: number, isAdded: boolean): void {
    if (this.#isMuted) return;
    const table = this.#table;
    const [topic, idHash] = [table.topicAt(slot), table.idAt(slot)];
    for (const watcher of this.#watchers)
      if (isAdded) watcher.added(topic, idHash, table.positionAt(slot), table.bytesAt(slot));
      else watcher.ended(topic, idHash);
  }

  isPending(page: Page, { topic, index }: Pick<PageEntry, 'topic' | 'index'>): boolean {
    return this.#isCurrent(topic, page.position) && !isRecalled(page, index);
  }

  /** Whether all messages of the page are known to belong to deleted topics. */
  isObsolete({ topics, position }: Page): boolean {
    return topics.length === 0
      ? this.paged.size === 0
      : !topics.some((topic) => this.#isCurrent(topic, position));
  }

  /** Returns the pages that may have pending messages of the topic. */
  pagesOf(topic: string): Page[] {
    if (this.paged.rowOf(topic) === undefined) return [];
    const { schedules } = this.pages;
    const pages = (schedules.get(topic) ?? []).concat(schedules.get(shared) ?? []);
    return pages.filter((page) => this.mayHold(page, topic));
  }

  /** Whether pages with these bounds may have pending messages of the topic. */
  mayHold({ position, dueMs, last, topics }: PageBounds, topic: string): boolean {
    const row = this.paged.rowOf(topic);
    return (
      row !== undefined &&
      position >= row.since &&
      dueMs <= row.toMs &&
      last.dueMs >= row.fromMs &&
      (topics.length === 0 || topics.includes(topic))
    );
  }

  /** Whether the dedup window shows the message with the id hash at `data[at]` as paged out. */
  isRecentlyPaged(topic: string, data: Buffer, at: number): boolean {
    const slot = this.paged.size === 0 ? -1 : this.#ids.find(data, at);
    return (
      slot >= 0 &&
      this.#ids.queueIdAt(slot) === inPage &&
      this.#isCurrent(topic, this.#ids.queueOffsetAt(slot))
    );
  }

  /** Ends `isRecentlyPaged` for a message that has migrated, which would otherwise count as a duplicate if it came back. */
  forgetPaged(idHash: Buffer): void {
    const slot = this.#ids.find(idHash, 0);
    if (slot >= 0 && this.#ids.queueIdAt(slot) === inPage) this.#ids.push(idHash, 0, inPage, 0);
  }

  /** Whether the delayed record at this position belongs to a `pageIn`, which has already applied it. */
  isPagedIn(position: number): boolean {
    return position < this.#pagedInTo;
  }

  /** The topic's pages remain until the leader deletes them. */
  removeTopic(topic: string): void {
    for (const watcher of this.#watchers) watcher.topicRemoved(topic);
    this.#isMuted = true;
    this.#table.removeTopic(topic);
    this.#isMuted = false;
    if (this.paged.rowOf(topic) !== undefined) this.deletions += 1;
    this.paged.delete(topic);
  }

  /** Applies the command whose record starts at the byte `at` of the log entry. */
  apply(command: PageCommand, batch: BatchInfo, at: number): void {
    const next = at + messageView.bytes(batch.data, at);
    this.#isMuted = true;
    if (command.kind === 'pageOut') this.#pageOut(command, batch, next);
    else if (command.kind === 'pageIn') this.#pageIn(command, batch, next);
    else this.#recall(command);
    this.#isMuted = false;
  }

  #pageOut(
    { page, runOffset, indexBlocks, isDedicated }: PageOutCommand,
    { data, offset }: BatchInfo,
    at: number,
  ): void {
    // If an operator has skipped the page's record, the messages stay in the table.
    if (!isPage(data, at)) return;
    const position = offset + at;
    const moved: PageEntry[] = [];
    let recalled = 0n;
    for (const entry of entriesOf(data, at)) {
      const slot = this.#table.find(data, entry.at + messageRecord.idHash);
      if (slot >= 0 && this.#table.holds(slot, entry.number)) {
        this.#table.remove(slot);
        this.#ids.push(data, entry.at + messageRecord.idHash, inPage, position);
        this.paged.add(entry, position);
        moved.push(entry);
      } else recalled |= 1n << BigInt(entry.index);
    }
    const [first, last] = [moved[0], moved.at(-1)];
    if (first === undefined || last === undefined) return;
    const names = new Set(moved.map(({ topic }) => topic));
    this.pages.set({
      dueMs: first.dueMs,
      number: first.number,
      last,
      position,
      runOffset,
      indexBlocks,
      owner: isDedicated ? first.topic : shared,
      topics: names.size > listedTopicsMax ? [] : [...names],
      count: moved.length,
      recalled,
      ...page,
      ...keyOf(page),
    });
  }

  #pageIn(command: PageInCommand, { data, offset }: BatchInfo, start: number): void {
    const page = this.pages.at(command.page);
    let end = start;
    for (const { index, number } of command.entries) {
      const [at, bytes] = [end, messageView.bytes(data, end)];
      end += bytes;
      assert(
        data[at + messageRecord.kind] === recordKind.delayed,
        'S101 a pageIn command lacks one of its records',
      );
      const topic = messageView.topic(data, at);
      if (page === undefined || !this.isPending(page, { topic, index })) continue;
      const message = { topic, dueMs: messageView.queueOffset(data, at), position: offset + at, bytes };
      this.paged.subtract(topic, bytes);
      // The table has the id if a leader accepted a retry without reading the page, as release 0.5.0 does. The first send prevails.
      const duplicate = this.#table.find(data, at + messageRecord.idHash);
      if (duplicate >= 0 && this.#table.numberAt(duplicate) < number) continue;
      if (duplicate >= 0) this.#table.remove(duplicate);
      this.#table.add(data, at + messageRecord.idHash, message, number);
    }
    this.#pagedInTo = offset + end;
    if (page !== undefined) this.pages.delete(page.topic, page.name);
  }

  #recall(command: RecallPagedCommand): void {
    const page = this.pages.at(command.page);
    if (page === undefined || !this.isPending(page, command)) return;
    this.paged.subtract(command.topic, command.bytes);
    for (const watcher of this.#watchers) watcher.ended(command.topic, command.idHash);
    if (command.kind === 'dropPaged') this.forgetPaged(command.idHash);
    else {
      this.#ids.push(command.idHash, 0, notInQueue, 0);
      this.#ids.tagMessage(command.topic);
    }
    if (page.count === 1) this.pages.delete(page.topic, page.name);
    else
      this.pages.set({
        ...page,
        count: page.count - 1,
        recalled: page.recalled | (1n << BigInt(command.index)),
      });
  }

  #isCurrent(topic: string, position: number): boolean {
    return position >= (this.paged.rowOf(topic)?.since ?? Infinity);
  }
}
