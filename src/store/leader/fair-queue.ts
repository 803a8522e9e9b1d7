import { KeyedHeap } from './keyed-heap.ts';

/** An item and its place in a `FairQueue`. */
export interface Place<T> {
  readonly item: T;
  readonly line: Line<T>;
  previous: Place<T> | undefined;
  next: Place<T> | undefined;
}

interface Line<T> {
  readonly key: object;
  first: Place<T> | undefined;
  last: Place<T> | undefined;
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
  readonly #turns = new KeyedHeap<Line<T>>();
  #time = 0;
  #size = 0;

  constructor(costOf: (item: T) => number) {
    this.#costOf = costOf;
  }

  get size(): number {
    return this.#size;
  }

  keys(): Iterable<object> {
    return this.#lines.keys();
  }

  add(key: object, item: T): Place<T> {
    const line = this.#lines.get(key) ?? this.#open(key, item);
    const place = { item, line, previous: line.last, next: undefined };
    if (line.last === undefined) line.first = place;
    else line.last.next = place;
    line.last = place;
    this.#size += 1;
    return place;
  }

  /** Returns the item whose turn it is. */
  peek(): Place<T> | undefined {
    return this.#turns.peek()?.first;
  }

  oldest(key: object): Place<T> | undefined {
    return this.#lines.get(key)?.first;
  }

  /** Ends the turn of the item that `peek` has returned. The caller must then delete the item. */
  serve({ line, next }: Place<T>): void {
    this.#time = line.turn;
    if (next !== undefined) this.#turns.set(line, (line.turn += this.#costOf(next.item)));
  }

  /** Removes an item. Its line keeps its turn. */
  delete({ line, previous, next }: Place<T>): void {
    if (previous === undefined) line.first = next;
    else previous.next = next;
    if (next === undefined) line.last = previous;
    else next.previous = previous;
    this.#size -= 1;
    if (line.first !== undefined) return;
    this.#turns.delete(line);
    this.#lines.delete(line.key);
  }

  #open(key: object, item: T): Line<T> {
    const line = { key, first: undefined, last: undefined, turn: this.#time + this.#costOf(item) };
    this.#lines.set(key, line);
    this.#turns.set(line, line.turn);
    return line;
  }
}
