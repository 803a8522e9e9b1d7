/**
 * A binary min-heap of slots (indexes into a table of messages), ordered by a comparison that the caller supplies. The heap
 * tracks where each slot is stored, so that any slot can be removed.
 */
export class DueHeap {
  readonly #before: (a: number, b: number) => boolean;
  #slots: Int32Array;
  /** Maps each slot to `position + 1`, where `position` is the slot's index in the heap. 0 means that the slot is not in the heap. */
  #places: Int32Array;
  #size = 0;

  /** @param before returns whether slot `a` sorts before slot `b`; the result must not change while both slots are in the heap */
  constructor(capacity: number, before: (a: number, b: number) => boolean) {
    this.#before = before;
    this.#slots = new Int32Array(capacity);
    this.#places = new Int32Array(capacity);
  }

  grow(capacity: number): void {
    this.#slots = widened(this.#slots, capacity);
    this.#places = widened(this.#places, capacity);
  }

  has(slot: number): boolean {
    return (this.#places[slot] ?? 0) > 0;
  }

  /** Returns the slot that sorts first, without removing it. Returns -1 if the heap is empty. */
  peek(): number {
    return this.#size === 0 ? -1 : this.#at(0);
  }

  add(slot: number): void {
    this.#put(this.#size, slot);
    this.#size += 1;
    this.#up(this.#size - 1);
  }

  /** Removes a slot. The caller must ensure that the slot is in the heap. */
  remove(slot: number): void {
    const place = (this.#places[slot] ?? 0) - 1;
    this.#places[slot] = 0;
    this.#size -= 1;
    if (place === this.#size) return;
    const moved = this.#at(this.#size);
    this.#put(place, moved);
    this.#up(place);
    this.#down((this.#places[moved] ?? 0) - 1);
  }

  #at(place: number): number {
    return this.#slots[place] ?? 0;
  }

  #put(place: number, slot: number): void {
    this.#slots[place] = slot;
    this.#places[slot] = place + 1;
  }

  #up(from: number): void {
    const slot = this.#at(from);
    let place = from;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (!this.#before(slot, this.#at(parent))) break;
      this.#put(place, this.#at(parent));
      place = parent;
    }
    this.#put(place, slot);
  }

  #down(from: number): void {
    const slot = this.#at(from);
    let place = from;
    for (let child = 2 * place + 1; child < this.#size; child = 2 * place + 1) {
      if (child + 1 < this.#size && this.#before(this.#at(child + 1), this.#at(child))) child += 1;
      if (!this.#before(this.#at(child), slot)) break;
      this.#put(place, this.#at(child));
      place = child;
    }
    this.#put(place, slot);
  }
}

function widened(old: Int32Array, capacity: number): Int32Array {
  const wide = new Int32Array(capacity);
  wide.set(old);
  return wide;
}
