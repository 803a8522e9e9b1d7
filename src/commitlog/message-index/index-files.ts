import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { withAsyncFile, type Disk } from '../../runtime/disk.ts';
import { positionName } from '../format/bytes.ts';
import { segmentBase } from '../format/geometry.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { FilePool } from '../read/file-pool.ts';
import { BlockHead, blockLayout, bucketHashes, placesIn, type IndexBlock } from './index-block.ts';
import { planMerges, writeMerges, type PlacedBlock } from './merge-blocks.ts';

/** The message index may use this fraction of the process's limit on open files. */
const openFilesShare = 1 / 32;

/** Limits the size of a lookup's result. Once a lookup has found this many records, it does not read another index block. */
const enoughPositions = 10_000;
/** A lookup ends within a merged block if it finds more records than this, and returns the first half of them. */
const positionsMax = 64 * 1024;
const verifyStepBytes = 256 * 1024;

/** Describes how much of one segment's message index is on disk. */
interface Written {
  /** The length in bytes of the valid part of the index file. The next block is written at this offset. */
  readonly bytes: number;
  /** The index file covers all of the segment's records below this CommitLog position. */
  readonly to: number;
}

/** The result of an index lookup. */
export interface Listed {
  /** The CommitLog positions of the records that the index lists under the requested hashes, in ascending order. */
  readonly positions: readonly number[];
  /** The CommitLog position up to which the lookup searched. */
  readonly to: number;
}

/**
 * The message index on disk. Each segment has one file, made of blocks that index the segment's records by hash. Appends are
 * never synced, because entries that are lost to a crash or damage can be rebuilt from the log.
 */
export class IndexFiles {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #segmentBytes: number;
  readonly #files: FilePool;
  /** The output of the merge in progress. */
  readonly #mergePath: string;
  /** The lookups in flight. A lookup is outdated if a merge has replaced its file. */
  readonly #lookups = new Set<{ readonly base: number; isOutdated: boolean }>();

