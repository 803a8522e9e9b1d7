import { crc32 } from 'node:zlib';
import type { Outcome } from '../../../../errors/outcome.ts';
import type { MessageFilter } from '../../../../model/filter/message-filter.ts';
import { PropertyReader } from '../../../../model/filter/properties.ts';
import { jmsProperty } from '../../../../model/filter/selector.ts';
import { groupOfDeadLetters } from '../../../../model/resource-key.ts';
import { QueueReader } from '../../../queues/queue-reader.ts';
import type { LeaderContext } from '../../context.ts';
import { unreadable } from '../../refusals.ts';
import { UnreadableError, type UnreadableRange } from '../../unreadable-ranges.ts';
import type { SelectorWindow } from './selector-window.ts';
import { isResumed, noMessageGroup } from '../../../consumers/lease.ts';
import { groupOfRecord } from '../message-groups/group-pick.ts';
import { isVisibleTo } from '../../../../model/message/recipient.ts';
import { messageGroupHash } from '../../../../model/message/record-fields.ts';
import { isOrdered } from '../../../../model/topics.ts';
import { nextTurn } from '../../../../runtime/clock.ts';
import { andThen, type Eventually } from '../../../../model/filter/filter-scheduler.ts';
import type { MixedFilters } from '../mixed-filters.ts';

/** A scan yields to the event loop after reading this many bytes. Each message counts as at least `messageBytesMin`. */
const turnBytes = 4 * 1024 * 1024;
const messageBytesMin = 4096;
/** How many searches are kept for selectors that no request is waiting with, because their consumers may ask again. */
const idleSearchesMax = 256;
/** How long to wait before rechecking an expired message that could not be discarded, for example because a consumer holds it. */
const recheckMs = 1000;
/** The maximum number of an expired filter's messages that one log entry finishes. */
const unclaimedBatch = 256;

/** One selector's search through a queue. */
export interface Search {
  readonly selector: MessageFilter;
  /** The user whose request started the search. */
  readonly user: string;
  /** Whether a scan has used up its time. */
  isSlow: boolean;
  /** Every unfinished message below this offset has been tested, except those in `omitted`. */
  next: number;
  /** A search ignores parked messages. It has tested those that became active again up to this lease generation. */
  generation: number;
  /** The messages below `next` that must be tested again, because they may have been parked. */
  retests: number[];
  /** The ranges that were unreadable during a scan. */
  omitted: readonly UnreadableRange[];
  /** The offsets of the matching messages, in ascending order. */
  matches: number[];
  /** Why the latest scan failed, until a request has reported it. */
  failure: Outcome<never> | undefined;
}

/** Searches that wait for a scan. They run one at a time, so that each can use the summaries of the previous ones. */
class ScanQueue {
  readonly pending = new Set<Search>();
  isScanning = false;
  remainingBytes = turnBytes;
  /** Whether the current scan has ended early, because its selector has used up its time. */
  isOutOfTime = false;
}

interface Summary {
  readonly correlationHash: number;
  readonly expiresAtMs: number;
  readonly messageGroup: number;
}

export interface ScanHooks {
  /** Yields to the event loop and then calls its argument. */
  readonly soon: (run: () => void) => void;
  readonly onScanned: () => void;
}

/**
 * Caches which messages of a window match which selector, so that a selector tests each message only once. The index also keeps
 * a summary of each message that it has read, so a new selector for a correlation id reads only the messages with that id.
 */
export class SelectorIndex {
  /** The offsets of the new messages that none of the consumer group's tag or SQL filters matches. */
  readonly unwanted = new Set<number>();
  /** The offsets of the messages that only expired filters match. */
  readonly #unclaimed = new Set<number>();
  #unclaimedEnd = 0;
  readonly #context: LeaderContext;
  readonly #window: SelectorWindow;
  readonly #hooks: ScanHooks;
  readonly #reader: QueueReader;
  readonly #properties = new PropertyReader([jmsProperty.correlationId, jmsProperty.expiration]);
  readonly #summaries = new Map<number, Summary>();
  /** The searches, from least to most recently used. */
  readonly #searches = new Map<MessageFilter, Search>();
  readonly #fast = new ScanQueue();
  /** The slow searches have their own queue, so that they do not delay the others. */
  readonly #slow = new ScanQueue();
  #nextExpiryMs = Infinity;

