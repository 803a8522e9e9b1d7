import { DueHeap, HeapPlaces } from '../delays-and-transactions/due-heap.ts';

/** A min-heap of distinct items, from which any item can be removed. */
export class KeyedHeap<T> {
  readonly #slots = new Map<T, number>();
  readonly #items: (T | undefined)[] = [];
  readonly #keys: number[] = [];
  readonly #freeSlots: number[] = [];
  readonly #heap = new DueHeap(new HeapPlaces(), (a, b) => (this.#keys[a] ?? 0) < (this.#keys[b] ?? 0));

  /** Adds an item, or changes its key. */
  set(item: T, key: number): void {
    const known = this.#slots.get(item);
    const slot = known ?? this.#freeSlots.pop() ?? this.#items.length;
    this.#keys[slot] = key;
    if (known !== undefined) return this.#heap.update(slot);
    this.#slots.set(item, slot);
    this.#items[slot] = item;
    return this.#heap.add(slot);
  }

  delete(item: T): void {
    const slot = this.#slots.get(item);
    if (slot === undefined) return;
    this.#heap.remove(slot);
    this.#slots.delete(item);
    this.#items[slot] = undefined;
    this.#freeSlots.push(slot);
  }

  /** Returns the item with the lowest key, if that key is below `limit`. */
  peek(limit = Infinity): T | undefined {
    const slot = this.#heap.peek();
    return slot >= 0 && (this.#keys[slot] ?? 0) < limit ? this.#items[slot] : undefined;
  }
}
