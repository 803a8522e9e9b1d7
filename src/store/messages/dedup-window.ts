import { assert } from '../../errors/flotilla-error.ts';
import type { Steps } from '../../runtime/steps.ts';
import { CopyOnWrite, type Capture } from '../copy-on-write.ts';

/** The size of an id in the output of `encode`. */
export const entryBytes = 32;
const initialCapacity = 1024;
const imageBytes = 28;
/** Snapshots and checkpoints encode the ids in blocks of this many consecutive sequence numbers. */
export const blockIds = 4096;
/** A hash table entry holds `slot + 1` in its low bits, and a fingerprint of the id hash in the others. */
const slotMask = (1 << 25) - 1;
const copiedHash = Buffer.alloc(16);

/**
 * Remembers the most recent message ids, so that the leader can detect duplicate sends. The window maps each 16-byte id hash to
 * the message's queue and offset. The ids are kept in a ring buffer in log order, so the oldest id is evicted first. To avoid
 * allocating an object per id, the class uses typed arrays that grow by doubling. Lookups use a hash table with linear probing.
 */
export class DedupWindow {
  readonly #blocks = new CopyOnWrite<number>();
  readonly #max: number;
  #capacity: number;
  #words: Uint32Array;
  #queueIds: Uint32Array;
  #queueOffsets: Float64Array;
  /**
   * The hash table. An entry holds `slot + 1`, where `slot` is an index into the ring buffer, or is 0 if it is free. The table
   * has twice the ring buffer's capacity, so the table is at most half full. An entry's fingerprint lets a lookup skip most other
   * ids without reading them from the ring buffer, which would miss the CPU's cache.
   */
  #table: Int32Array;
  #first = 0;
  #end = 0;

  /** @param max the number of ids to remember, which must be a power of two */
  constructor(max: number) {
    assert(max > 0 && (max & (max - 1)) === 0, `dedup window is not a power of two: ${max}`);
    assert(max <= slotMask, `dedup window is too large: ${max}`);
    this.#max = max;
    this.#capacity = Math.min(initialCapacity, max);
    this.#words = new Uint32Array(this.#capacity * 4);
    this.#queueIds = new Uint32Array(this.#capacity);
    this.#queueOffsets = new Float64Array(this.#capacity);
    this.#table = new Int32Array(this.#capacity * 2);
  }

  /** The sequence number of the oldest id in the window. The first id ever pushed has the number 0. */
  get first(): number {
    return this.#first;
  }
  /** The sequence number that the next id will get. */
  get end(): number {
    return this.#end;
  }

  /**
   * Looks up the 16-byte id hash that starts at `data[at]`. Returns its slot in the ring buffer, or -1 if the window does not
   * contain the id. The slot is valid until the window changes.
   */
  find(data: Buffer, at: number): number {
    return this.#entry(this.#probe(data, at)) - 1;
  }

  /** Returns the sequence number of the id in a ring buffer slot. Ids are numbered in the order in which they were added. */
  numberAt(slot: number): number {
    return this.#first + ((slot - this.#first) & (this.#capacity - 1));
  }
  queueIdAt(slot: number): number {
    return this.#queueIds[slot] ?? 0;
  }
  queueOffsetAt(slot: number): number {
    return this.#queueOffsets[slot] ?? 0;
  }