  constructor(context: LeaderContext, window: SelectorWindow, hooks: ScanHooks) {
    this.#context = context;
    this.#window = window;
    this.#hooks = hooks;
    this.#reader = new QueueReader(context);
  }

  /** The earliest time at which `findExpired` may find a message. */
  get nextExpiryMs(): number {
    return this.#nextExpiryMs;
  }

  /** Returns a selector's search, without the matches that are finished. @param waiting the number of waiting requests */
  searchOf(selector: MessageFilter, waiting: number, user: string): Search {
    const known = this.#searches.get(selector);
    const search =
      known === undefined
        ? {
            selector,
            user,
            isSlow: false,
            next: 0,
            generation: this.#context.state.generation,
            retests: [],
            omitted: [],
            matches: [],
            failure: undefined,
          }
        : this.#rewound(known);
    if (!this.#searches.delete(selector)) this.#evict(waiting + idleSearchesMax);
    this.#searches.set(selector, search);
    if (search.matches.length > 0) search.matches = this.#window.unfinishedOf(search.matches);
    return search;
  }

  /** Returns to the omitted messages that can be read again. That takes a new search, because a scan may be advancing the old one. */
  #rewound(search: Search): Search {
    if (search.omitted.length === 0) return search;
    const omitted = this.#window.unreadable;
    const readable = search.omitted.filter((range) => !omitted.includes(range));
    if (readable.length === 0) return search;
    this.#cancel(search);
    const next = Math.min(search.next, ...readable.map(({ from }) => from));
    return { ...search, next, omitted, matches: search.matches.filter((offset) => offset < next) };
  }

  #evict(searchesMax: number): void {
    for (const [selector, search] of this.#searches) {
      if (this.#searches.size < searchesMax) return;
      this.#searches.delete(selector);
      this.#cancel(search);
    }
  }

