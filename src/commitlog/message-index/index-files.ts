import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { withAsyncFile, type Disk } from '../../runtime/disk.ts';
import { positionName } from '../format/bytes.ts';
import { segmentBase } from '../format/geometry.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { FilePool } from '../read/file-pool.ts';
import { BlockHead, blockLayout, placesIn, type IndexBlock } from './index-block.ts';

/** The message index may use this fraction of the process's limit on open files. */
const openFilesShare = 1 / 32;

/** Limits the size of a lookup's result. Once a lookup has found this many records, it does not read another index block. */
const enoughPositions = 10_000;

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
 * The message index on disk. Each segment has one file, made of blocks that index the segment's records by hash. The files are
 * never synced, because entries that are lost to a crash or damage can be rebuilt from the log.
 */
export class IndexFiles {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #segmentBytes: number;
  readonly #files: FilePool;

  constructor({ disk, dir }: DataDir, segmentBytes: number) {
    this.#disk = disk;
    this.#dir = paths.messageIndex(dir);
    this.#segmentBytes = segmentBytes;
    this.#files = new FilePool(disk, openFilesShare);
    disk.makeDirectory(this.#dir);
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
   * Finds the records that are indexed under any of the hashes. Searches only the segment that contains the CommitLog position
   * `from`, and ignores records below `from`. If the segment's index file is damaged, deletes the file and returns undefined.
   */
  async find(hashes: readonly number[], from: number): Promise<Listed | undefined> {
    const base = segmentBase(from, this.#segmentBytes);
    const positions: number[] = [];
    let to = base;
    for await (const { start, head } of this.#blocks(base)) {
      if (positions.length >= enoughPositions) break;
      ({ to } = head);
      if (to <= from) continue;
      for (const hash of hashes) {
        const { at, bytes, crc } = head.partOf(hash);
        const entries = bytes === 0 ? noBytes : await this.#read(base, start + at, bytes);
        if (crc32(entries) !== crc) return this.#discard(base);
        for (const place of placesIn(entries, hash)) positions.push(base + place);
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
    for (let start = 0; ;) {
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

  #discard(base: number): undefined {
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
