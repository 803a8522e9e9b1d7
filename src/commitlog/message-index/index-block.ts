import { crc32 } from 'node:zlib';
import { isSafeU64, readU64, writeU64 } from '../../bytes/u64.ts';

/** The byte layout of a message index block, also documented in docs/internals/file-formats.md. All numbers are little-endian. */
export const blockLayout = {
  /** u32 "FLI2" */ magic: 0,
  /** u32: crc32 of the rest of the header */ crc: 4,
  /** u32: size of the whole block */ bytes: 8,
  /** u32 zero */ spare: 12,
  /** u64, u64: the range of CommitLog positions that the block indexes */ from: 16,
  to: 24,
  /** 8 bytes per bucket: u32 number of entries in this and all earlier buckets, u32 crc32 of this bucket's entries */ buckets: 32,
  /** per entry: u32 hash, u32 position within the segment; sorted by bucket, then in log order */
  entries: 32 + 256 * 8,
} as const;

const magic = 0x32494c46;
const bucketBytes = 8;
export const entryBytes = 8;
const buckets = 256;
/** The highest 8 bits of a hash select its bucket. */
const bucketShift = 24;
/** One sample hash for each of an index block's 256 buckets. Iterating over these hashes visits every bucket once. */
export const bucketHashes: readonly number[] = Array.from(
  { length: buckets },
  (_, bucket) => (bucket << bucketShift) >>> 0,
);

/**
 * A block of the message index that is still in memory. It maps hashes to the positions of records in one segment, and grows
 * until it is written to disk.
 */
export class IndexBlock {
  readonly base: number;
  readonly from: number;
  /** The end of the CommitLog range that this block has indexed so far. The range starts at `from`. */
  to: number;
  count = 0;
  #hashes: Uint32Array;
  #places: Uint32Array;
  /** The number of entries in each bucket. */
  readonly #sizes = new Uint32Array(buckets);

  /**
   * Creates an empty block for the segment that starts at `base`.
   * @param from the first CommitLog position to index
   * @param used a block that is no longer needed, whose memory this block reuses
   */
  constructor(base: number, from: number, used?: IndexBlock) {
    this.base = base;
    this.from = from;
    this.to = from;
    this.#hashes = used === undefined ? new Uint32Array(1024) : used.#hashes;
    this.#places = used === undefined ? new Uint32Array(1024) : used.#places;
  }

