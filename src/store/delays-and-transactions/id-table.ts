/**
 * A hash table with linear probing that maps 16-byte message id hashes to slots (indexes into the caller's arrays). The caller
 * stores the hashes in a typed array, so the table allocates no object per id.
 */
export class IdTable {
  /**
   * The hash table. An entry is `slot + 1`, or 0 if the entry is free. There are twice as many entries as slots, so the table is
   * at most half full.
   */
  #entries: Int32Array;
  #words: Uint32Array;

  /** @param words the id hashes, as four 32-bit words per slot; the number of slots must be a power of two */
  constructor(words: Uint32Array) {
    this.#words = words;
    this.#entries = new Int32Array(words.length / 2);
  }

  /** Switches to a larger array of hashes. The caller must have copied the old array to the start of the new array. */
  grow(words: Uint32Array): void {
    const old = this.#entries;
    this.#words = words;
    this.#entries = new Int32Array(words.length / 2);
    for (const entry of old) if (entry > 0) this.link(entry - 1);
  }

  /** Looks up the 16-byte id hash that starts at `data[at]`. Returns its slot number, or -1 if the table does not contain it. */
  find(data: Buffer, at: number): number {
    const first = data.readUInt32LE(at);
    const mask = this.#entries.length - 1;
    for (let probe = first & mask; ; probe = (probe + 1) & mask) {
      const slot = this.#entry(probe) - 1;
      if (slot < 0 || this.#matches(slot, data, at)) return slot;
    }
  }

  link(slot: number): void {
    const mask = this.#entries.length - 1;
    let probe = this.#home(slot);
    while (this.#entry(probe) !== 0) probe = (probe + 1) & mask;
    this.#entries[probe] = slot + 1;
  }

  /**
   * Removes a slot from the hash table, and shifts later entries back so that linear probing still finds them. The caller must
   * ensure that the slot is in the table.
   */
  unlink(slot: number): void {
    const mask = this.#entries.length - 1;
    let hole = this.#home(slot);
    while (this.#entry(hole) !== slot + 1) hole = (hole + 1) & mask;
    for (let probe = (hole + 1) & mask; this.#entry(probe) !== 0; probe = (probe + 1) & mask) {
      const home = this.#home(this.#entry(probe) - 1);
      // Skip an entry whose probe sequence starts after the hole, because a lookup could not find the entry in the hole.
      if (((probe - home) & mask) < ((probe - hole) & mask)) continue;
      this.#entries[hole] = this.#entry(probe);
      hole = probe;
    }
    this.#entries[hole] = 0;
  }

  #entry(probe: number): number {
    return this.#entries[probe] ?? 0;
  }

  #matches(slot: number, data: Buffer, at: number): boolean {
    for (let i = 0; i < 4; i++) if (this.#words[slot * 4 + i] !== data.readUInt32LE(at + i * 4)) return false;
    return true;
  }

  #home(slot: number): number {
    return (this.#words[slot * 4] ?? 0) & (this.#entries.length - 1);
  }
}