  #cancel(search: Search): void {
    this.#queueOf(search).pending.delete(search);
  }

  #queueOf({ isSlow }: Search): ScanQueue {
    return isSlow ? this.#slow : this.#fast;
  }

  readonly groupOf = (offset: number): number =>
    this.#summaries.get(offset)?.messageGroup ??
    this.#window.progress?.leases.get(offset)?.messageGroup ??
    noMessageGroup;

  hasExpired(offset: number, nowMs: number): boolean {
    return (this.#summaries.get(offset)?.expiresAtMs ?? Infinity) <= nowMs;
  }

  /** Returns the offsets of the window's messages that had expired by `byMs` and that no consumer holds. */
  findExpired(byMs: number): number[] {
    const expired: number[] = [];
    if (byMs < this.#nextExpiryMs) return expired;
    this.#forgetFinished();
    const [nowMs, end] = [this.#context.clock(), this.#window.end];
    this.#nextExpiryMs = Infinity;
    for (const [offset, { expiresAtMs }] of this.#summaries) {
      const isDue = expiresAtMs <= byMs;
      const mustWait = isDue && (offset >= end || this.#window.isLeased(offset, nowMs));
      if (isDue && !mustWait) expired.push(offset);
      this.#nextExpiryMs = Math.min(this.#nextExpiryMs, mustWait ? nowMs + recheckMs : expiresAtMs);
    }
    return expired;
  }

  /** Returns the window's unwanted messages that the consumer group has yet to pass. */
  findUnwanted(): number[] {
    if (this.unwanted.size === 0) return [];
    const { firstNew, end, progress } = this.#window;
    for (const offset of this.unwanted)
      if (offset < firstNew && !isResumed(progress?.leases.get(offset))) this.unwanted.delete(offset);
    return [...this.unwanted].filter((offset) => offset < end);
  }

  /** The offset after the window's last new message that only expired filters match, or 0 if there is none. */
  get newUnclaimedEnd(): number {
    if (this.#unclaimed.size === 0) return 0;
    const end = Math.min(this.#unclaimedEnd, this.#window.end);
    return end > this.#window.firstNew ? end : 0;
  }

  /** Returns some messages that only expired filters match and whose leases have ended, in ascending order. */
  findUnclaimed(nowMs: number): number[] {
    const found: number[] = [];
    const { progress, firstNew } = this.#window;
    for (const offset of this.#unclaimed) {
      if (offset >= firstNew) continue;
      if (progress?.leases.active.has(offset) !== true) this.#unclaimed.delete(offset);
      else if (this.#window.isReadable(offset) && !this.#window.isLeased(offset, nowMs)) found.push(offset);
      if (found.length === unclaimedBatch) break;
    }
    return found.sort((a, b) => a - b);
  }

  /** Whether messages have returned from the retry table that the search has yet to test. */
  hasRetests({ generation, retests }: Search): boolean {
    return retests.length > 0 || (this.#window.progress?.leases.resumedGeneration ?? 0) > generation;
  }

  /** Continues a search in the background, and calls `onScanned` when it has advanced or failed. */
  scan(search: Search): void {
    const queue = this.#queueOf(search);
    queue.pending.add(search);
    if (!queue.isScanning) void this.#scanPending(queue);
  }

  get isScanning(): boolean {
    return this.#fast.isScanning || this.#slow.isScanning;
  }

  async #scanPending(queue: ScanQueue): Promise<void> {
    queue.isScanning = true;
    for (const search of queue.pending) {
      try {
        if (this.hasRetests(search)) await this.#retest(search);
        if (queue.remainingBytes > 0) await this.#advance(search);
      } catch (error) {
        if (!(error instanceof UnreadableError))
          search.failure = unreadable(this.#window.topic.config.name, error);
      }
      queue.pending.delete(search);
      search.isSlow ||= queue.isOutOfTime;
      queue.isOutOfTime = false;
      if (queue.remainingBytes <= 0) {
        this.#hooks.onScanned();
        await nextTurn(this.#hooks);
        queue.remainingBytes = turnBytes;
      }
      if (this.#context.closed) return;
    }
    queue.isScanning = false;
    this.#hooks.onScanned();
  }

  async #retest(search: Search): Promise<void> {
    if (search.retests.length === 0) {
      search.retests = this.#window.leasedAfter(search.generation, search.next);
      search.generation = this.#context.state.generation;
    }
    const queue = this.#queueOf(search);
    const found: number[] = [];
    let last = Infinity;
    const test = this.#visitor(search, (offset, isMatch) => {
      if (isMatch) found.push(offset);
      if (queue.remainingBytes <= 0) last = offset;
    });
    await this.#reader.each(
      this.#window,
      this.#readable(search, search.retests).filter((offset) => offset < search.next),
      test,
      this.#context.unreadable,
    );
    search.retests = search.retests.filter((offset) => offset > last);
    search.matches = [...new Set([...search.matches, ...found])].sort((a, b) => a - b);
  }

  /** Omits the unreadable messages, and records that the search must return to them. */
  #readable(search: Search, offsets: number[]): number[] {
    if (this.#window.unreadable.length === 0) return offsets;
    search.omitted = [...new Set([...search.omitted, ...this.#window.unreadable])];
    return offsets.filter((offset) => this.#window.isReadable(offset));
  }

  async #advance(search: Search): Promise<void> {
    const { selector } = search;
    const queue = this.#queueOf(search);
    const { end, capacity } = this.#window;
    if (this.#summaries.size > 2 * capacity) this.#forgetFinished();
    let offsets = this.#readable(search, this.#window.unfinishedFrom(search.next));
    if (selector.correlationId !== undefined) {
      const hash = hashOf(selector.correlationId);
      offsets = offsets.filter((offset) => (this.#summaries.get(offset)?.correlationHash ?? hash) === hash);
    }
    const test = this.#visitor(search, (offset, isMatch) => {
      if (isMatch) search.matches.push(offset);
      search.next = offset + 1;
    });
    await this.#reader.each(this.#window, offsets, test, this.#context.unreadable);
    if (queue.remainingBytes > 0) search.next = Math.max(search.next, end);
  }

  /** Returns a function that tests one message for a search, and returns whether the scan continues. */
  #visitor(
    search: Search,
    onTested: (offset: number, isMatch: boolean) => void,
  ): (offset: number, record: Buffer) => Eventually<boolean> {
    const { selector, user } = search;
    const queue = this.#queueOf(search);
    const { mixed, topic, group } = this.#window;
    const share = this.#context.filterScheduler.share({ user, topic: topic.config.name, group });
    const others = mixed === undefined ? [] : [...mixed.filters, ...mixed.expired];
    const filters = [selector, ...others.map(({ matcher }) => matcher)];
    return (offset, record) => {
      const isHidden = mixed !== undefined && !isVisibleTo(record, group);
      return andThen(isHidden ? -1 : share.findIndex(filters, record), (first) => {
        if (mixed === undefined && !this.#summaries.has(offset)) this.#summarize(offset, record, selector);
        const isMatch = mixed === undefined ? first === 0 : this.#classify(offset, record, first, mixed);
        queue.isOutOfTime = share.isSpent;
        queue.remainingBytes -= share.isSpent ? turnBytes : Math.max(messageBytesMin, record.length);
        onTested(offset, isMatch);
        return queue.remainingBytes > 0;
      });
    };
  }

  /**
   * Returns whether the selector takes a message, and remembers what other searches need to know about it.
   * @param first the index of the first match among the selector, the current filters and the expired filters, or -1
   */
  #classify(offset: number, record: Buffer, first: number, { filters }: MixedFilters): boolean {
    const { topic, progress } = this.#window;
    if (isOrdered(topic.config.type))
      this.#summaries.set(offset, {
        correlationHash: 0,
        expiresAtMs: Infinity,
        messageGroup: messageGroupHash(record, 0) ?? 0,
      });
    if (first > filters.length) {
      this.#unclaimed.add(offset);
      this.#unclaimedEnd = Math.max(this.#unclaimedEnd, offset + 1);
    }
    if (first >= 0) return first === 0;
    // A lease from before the filters were recorded goes to any consumer, so that its message is not lost.
    const lease = progress?.leases.get(offset);
    if (lease !== undefined && !isResumed(lease)) return true;
    this.unwanted.add(offset);
    return false;
  }

  /** An omitted message counts as expired, so that it is discarded instead of filling the window. */
  #summarize(offset: number, record: Buffer, selector: MessageFilter): void {
    this.#properties.load(record);
    const isOmitted = !isVisibleTo(record, this.#window.group) || selector.omits?.(record) === true;
    const expiration = isOmitted ? 1 : Number(this.#properties.text(1));
    // A dead letter keeps its original properties, but must stay until it is consumed or redriven.
    const expires = expiration > 0 && groupOfDeadLetters(this.#window.topic.config.name) === undefined;
    const expiresAtMs = expires ? expiration : Infinity;
    this.#summaries.set(offset, {
      correlationHash: hashOf(this.#properties.text(0) ?? ''),
      expiresAtMs,
      messageGroup: groupOfRecord(this.#window.topic, record),
    });
    this.#nextExpiryMs = Math.min(this.#nextExpiryMs, expiresAtMs);
  }

  #forgetFinished(): void {
    const unfinished = new Set(this.#window.unfinishedOf([...this.#summaries.keys()]));
    for (const offset of this.#summaries.keys()) if (!unfinished.has(offset)) this.#summaries.delete(offset);
  }
}

/** A summary holds a hash because a correlation id can be kilobytes long. A collision only costs a read. */
function hashOf(correlationId: string): number {
  return crc32(correlationId);
}