  constructor({ disk, dir }: DataDir, segmentBytes: number) {
    this.#disk = disk;
    this.#dir = paths.messageIndex(dir);
    this.#segmentBytes = segmentBytes;
    this.#files = new FilePool(disk, openFilesShare);
    this.#mergePath = join(this.#dir, 'merging');
    disk.makeDirectory(this.#dir);
    if (disk.exists(this.#mergePath)) disk.remove(this.#mergePath);
  }

  /** Returns how much of the segment that starts at `base` is covered by its index file. An incomplete last block does not count. */
  async written(base: number): Promise<Written> {
    let written: Written = { bytes: 0, to: base };
    for await (const { end, head } of this.#blocks(base)) written = { bytes: end, to: head.to };
    return written;
  }

  /**
   * Appends a block to its segment's index file. The block is written at offset `written.bytes`, the end of the file's valid
   * part, and overwrites any invalid bytes there.
   */
  async append(block: IndexBlock, written: Written): Promise<Written> {
    const bytes = block.encode();
    const path = this.#path(block.base);
    await withAsyncFile(this.#disk, path, this.#disk.exists(path) ? 'write' : 'create', (file) =>
      file.write(bytes, written.bytes),
    );
    return { bytes: written.bytes + bytes.length, to: block.to };
  }

  /**
   * Merges the blocks of a completely indexed segment, so that a lookup needs fewer reads. Deletes the file if it is damaged. Only
   * lookups may run at the same time.
   */
  async merge(base: number, signal: AbortSignal): Promise<'merged' | 'unchanged' | 'damaged'> {
    const blocks: PlacedBlock[] = [];
    for await (const block of this.#blocks(base)) blocks.push(block);
    const merges = planMerges(blocks);
    if (merges.length === blocks.length || blocks.at(-1)?.head.to !== base + this.#segmentBytes)
      return 'unchanged';
    const read = (position: number, bytes: number): Promise<Buffer> => {
      signal.throwIfAborted();
      return this.#read(base, position, bytes);
    };
    try {
      const isIntact = await withAsyncFile(this.#disk, this.#mergePath, 'create', async (file) => {
        if (!(await writeMerges(merges, { read, write: (bytes, at) => file.write(bytes, at) }))) return false;
        await file.sync();
        return true;
      });
      if (isIntact) this.#disk.rename(this.#mergePath, this.#path(base));
      else this.#remove(base);
      this.#files.drop((known) => known === this.#path(base));
      for (const lookup of this.#lookups) lookup.isOutdated ||= lookup.base === base;
      return isIntact ? 'merged' : 'damaged';
    } finally {
      if (this.#disk.exists(this.#mergePath)) this.#disk.remove(this.#mergePath);
    }
  }

  /**
   * Finds the records that are indexed under any of the hashes. Searches only the segment that contains the CommitLog position
   * `from`, and ignores records below `from`. If the segment's index file is damaged, deletes the file and returns undefined.
   */
  async find(hashes: readonly number[], from: number): Promise<Listed | undefined> {
    const base = segmentBase(from, this.#segmentBytes);
    const lookup = { base, isOutdated: false };
    this.#lookups.add(lookup);
    try {
      const listed = await this.#search(base, hashes, from);
      if (!lookup.isOutdated) return listed ?? this.discard(base);
    } catch (error) {
      if (!lookup.isOutdated) throw error;
    } finally {
      this.#lookups.delete(lookup);
    }
    return this.find(hashes, from);
  }

  /**
   * Whether a segment's index file has correct checksums and reaches the CommitLog position `to`. A file that a merge replaces
   * in the meantime counts as intact.
   */
  async verify(base: number, to: number, pace: (bytes: number) => Promise<void>): Promise<boolean> {
    const lookup = { base, isOutdated: false };
    this.#lookups.add(lookup);
    try {
      let reached = base;
      for await (const block of this.#blocks(base)) {
        if (!(await this.#isIntact(base, block, pace))) break;
        reached = block.head.to;
      }
      return reached >= to || lookup.isOutdated;
    } finally {
      this.#lookups.delete(lookup);
    }
  }

  async #isIntact(
    base: number,
    { start, head }: PlacedBlock,
    pace: (bytes: number) => Promise<void>,
  ): Promise<boolean> {
    let chunk: { at: number; data: Buffer } = { at: 0, data: noBytes };
    for (const hash of bucketHashes) {
      const { at, bytes, crc } = head.partOf(hash);
      if (bytes === 0) continue;
      if (at + bytes > chunk.at + chunk.data.length) {
        const wanted = Math.max(bytes, Math.min(verifyStepBytes, head.bytes - at));
        chunk = { at, data: await this.#read(base, start + at, wanted) };
        await pace(wanted);
      }
      if (crc32(chunk.data.subarray(at - chunk.at, at - chunk.at + bytes)) !== crc) return false;
    }
    return true;
  }

  /** Returns undefined if a checksum is wrong. */
  async #search(base: number, hashes: readonly number[], from: number): Promise<Listed | undefined> {
    let positions: number[] = [];
    let to = base;
    for await (const { start, head } of this.#blocks(base)) {
      if (positions.length >= enoughPositions) break;
      ({ to } = head);
      if (to <= from) continue;
      for (const hash of hashes) {
        const { at, bytes, crc } = head.partOf(hash);
        const entries = bytes === 0 ? noBytes : await this.#read(base, start + at, bytes);
        if (crc32(entries) !== crc) return undefined;
        for (const place of placesIn(entries, hash, from - base, to - base)) positions.push(base + place);
        if (positions.length <= positionsMax) continue;
        positions = ascending(positions, from);
        to = positions.splice(positionsMax / 2)[0] ?? to;
      }
    }
    return { positions: ascending(positions, from), to: Math.max(to, from) };
  }

  /**
   * Removes the index blocks that extend beyond a CommitLog position. After a power loss, the index can still list records that
   * the log has lost. Those index entries would become wrong once the log stores new records at the same positions.
   */
  cutAfter(position: number): void {
    const base = segmentBase(position, this.#segmentBytes);
    for (const name of this.#disk.list(this.#dir)) if (Number(name) > base) this.#remove(Number(name));
    const path = this.#path(base);
    if (!this.#disk.exists(path)) return;
    const file = this.#disk.open(path, 'write');
    try {
      let [kept, to] = [0, base];
      for (;;) {
        const head = BlockHead.read(file.read(kept, blockLayout.entries));
        if (head?.from !== to || head.to > position || kept + head.bytes > file.size) break;
        kept += head.bytes;
        ({ to } = head);
      }
      if (kept < file.size) file.truncate(kept);
    } finally {
      file.close();
    }
  }

  /** Deletes the index files of the segments that start below a CommitLog position. */
  removeBelow(position: number): void {
    for (const name of this.#disk.list(this.#dir)) if (Number(name) < position) this.#remove(Number(name));
  }

  close(): Promise<void> {
    return this.#files.close();
  }

  async *#blocks(base: number): AsyncGenerator<{ start: number; end: number; head: BlockHead }> {
    const path = this.#path(base);
    if (!this.#disk.exists(path)) return;
    const size = this.#disk.size(path);
    let to = base;
    for (let start = 0; start < size;) {
      const head = BlockHead.read(await this.#read(base, start, blockLayout.entries));
      if (head?.from !== to || start + head.bytes > size) return;
      ({ to } = head);
      const end = start + head.bytes;
      yield { start, end, head };
      start = end;
    }
  }

  #read(base: number, position: number, bytes: number): Promise<Buffer> {
    return this.#files.read(this.#path(base), position, bytes);
  }

  discard(base: number): undefined {
    this.#remove(base);
  }

  #remove(base: number): void {
    const path = this.#path(base);
    this.#files.drop((known) => known === path);
    if (this.#disk.exists(path)) this.#disk.remove(path);
  }

  #path(base: number): string {
    return join(this.#dir, positionName(base));
  }
}

const noBytes = Buffer.alloc(0);

/** Returns the distinct positions at or above `from`, sorted. */
export function ascending(positions: readonly number[], from: number): number[] {
  return [...new Set(positions)].filter((position) => position >= from).sort((a, b) => a - b);
}
