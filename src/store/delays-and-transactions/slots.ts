/**
 * Tracks which slots (array indexes) of a table are in use. The lowest free slot is always allocated first, so that all replicas
 * put a message in the same slot.
 */
export class Slots {
  /** A bitmap with one bit per slot. A set bit means that the slot is in use. */
  #used: Uint32Array;
  /** The index in `#used` at which the search for a free slot starts. All earlier words of the bitmap are full. */
  #firstWord = 0;
  #end = 0;

  /** @param capacity the number of slots, which must be a multiple of 32 */
  constructor(capacity: number) {
    this.#used = new Uint32Array(capacity / 32);
  }

  /** One more than the highest slot number in use. */
  get end(): number {
    return this.#end;
  }

  get capacity(): number {
    return this.#used.length * 32;
  }

  grow(capacity: number): void {
    const wide = new Uint32Array(capacity / 32);
    wide.set(this.#used);
    this.#used = wide;
  }

  has(slot: number): boolean {
    return ((this.#word(slot >>> 5) >>> (slot & 31)) & 1) === 1;
  }

  /** Returns the lowest free slot, or `capacity` if all are in use. */
  lowestFree(): number {
    while (this.#firstWord < this.#used.length && this.#word(this.#firstWord) === 0xffffffff)
      this.#firstWord += 1;
    const free = ~this.#word(this.#firstWord);
    return this.#firstWord === this.#used.length
      ? this.capacity
      : this.#firstWord * 32 + 31 - Math.clz32(free & -free);
  }

  use(slot: number): void {
    this.#used[slot >>> 5] = this.#word(slot >>> 5) | (1 << (slot & 31));
    this.#end = Math.max(this.#end, slot + 1);
  }

  free(slot: number): void {
    this.#used[slot >>> 5] = this.#word(slot >>> 5) & ~(1 << (slot & 31));
    this.#firstWord = Math.min(this.#firstWord, slot >>> 5);
    while (this.#end > 0 && !this.has(this.#end - 1)) this.#end -= 1;
  }

  #word(at: number): number {
    return this.#used[at] ?? 0;
  }
}