  /**
   * Adds the 16-byte id hash that starts at `data[at]`, and evicts the oldest id if the window is full. If an id is added twice,
   * lookups return the newer queue and offset.
   */
  push(data: Buffer, at: number, queueId: number, queueOffset: number): void {
    if (this.#end - this.#first === this.#capacity) {
      if (this.#capacity < this.#max) this.#grow();
      else this.dropOldest(1);
    }
    const probe = this.#probe(data, at);
    const slot = this.#end++ & (this.#capacity - 1);
    for (let i = 0; i < 4; i++) this.#words[slot * 4 + i] = data.readUInt32LE(at + i * 4);
    this.#queueIds[slot] = queueId;
    this.#queueOffsets[slot] = queueOffset;
    this.#table[probe] = this.#entryFor(slot);
  }

  protected copyOldestTo(other: DedupWindow): void {
    const slot = this.#first & (this.#capacity - 1);
    for (let i = 0; i < 4; i++) copiedHash.writeUInt32LE(this.#words[slot * 4 + i] ?? 0, i * 4);
    other.push(copiedHash, 0, this.queueIdAt(slot), this.queueOffsetAt(slot));
  }

  dropOldest(count: number): void {
    assert(count <= this.#end - this.#first, 'dedup ring drops more than it holds');
    for (let i = 0; i < count; i++) this.#drop(this.#first++);
  }

  /**
   * Removes the `count` newest ids. The caller must ensure that adding those ids did not evict or overwrite older ids, because
   * this method cannot restore older ids.
   */
  dropNewest(count: number): void {
    assert(count <= this.#end - this.#first, 'dedup ring drops more than it holds');
    for (let i = 0; i < count; i++) this.#drop(--this.#end);
  }

  #drop(number: number): void {
    this.#blocks.beforeChange(Math.floor(number / blockIds));
    this.#unlink(number & (this.#capacity - 1));
  }

  /**
   * Captures the ids from the sequence number `from` on, and returns one value for each block that has some of them.
   * @param read encodes the ids with the sequence numbers [from, to)
   */
  captureBlocks<T>(capture: Capture, from: number, read: (from: number, to: number) => T): Iterable<T> {
    const [first, end] = [Math.max(from, this.#first), this.#end];
    const view = capture.view(this.#blocks, (block) => {
      const [low, high] = [Math.max(first, block * blockIds), Math.min(end, (block + 1) * blockIds)];
      return low < high ? [read(low, high)] : [];
    });
    return (function* () {
      for (let block = Math.floor(first / blockIds); block * blockIds < end; block++) yield* view.get(block);
    })();
  }

  /**
   * Encodes the ids with the sequence numbers [from, to). Each id takes 32 bytes: the hash, a u32 queue id, a u32 zero and an f64
   * queue offset.
   */
  encode(from: number, to: number): Buffer {
    const data = Buffer.allocUnsafe((to - from) * entryBytes);
    for (let number = from, at = 0; number < to; number++, at += entryBytes) {
      const slot = number & (this.#capacity - 1);
      for (let i = 0; i < 4; i++) data.writeUInt32LE(this.#words[slot * 4 + i] ?? 0, at + i * 4);
      data.writeUInt32LE(this.queueIdAt(slot), at + 16);
      data.writeUInt32LE(0, at + 20);
      data.writeDoubleLE(this.queueOffsetAt(slot), at + 24);
    }
    return data;
  }

  /** Returns the hashes of the newest `max` ids that have this queue id, oldest first, except those in the `omitted` slots. */
  newestHashes(queueId: number, max: number, omitted: ReadonlySet<number>): Buffer {
    const hashes = Buffer.alloc(max * 16);
    let at = hashes.length;
    for (let number = this.#end - 1; number >= this.#first && at > 0; number--) {
      const slot = number & (this.#capacity - 1);
      if (this.queueIdAt(slot) !== queueId || omitted.has(slot)) continue;
      at -= 16;
      for (let i = 0; i < 4; i++) hashes.writeUInt32LE(this.#words[slot * 4 + i] ?? 0, at + i * 4);
    }
    return hashes.subarray(at);
  }

  /** Grows the ring buffer so that it can hold `count` ids. Growing is cheapest while the window is empty. */
  reserve(count: number): void {
    while (this.#capacity < Math.min(count, this.#max)) this.#grow();
  }

  /**
   * Adds a block of ids that `encode` produced. `from` is the sequence number of the block's first id. The caller must start with
   * an empty window and load the blocks in order.
   */
  load(from: number, data: Buffer): void {
    if (this.#end === 0) {
      this.#first = from;
      this.#end = from;
    }
    assert(from === this.#end, `dedup blocks have a gap: ${this.#end} to ${from}`);
    for (let at = 0; at < data.length; at += entryBytes) {
      this.push(data, at, data.readUInt32LE(at + 16), data.readDoubleLE(at + 24));
    }
  }

  /** Captures all ids, oldest first: the hashes, then the queue ids as u32, then the queue offsets as f64. */
  captureImage(capture: Capture): Iterable<Buffer> {
    const columns = this.#columns().map((_column, at) =>
      this.captureBlocks(capture, 0, (from, to) => this.#copyColumn(at, from, to)),
    );
    return (function* () {
      for (const blocks of columns) yield* blocks;
    })();
  }

  #copyColumn(at: number, from: number, to: number): Buffer {
    const found = this.#columns()[at];
    assert(found !== undefined, `the dedup window has no column ${at}`);
    const { column, width } = found;
    // The ring may wrap around, in which case the rest comes from its start.
    return Buffer.concat(
      [column.subarray((from & (this.#capacity - 1)) * width), column],
      (to - from) * width,
    );
  }

  /** Fills an empty window from the output of `captureImage`. The ids get the sequence numbers [first, end). */
  *loadImage(first: number, end: number, image: Buffer): Steps {
    const count = end - first;
    assert(
      this.#end === 0 && image.length === count * imageBytes,
      `an image of ${count} ids has the wrong length`,
    );
    this.reserve(count);
    this.#first = first;
    this.#end = first;
    const [queueIds, offsets] = [count * 16, count * 20];
    for (let i = 0; i < count; i++) {
      this.push(image, i * 16, image.readUInt32LE(queueIds + i * 4), image.readDoubleLE(offsets + i * 8));
      if (i % 1024 === 0) yield;
    }
  }

  #columns(): { readonly column: Buffer; readonly width: number }[] {
    return [
      { column: Buffer.from(this.#words.buffer), width: 16 },
      { column: Buffer.from(this.#queueIds.buffer), width: 4 },
      { column: Buffer.from(this.#queueOffsets.buffer), width: 8 },
    ];
  }

  /** Returns the table index that holds this id hash, or the free index at which it would be inserted. */
  #probe(data: Buffer, at: number): number {
    const w0 = data.readUInt32LE(at);
    const w1 = data.readUInt32LE(at + 4);
    const w2 = data.readUInt32LE(at + 8);
    const w3 = data.readUInt32LE(at + 12);
    const mask = this.#table.length - 1;
    for (let probe = w0 & mask; ; probe = (probe + 1) & mask) {
      const entry = this.#table[probe] ?? 0;
      if (entry === 0) return probe;
      if (((entry ^ w1) & ~slotMask) !== 0) continue;
      const slot = (entry & slotMask) - 1;
      if (this.#matches(slot, w0, w1) && this.#words[slot * 4 + 2] === w2 && this.#words[slot * 4 + 3] === w3)
        return probe;
    }
  }

  /** Returns `slot + 1` of a hash table entry. */
  #entry(probe: number): number {
    return (this.#table[probe] ?? 0) & slotMask;
  }

  #entryFor(slot: number): number {
    return ((this.#words[slot * 4 + 1] ?? 0) & ~slotMask) | (slot + 1);
  }

  #matches(slot: number, w0: number, w1: number): boolean {
    return this.#words[slot * 4] === w0 && this.#words[slot * 4 + 1] === w1;
  }

  #home(slot: number): number {
    return (this.#words[slot * 4] ?? 0) & (this.#table.length - 1);
  }

  #link(slot: number): void {
    const mask = this.#table.length - 1;
    let probe = this.#home(slot);
    while (this.#entry(probe) !== 0) probe = (probe + 1) & mask;
    this.#table[probe] = this.#entryFor(slot);
  }

  /**
   * Removes the hash table entry that points to a ring buffer slot, if there is one. Later entries are shifted back into the gap,
   * so that linear probing still finds them.
   */
  #unlink(slot: number): void {
    const mask = this.#table.length - 1;
    let hole = this.#home(slot);
    while (this.#entry(hole) !== slot + 1) {
      if (this.#entry(hole) === 0) return;
      hole = (hole + 1) & mask;
    }
    for (let probe = (hole + 1) & mask; this.#entry(probe) !== 0; probe = (probe + 1) & mask) {
      const home = this.#home(this.#entry(probe) - 1);
      // Skip an entry whose probe sequence starts after the hole, because a lookup could not find the entry in the hole.
      if (((probe - home) & mask) < ((probe - hole) & mask)) continue;
      this.#table[hole] = this.#table[probe] ?? 0;
      hole = probe;
    }
    this.#table[hole] = 0;
  }

  /** Doubles the capacity. Growing blocks the event loop, so the method copies whole arrays rather than single ids. */
  #grow(): void {
    const old = this.#columns();
    const oldMask = this.#capacity - 1;
    const linked = new Uint8Array(this.#capacity);
    for (const entry of this.#table) if (entry !== 0) linked[(entry & slotMask) - 1] = 1;
    // Relinking half a million ids would stall the event loop, so a large window skips the last doublings.
    this.#capacity = Math.min(this.#max, this.#capacity * (this.#capacity < 1 << 17 ? 2 : 8));
    this.#words = new Uint32Array(this.#capacity * 4);
    this.#queueIds = new Uint32Array(this.#capacity);
    this.#queueOffsets = new Float64Array(this.#capacity);
    this.#table = new Int32Array(this.#capacity * 2);
    const columns = this.#columns();
    const mask = this.#capacity - 1;
    for (let number = this.#first, next = number; number < this.#end; number = next) {
      // Copy up to the point where the old or the new ring wraps around.
      next = Math.min(this.#end, number + oldMask + 1 - (number & oldMask));
      for (const [i, { column, width }] of columns.entries()) {
        const from = (number & oldMask) * width;
        old[i]?.column.copy(column, (number & mask) * width, from, from + (next - number) * width);
      }
    }
    for (let number = this.#first; number < this.#end; number++)
      if (linked[number & oldMask] === 1) this.#link(number & mask);
  }
}
