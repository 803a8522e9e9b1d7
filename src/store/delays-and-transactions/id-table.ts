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
  /** An entry is `slot + 1`, or 0 if the entry is free. */
  #entries = new Int32Array(8);
  #size = 0;
  readonly #hashes: Hashes;

  constructor(hashes: Hashes) {
    this.#hashes = hashes;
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
    const old = this.#entries;
    this.#size += 1;
    if (2 * this.#size > old.length) {
      this.#entries = new Int32Array(2 * old.length);
      for (const entry of old) if (entry > 0) this.#insert(entry - 1);
    }
    this.#insert(slot);
  }

  #insert(slot: number): void {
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
    this.#size -= 1;
  }

  #entry(probe: number): number {
    return this.#entries[probe] ?? 0;
  }

  #matches(slot: number, data: Buffer, at: number): boolean {
    for (let i = 0; i < 4; i++)
      if (this.#hashes.words[slot * 4 + i] !== data.readUInt32LE(at + i * 4)) return false;
    return true;
  }

  #home(slot: number): number {
    return (this.#hashes.words[slot * 4] ?? 0) & (this.#entries.length - 1);
  }
}
