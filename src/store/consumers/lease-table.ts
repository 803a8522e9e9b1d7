/** The number of consecutive offsets that one page covers. */
const pageSlots = 64;

/** All tables share this counter, so a cache also notices that a new table has replaced the old one. */
let lastChange = 0;

interface Page<T> {
  /** The offset of the first slot, a multiple of `pageSlots`. */
  readonly first: number;
  readonly slots: (T | undefined)[];
  used: number;
}

/**
 * Maps a queue's offsets to leases, and iterates in ascending order of offsets. Leased offsets are mostly consecutive, so the
 * table stores them in small arrays. A `Map` with one entry per message would cost several times as much, because of hashing and
 * resizing.
 */
export class LeaseTable<T extends object> implements Iterable<[number, T]> {
  /** The pages that hold at least one lease, keyed by their first offset. */
  #pages = new Map<number, Page<T>>();
  /** The most recently used page, which usually holds the next offset too. */
  #recent: Page<T> | undefined;
  /** An upper bound for the first offset of any page. */
  #highest = 0;
  #isSorted = true;
  #size = 0;
  /** Identifies the latest modification, so that the leader can cache what it derives from the leases. */
  changes = 0;

  get size(): number {
    return this.#size;
  }

  get(offset: number): T | undefined {
    const page = this.#pageOf(offset);
    return page?.slots[offset - page.first];
  }

  has(offset: number): boolean {
    return this.get(offset) !== undefined;
  }

  /**
   * Returns where the run that starts at `offset` ends, at `limit` at the latest. The offsets of a run either share one lease
   * object or all have no lease.
   */
  runEnd(offset: number, limit: number): number {
    const lease = this.get(offset);
    for (let first = pageStart(offset); first < limit; first += pageSlots) {
      const slots = this.#pageOf(first)?.slots ?? emptySlots;
      const end = Math.min(pageSlots, limit - first);
      for (let slot = Math.max(0, offset - first); slot < end; slot++)
        if (slots[slot] !== lease) return first + slot;
    }
    return limit;
  }

  /** Gives `count` consecutive offsets the same lease. */
  set(offset: number, lease: T, count = 1): void {
    for (let first = pageStart(offset); first < offset + count; first += pageSlots)
      this.#fill(this.#pageOf(first) ?? this.#addPage(first), lease, offset, count);
  }

  delete(offset: number, count = 1): void {
    for (let first = pageStart(offset); first < offset + count; first += pageSlots) {
      const page = this.#pageOf(first);
      if (page !== undefined) this.#fill(page, undefined, offset, count);
    }
  }

  /** Invalidates the caches that depend on `changes`. */
  touch(): void {
    this.changes = ++lastChange;
  }

  [Symbol.iterator](): IterableIterator<[number, T]> {
    return new Slots(this.#sortedPages(), (offset, lease) => [offset, lease]);
  }

  /** Unlike the iterators, this allocates nothing per lease. */
  each(visit: (offset: number, lease: T) => void): void {
    for (const { first, slots } of this.#sortedPages())
      for (let slot = 0; slot < pageSlots; slot++) {
        const lease = slots[slot];
        if (lease !== undefined) visit(first + slot, lease);
      }
  }

  keys(): IterableIterator<number> {
    return new Slots(this.#sortedPages(), (offset) => offset);
  }

  values(): IterableIterator<T> {
    return new Slots(this.#sortedPages(), (_offset, lease) => lease);
  }

  #pageOf(offset: number): Page<T> | undefined {
    const recent = this.#recent;
    if (recent !== undefined && offset >= recent.first && offset < recent.first + pageSlots) return recent;
    return (this.#recent = this.#pages.get(pageStart(offset)));
  }

  /** Overwrites the part of a range that lies in the page, and removes the page if it is then empty. */
  #fill(page: Page<T>, lease: T | undefined, offset: number, count: number): void {
    const { first, slots } = page;
    const start = Math.max(0, offset - first);
    const end = Math.min(pageSlots, offset + count - first);
    let added = lease === undefined ? 0 : end - start;
    for (let slot = start; slot < end; slot++) {
      if (slots[slot] !== undefined) added -= 1;
      slots[slot] = lease;
    }
    page.used += added;
    this.#size += added;
    this.touch();
    if (page.used > 0) return;
    this.#pages.delete(first);
    this.#recent = undefined;
  }

  #addPage(first: number): Page<T> {
    const page: Page<T> = { first, slots: emptySlots.slice(), used: 0 };
    this.#pages.set(first, page);
    if (first < this.#highest) this.#isSorted = false;
    else this.#highest = first;
    return (this.#recent = page);
  }

  /** Sorts on demand, because one command can add thousands of pages out of order. */
  #sortedPages(): MapIterator<Page<T>> {
    if (!this.#isSorted) {
      const sorted = [...this.#pages].toSorted(([a], [b]) => a - b);
      this.#pages = new Map(sorted);
      this.#highest = sorted.at(-1)?.[0] ?? 0;
      this.#isSorted = true;
    }
    return this.#pages.values();
  }
}

function pageStart(offset: number): number {
  return offset - (offset % pageSlots);
}

const emptySlots: readonly undefined[] = Array.from({ length: pageSlots }, () => undefined);

/** Iterates over the used slots of pages. It is not a generator, because FIFO topics scan all their leases for each receive. */
class Slots<T, Out> implements IterableIterator<Out> {
  readonly #pages: Iterator<Page<T>, undefined>;
  readonly #project: (offset: number, lease: T) => Out;
  #page: Page<T> | undefined;
  #slot = 0;

  constructor(pages: Iterator<Page<T>, undefined>, project: (offset: number, lease: T) => Out) {
    this.#pages = pages;
    this.#project = project;
    this.#page = pages.next().value;
  }

  [Symbol.iterator](): this {
    return this;
  }

  next(): IteratorResult<Out, undefined> {
    for (let page = this.#page; page !== undefined; page = this.#page) {
      for (let slot = this.#slot; slot < pageSlots; slot++) {
        const lease = page.slots[slot];
        if (lease === undefined) continue;
        this.#slot = slot + 1;
        return { done: false, value: this.#project(page.first + slot, lease) };
      }
      this.#page = this.#pages.next().value;
      this.#slot = 0;
    }
    return { done: true, value: undefined };
  }
}
