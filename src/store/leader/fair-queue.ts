import { DueHeap, HeapPlaces } from '../delays-and-transactions/due-heap.ts';

interface Line<T> {
  readonly key: object;
  readonly slot: number;
  items: T[];
  /** The index of the oldest item that has not been removed. */
  head: number;
  /** The virtual time at which the line's next item is due. */
  turn: number;
}

/**
 * Queues items in one FIFO line per key, and gives each line an equal share of the total cost (self-clocked fair queueing). A line
 * that uses less than its share is served almost at once.
 */
export class FairQueue<T> {
  readonly #costOf: (item: T) => number;
  readonly #lines = new Map<object, Line<T>>();
  readonly #slots: (Line<T> | undefined)[] = [];
  readonly #freeSlots: number[] = [];
  readonly #heap = new DueHeap(
    new HeapPlaces(),
    (a, b) => (this.#slots[a]?.turn ?? 0) < (this.#slots[b]?.turn ?? 0),
  );
  #time = 0;
  #size = 0;

  constructor(costOf: (item: T) => number) {
    this.#costOf = costOf;
  }

  get size(): number {
    return this.#size;
  }

  add(key: object, item: T): void {
    this.#size += 1;
    const known = this.#lines.get(key);
    if (known !== undefined) return void known.items.push(item);
    const slot = this.#freeSlots.pop() ?? this.#slots.length;
    const line = { key, slot, items: [item], head: 0, turn: this.#time + this.#costOf(item) };
    this.#lines.set(key, line);
    this.#slots[slot] = line;
    return this.#heap.add(slot);
  }

  peek(): T | undefined {
    const line = this.#next();
    return line?.items[line.head];
  }

  /** Removes the item that `peek` has returned. */
  shift(): void {
    const line = this.#next();
    if (line === undefined) return;
    this.#time = line.turn;
    const following = this.#advance(line);
    if (following === undefined) return;
    line.turn += this.#costOf(following);
    this.#heap.update(line.slot);
  }

  /**
   * Removes and returns the items that pass a test, which sees each line's oldest item first. The lines keep their turns.
   * @param passes receives an item and the remaining length of its line
   */
  remove(passes: (item: T, length: number) => boolean): T[] {
    const removed: T[] = [];
    for (const line of this.#lines.values()) {
      const items = line.items.slice(line.head);
      [line.items, line.head] = [[], 0];
      for (const [index, item] of items.entries())
        (passes(item, line.items.length + items.length - index) ? removed : line.items).push(item);
      if (line.items.length === 0) this.#delete(line);
    }
    this.#size -= removed.length;
    return removed;
  }

  #next(): Line<T> | undefined {
    return this.#size === 0 ? undefined : this.#slots[this.#heap.peek()];
  }

  /** Removes the line's oldest item, and returns the next one. */
  #advance(line: Line<T>): T | undefined {
    this.#size -= 1;
    line.head += 1;
    if (2 * line.head >= line.items.length) {
      line.items = line.items.slice(line.head);
      line.head = 0;
    }
    if (line.items.length === 0) this.#delete(line);
    return line.items[line.head];
  }

  #delete({ key, slot }: Line<T>): void {
    this.#heap.remove(slot);
    this.#lines.delete(key);
    this.#slots[slot] = undefined;
    this.#freeSlots.push(slot);
  }
}