  add(hash: number, position: number): void {
    if (this.count === this.#hashes.length) this.#grow();
    this.#hashes[this.count] = hash;
    this.#places[this.count] = position - this.base;
    this.count += 1;
    const bucket = bucketOf(hash);
    this.#sizes[bucket] = (this.#sizes[bucket] ?? 0) + 1;
  }

  /** Returns the CommitLog positions of the records that this block lists under any of the given hashes. */
  find(hashes: readonly number[]): number[] {
    const found: number[] = [];
    for (const hash of hashes)
      for (let at = this.#next(hash, 0); at >= 0; at = this.#next(hash, at + 1))
        found.push(this.base + (this.#places[at] ?? 0));
    return found;
  }

  encode(): Buffer {
    const { entries } = blockLayout;
    const bytes = Buffer.alloc(entries + this.count * entryBytes);
    const ends = this.#sortInto(new Uint32Array(bytes.buffer, bytes.byteOffset + entries));
    const summaries = Array.from(ends, (end, bucket) => {
      const own = bytes.subarray(entries + (ends[bucket - 1] ?? 0) * entryBytes, entries + end * entryBytes);
      return { bytes: own.length, crc: crc32(own) };
    });
    bytes.set(encodeHead(this.from, this.to, summaries));
    return bytes;
  }

  /**
   * Writes the block's entries into `sorted`, ordered by hash bucket and then in log order. Returns, for each bucket, the number
   * of entries in that bucket and all earlier buckets. Assumes a little-endian machine.
   */
  #sortInto(sorted: Uint32Array): Uint32Array {
    const [hashes, places] = [this.#hashes, this.#places];
    const ends = Uint32Array.from(this.#sizes);
    for (let bucket = 1; bucket < buckets; bucket += 1)
      ends[bucket] = (ends[bucket] ?? 0) + (ends[bucket - 1] ?? 0);
    const free = Uint32Array.from(ends);
    for (let i = this.count - 1; i >= 0; i -= 1) {
      const hash = hashes[i] ?? 0;
      const at = (free[bucketOf(hash)] ?? 0) - 1;
      free[bucketOf(hash)] = at;
      sorted[2 * at] = hash;
      sorted[2 * at + 1] = places[i] ?? 0;
    }
    return ends;
  }

  #next(hash: number, from: number): number {
    const at = this.#hashes.indexOf(hash, from);
    return at < this.count ? at : -1;
  }

  #grow(): void {
    const [hashes, places] = [this.#hashes, this.#places];
    this.#hashes = new Uint32Array(hashes.length * 2);
    this.#places = new Uint32Array(hashes.length * 2);
    this.#hashes.set(hashes);
    this.#places.set(places);
  }
}

function bucketOf(hash: number): number {
  return hash >>> bucketShift;
}

/** The size and the checksum of a bucket's entries. */
export interface BucketSummary {
  readonly bytes: number;
  readonly crc: number;
}

/** Encodes the header of a block that indexes the CommitLog positions [from, to). */
export function encodeHead(from: number, to: number, summaries: readonly BucketSummary[]): Buffer {
  const head = Buffer.alloc(blockLayout.entries);
  let total = 0;
  for (const [bucket, { bytes, crc }] of summaries.entries()) {
    total += bytes;
    const at = head.writeUInt32LE(total / entryBytes, blockLayout.buckets + bucket * bucketBytes);
    head.writeUInt32LE(crc, at);
  }
  head.writeUInt32LE(magic, blockLayout.magic);
  head.writeUInt32LE(head.length + total, blockLayout.bytes);
  writeU64(head, blockLayout.from, from);
  writeU64(head, blockLayout.to, to);
  head.writeUInt32LE(crc32(head.subarray(blockLayout.bytes)), blockLayout.crc);
  return head;
}

/** The header of a message index block on disk. It includes the table that gives the location and checksum of each hash bucket. */
export class BlockHead {
  readonly #bytes: Buffer;

  private constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Returns undefined if the bytes do not start with a valid header. */
  static read(bytes: Buffer): BlockHead | undefined {
    const { entries, from, to } = blockLayout;
    if (bytes.length < entries || bytes.readUInt32LE(blockLayout.magic) !== magic) return undefined;
    const isWhole = crc32(bytes.subarray(blockLayout.bytes, entries)) === bytes.readUInt32LE(blockLayout.crc);
    return isWhole && isSafeU64(bytes, from) && isSafeU64(bytes, to) ? new BlockHead(bytes) : undefined;
  }

  get bytes(): number {
    return this.#bytes.readUInt32LE(blockLayout.bytes);
  }
  get from(): number {
    return readU64(this.#bytes, blockLayout.from);
  }
  get to(): number {
    return readU64(this.#bytes, blockLayout.to);
  }

  /** Finds the bucket that this hash belongs to, and returns the bucket's byte offset within the block, its size and its checksum. */
  partOf(hash: number): { readonly at: number; readonly bytes: number; readonly crc: number } {
    const bucket = blockLayout.buckets + bucketOf(hash) * bucketBytes;
    const first = bucket === blockLayout.buckets ? 0 : this.#bytes.readUInt32LE(bucket - bucketBytes);
    const count = this.#bytes.readUInt32LE(bucket) - first;
    const crc = this.#bytes.readUInt32LE(bucket + 4);
    return { at: blockLayout.entries + first * entryBytes, bytes: count * entryBytes, crc };
  }
}

/** Searches one bucket's entries for a hash. Returns the matching record positions in [from, to), all relative to the segment's start. */
export function placesIn(entries: Buffer, hash: number, from = 0, to: number = Infinity): number[] {
  const places: number[] = [];
  for (let at = 0; at + entryBytes <= entries.length; at += entryBytes) {
    if (entries.readUInt32LE(at) !== hash) continue;
    const place = entries.readUInt32LE(at + 4);
    if (place >= from && place < to) places.push(place);
  }
  return places;
}
