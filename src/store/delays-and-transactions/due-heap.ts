/** Records where each slot is stored in its heap. Heaps that never hold the same slot can share one instance. */
export class HeapPlaces {
  /** Each place plus 1, so that 0 means none. */
  #places = new Int32Array(32);

  /** Returns -1 if the slot is in no heap. */
  of(slot: number): number {
    return (this.#places[slot] ?? 0) - 1;
  }

  set(slot: number, place: number): void {
    if (slot >= this.#places.length) {
      const wide = new Int32Array(2 * slot);
      wide.set(this.#places);
      this.#places = wide;
    }
    this.#places[slot] = place + 1;
  }
}

/**
 * A binary min-heap of slots (indexes into a table of messages), ordered by a comparison that the caller supplies. The heap
 * tracks where each slot is stored, so that any slot can be removed.
 */
export class DueHeap {
  readonly #before: (a: number, b: number) => boolean;
  readonly #slots: number[] = [];
  readonly #places: HeapPlaces;

  /** @param before returns whether slot `a` sorts before slot `b`; call `update` when the result changes for a slot */
  constructor(places: HeapPlaces, before: (a: number, b: number) => boolean) {
    this.#before = before;
    this.#places = places;
  }

  /** Returns the slot that sorts first, without removing it. Returns -1 if the heap is empty. */
  peek(): number {
    return this.#slots[0] ?? -1;
  }

  /** Returns the slots that pass a test, which must also hold for every slot that sorts before one of them. */
  top(passes: (slot: number) => boolean): number[] {
    const found: number[] = [];
    const places = [0];
    for (const place of places) {
      if (place >= this.#slots.length || !passes(this.#at(place))) continue;
      found.push(this.#at(place));
      places.push(2 * place + 1, 2 * place + 2);
    }
    return found;
  }

  add(slot: number): void {
    this.#up(this.#slots.push(slot) - 1);
  }

  /** Removes a slot. The caller must ensure that the slot is in the heap. */
  remove(slot: number): void {
    const place = this.#places.of(slot);
    const moved = this.#slots.pop() ?? slot;
    this.#places.set(slot, -1);
    if (moved === slot) return;
    this.#put(place, moved);
    this.update(moved);
  }

  update(slot: number): void {
    this.#up(this.#places.of(slot));
    this.#down(this.#places.of(slot));
  }

  #at(place: number): number {
    return this.#slots[place] ?? 0;
  }

  #put(place: number, slot: number): void {
    this.#slots[place] = slot;
    this.#places.set(slot, place);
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
    for (let child = 2 * place + 1; child < this.#slots.length; child = 2 * place + 1) {
      if (child + 1 < this.#slots.length && this.#before(this.#at(child + 1), this.#at(child))) child += 1;
      if (!this.#before(this.#at(child), slot)) break;
      this.#put(place, this.#at(child));
      place = child;
    }
    this.#put(place, slot);
  }
}
