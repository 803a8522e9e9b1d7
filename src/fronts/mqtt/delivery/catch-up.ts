import type { StoredMqttMessage } from '../../../model/mqtt/message.ts';
import { delay } from '../../../runtime/clock.ts';
import { type Cursor, dispatch, type Route } from './cursor.ts';
import { FilterTrie } from '../../../model/mqtt/filter-trie.ts';
import { deliveryLimits } from './limits.ts';
import { indexAt, type Page, type ReadPage, type DeliverySource } from './source.ts';

const pageBytes = 256 * 1024;
const maxCachedPages = 64;
/** The pauses between two rounds of reads for the blocked cursors, and after each read that fails again. */
const blockedPauseMs = { round: 1000, read: 10 } as const;

/**
 * Serves the cursors that are behind. All cursors that need the same page share one scan of it. The page is the tail, a cached
 * page, or else is read from the leader for all cursors that lack one, starting with the cursor that is furthest behind.
 */
export class CatchUp {
  readonly #source: DeliverySource;
  readonly #tail: Page;
  readonly #allRoutes: FilterTrie<Route>;
  readonly #maxCachedBytes: number;
  readonly #signal: AbortSignal;
  readonly #waiting = new Set<Cursor>();
  /** The cursors whose next message the leader cannot read. Their reads are separate, so that they delay no other cursor. */
  readonly #blocked = new Set<Cursor>();
  #isRetrying = false;
  /** Newest first. A window holds much less than a page, so a cursor returns to the same page many times. */
  #cache: ReadPage[] = [];
  #reads = 0;
  #isScheduled = false;

  constructor(
    source: DeliverySource,
    { tail, routes }: { tail: Page; routes: FilterTrie<Route> },
    maxCachedBytes: number,
    signal: AbortSignal,
  ) {
    this.#allRoutes = routes;
    this.#source = source;
    this.#tail = tail;
    this.#maxCachedBytes = maxCachedBytes;
    this.#signal = signal;
  }

