const shardBits = 8;

/** The id hashes, as four 32-bit words per slot. */
interface Hashes {
  words: Uint32Array;
}

/**
 * Maps 16-byte message id hashes to slots (indexes into the caller's arrays). The caller stores the hashes in a typed array, so
 * the table allocates no object per id. Its shards grow separately, so that growth never rehashes many ids at once.
 */
export class IdTable {
  readonly #hashes: Hashes;
  readonly #shards = Array.from<Shard | undefined>({ length: 1 << shardBits });

  constructor(words: Uint32Array) {
    this.#hashes = { words };
  }

  /** Switches to a larger array of hashes. The caller must have copied the old array to the start of the new array. */
  grow(words: Uint32Array): void {
    this.#hashes.words = words;
  }

  find(data: Buffer, at: number): number {
    return this.#shards[data.readUInt32LE(at) >>> (32 - shardBits)]?.find(data, at) ?? -1;
  }

  link(slot: number): void {
    this.#shardOf(slot).link(slot);
  }

  unlink(slot: number): void {
    this.#shardOf(slot).unlink(slot);
  }

  #shardOf(slot: number): Shard {
    return (this.#shards[(this.#hashes.words[slot * 4] ?? 0) >>> (32 - shardBits)] ??= new Shard(
      this.#hashes,
    ));
  }
}

/** A hash table with linear probing that is at most half full. */
class Shard {
  /**
   * Each entry has two words: `slot + 1`, or 0 if the entry is free, and the first word of the hash. The copy saves a cache miss
   * for each entry that a probe passes.
   */
  #entries = new Int32Array(16);
  #mask = 7;
  #size = 0;
  readonly #hashes: Hashes;

  constructor(hashes: Hashes) {
    this.#hashes = hashes;
  }

  /** Looks up the 16-byte id hash that starts at `data[at]`. Returns its slot number, or -1 if the table does not contain it. */
  find(data: Buffer, at: number): number {
    const first = data.readInt32LE(at);
    for (let probe = first & this.#mask; ; probe = (probe + 1) & this.#mask) {
      const slot = this.#entry(probe) - 1;
      if (slot < 0 || (this.#word(probe) === first && this.#matches(slot, data, at))) return slot;
    }
  }

  link(slot: number): void {
    const old = this.#entries;
    this.#size += 1;
    if (4 * this.#size > old.length) {
      this.#entries = new Int32Array(2 * old.length);
      this.#mask = old.length - 1;
      for (let at = 0; at < old.length; at += 2)
        if (old[at] !== 0) this.#insert(old[at] ?? 0, old[at + 1] ?? 0);
    }
    this.#insert(slot + 1, this.#firstWordOf(slot));
  }

  #insert(entry: number, word: number): void {
    let probe = word & this.#mask;
    while (this.#entry(probe) !== 0) probe = (probe + 1) & this.#mask;
    this.#set(probe, entry, word);
  }

  /**
   * Removes a slot from the hash table, and shifts later entries back so that linear probing still finds them. The caller must
   * ensure that the slot is in the table.
   */
  unlink(slot: number): void {
    const mask = this.#mask;
    let hole = this.#firstWordOf(slot) & mask;
    while (this.#entry(hole) !== slot + 1) hole = (hole + 1) & mask;
    for (let probe = (hole + 1) & mask; this.#entry(probe) !== 0; probe = (probe + 1) & mask) {
      const home = this.#word(probe) & mask;
      // Skip an entry whose probe sequence starts after the hole, because a lookup could not find the entry in the hole.
      if (((probe - home) & mask) < ((probe - hole) & mask)) continue;
      this.#set(hole, this.#entry(probe), this.#word(probe));
      hole = probe;
    }
    this.#set(hole, 0, 0);
    this.#size -= 1;
  }

  #entry(probe: number): number {
    return this.#entries[2 * probe] ?? 0;
  }

  #word(probe: number): number {
    return this.#entries[2 * probe + 1] ?? 0;
  }

  #set(probe: number, entry: number, word: number): void {
    this.#entries[2 * probe] = entry;
    this.#entries[2 * probe + 1] = word;
  }

  #matches(slot: number, data: Buffer, at: number): boolean {
    for (let i = 0; i < 4; i++)
      if (this.#hashes.words[slot * 4 + i] !== data.readUInt32LE(at + i * 4)) return false;
    return true;
  }

  #firstWordOf(slot: number): number {
    return (this.#hashes.words[slot * 4] ?? 0) | 0;
  }
}