  /** Makes a cursor live if it has reached the end of the tail, and otherwise schedules it. */
  add(cursor: Cursor): void {
    this.delete(cursor);
    if (!cursor.hasResends && (cursor.routes.size === 0 || cursor.next >= this.#tail.next)) {
      cursor.state = cursor.routes.size === 0 ? 'stopped' : 'live';
      return;
    }
    cursor.state = 'behind';
    this.#waiting.add(cursor);
    this.#schedule();
  }

  delete(cursor: Cursor): void {
    this.#waiting.delete(cursor);
    this.#blocked.delete(cursor);
  }

  clearCache(): void {
    this.#cache = [];
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#turn());
  }

  #turn(): void {
    this.#isScheduled = false;
    if (this.#signal.aborted) return;
    const groups = new Map<Page | undefined, Cursor[]>();
    for (const cursor of this.#waiting) {
      if (!isBehind(cursor)) {
        this.#waiting.delete(cursor);
        continue;
      }
      const page = this.#pageFor(cursor);
      const group = groups.get(page);
      if (group === undefined) groups.set(page, [cursor]);
      else group.push(cursor);
    }
    for (const [page, cursors] of groups) {
      if (page === undefined && this.#reads >= deliveryLimits.catchUpReads) continue;
      for (const cursor of cursors) this.#waiting.delete(cursor);
      if (page === undefined) void this.#read(cursors);
      else this.#serve(page, withoutGap(page, cursors));
    }
  }

  #serve(page: Page, cursors: readonly Cursor[]): void {
    for (const cursor of cursors) if (isBehind(cursor) && cursor.hasResends) cursor.resend(page);
    const members = cursors.filter((cursor) => isBehind(cursor) && !cursor.hasResends && cursor.canUse(page));
    const reached = scan(page, new Pass(members, this.#allRoutes));
    for (const cursor of members) if (isBehind(cursor)) cursor.next = Math.max(cursor.next, reached);
    for (const cursor of cursors) if (isBehind(cursor)) this.add(cursor);
  }

  #pageFor(cursor: Cursor): Page | undefined {
    const { needs } = cursor;
    if (cursor.canUse(this.#tail, needs)) return this.#tail;
    return this.#cache.find((page) => cursor.canUse(page, needs));
  }

  async #read(cursors: readonly Cursor[]): Promise<void> {
    const from = cursors.reduce((lowest, { needs }) => Math.min(lowest, needs), Infinity);
    this.#reads += 1;
    const request = { from, ...filtersOf(cursors), maxBytes: pageBytes, pollMs: 0 };
    const page = await this.#source.backlogPage(request, this.#signal);
    this.#reads -= 1;
    if (this.#signal.aborted) return;
    if (typeof page === 'object') this.#remember(page);
    for (const cursor of cursors) {
      if (!isBehind(cursor)) continue;
      if (page === undefined) cursor.owner.fail('unreadable');
      else if (page === 'blocked') this.#blockAt(from, cursor);
      else if (cursor.needs < page.from) cursor.owner.fail('gap');
      else this.add(cursor);
    }
    this.#schedule();
  }

  #blockAt(offset: number, cursor: Cursor): void {
    if (cursor.needs !== offset) return this.add(cursor);
    this.#blocked.add(cursor);
    if (!this.#isRetrying) void this.#retryBlocked();
  }

  async #retryBlocked(): Promise<void> {
    this.#isRetrying = true;
    while (this.#blocked.size > 0 && !this.#signal.aborted) {
      await delay(this.#source.clock, blockedPauseMs.round, this.#signal);
      for (const offset of new Set(Array.from(this.#blocked, ({ needs }) => needs)))
        await this.#retryAt(offset);
    }
    this.#isRetrying = false;
  }

  async #retryAt(offset: number): Promise<void> {
    const cursors = [...this.#blocked].filter(({ needs }) => needs === offset);
    if (cursors.length === 0) return;
    for (const cursor of cursors) this.#blocked.delete(cursor);
    await this.#read(cursors);
    if (cursors.some((cursor) => this.#blocked.has(cursor)))
      await delay(this.#source.clock, blockedPauseMs.read, this.#signal);
  }

  /** Always keeps as many pages as can arrive in one turn, so that each of them is used before it is evicted. */
  #remember(page: ReadPage): void {
    this.#cache.unshift(page);
    let total = 0;
    this.#cache = this.#cache.filter(({ bytes }, index) => {
      total += bytes;
      return index < deliveryLimits.catchUpReads || (index < maxCachedPages && total <= this.#maxCachedBytes);
    });
  }
}

/** Returns the cursors that the page can serve, and fails the others. Messages are saved only for persistent sessions. */
function withoutGap({ isSaved }: Page, cursors: readonly Cursor[]): readonly Cursor[] {
  if (!isSaved) return cursors;
  // A resumed session was persistent until it connected, even if it ends with this connection.
  const isServed = ({ owner, needs, connectedAt }: Cursor): boolean =>
    owner.recipient.isPersistent || needs < connectedAt;
  for (const cursor of cursors) if (!isServed(cursor)) cursor.owner.fail('gap');
  return cursors.filter(isServed);
}

function isBehind(cursor: Cursor): boolean {
  return cursor.state === 'behind';
}

function hasManyRoutes({ routes }: Cursor): boolean {
  return routes.size > deliveryLimits.filtersPerRead;
}

/** Returns the filters that let the leader use its index, unless the cursors are better served by all messages. */
function filtersOf(cursors: readonly Cursor[]): { readonly filters?: string[] } {
  const filters = new Set<string>();
  for (const cursor of cursors) {
    if (hasManyRoutes(cursor)) return {};
    for (const filter of cursor.routes.keys()) filters.add(filter);
    if (cursor.hasResends || filters.size > deliveryLimits.filtersPerRead) return {};
  }
  return { filters: [...filters] };
}

/** Offers the page to the cursors in one pass, which each cursor joins at its own offset. Returns the offset that the pass reached. */
function scan(page: Page, pass: Pass): number {
  let work = 0;
  for (let index = 0; ; index += 1) {
    if (pass.isIdle()) index = indexAt(page, pass.nextJoin);
    const message = page.messages[index];
    if (message === undefined) return page.next;
    if (work >= deliveryLimits.workPerTurn) return message.offset;
    work += pass.offer(message);
  }
}

/** The cursors of one scan. */
class Pass {
  /** The cursors that have yet to join. The last one joins first. */
  readonly #ahead: Cursor[];
  readonly #joined: Cursor[] = [];
  readonly #trie = new FilterTrie<Route>();
  /** These cursors use the feed's trie, because copying their routes for every pass would cost more than the scan. */
  readonly #large = new Set<Cursor>();
  readonly #allRoutes: FilterTrie<Route>;

  constructor(cursors: readonly Cursor[], allRoutes: FilterTrie<Route>) {
    this.#allRoutes = allRoutes;
    this.#ahead = cursors.toSorted((a, b) => b.next - a.next);
  }

  /** The offset at which the next cursor joins, or Infinity. */
  get nextJoin(): number {
    return this.#ahead.at(-1)?.next ?? Infinity;
  }

  /** Returns whether all cursors that have joined have stopped, so that the scan can skip to `nextJoin`. */
  isIdle(): boolean {
    while (this.#joined.length > 0 && this.#joined.at(-1)?.state !== 'behind') this.#joined.pop();
    return this.#joined.length === 0;
  }

  /** Returns a measure of the work done. */
  offer(message: StoredMqttMessage): number {
    const ahead = this.#ahead;
    for (let last = ahead.at(-1); last !== undefined && last.next <= message.offset; last = ahead.at(-1)) {
      ahead.pop();
      this.#joined.push(last);
      if (hasManyRoutes(last)) this.#large.add(last);
      else for (const route of last.routes.values()) this.#trie.add(route);
    }
    const work = dispatch(this.#trie, message, 'behind');
    return this.#large.size === 0 ? work : work + dispatch(this.#allRoutes, message, 'behind', this.#large);
  }
}
