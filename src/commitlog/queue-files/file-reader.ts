import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import { storageError } from '../../runtime/disk-error.ts';
import { Block, BlockUnits } from './block-units.ts';
import type { BlockPlace, BlockTable } from './file-format.ts';
import type { QueueFile, QueueName } from './queue-file.ts';

const defaultCacheBytes = 64 * 1024 * 1024;
/** The approximate memory that a cached block needs in addition to its bytes and its index. */
const blockOverheadBytes = 1024;
const tablesMax = 2048;

/** Where the files are: on the broker's disk, or in the archive. */
interface BlockSource<File extends QueueFile> {
  find(queue: QueueName, offset: number): File | undefined;
  readTable(file: File): Promise<BlockTable>;
  readBlock(file: File, place: BlockPlace): Promise<Buffer>;
}

interface CachedBlock {
  block: Block | Promise<Block>;
  /** Whether a read has used the block. It is false for a block that was only prefetched. */
  isUsed: boolean;
  /** Whether the following blocks have been prefetched. */
  isFollowed: boolean;
}

/** Reads messages from queue files through an LRU cache of blocks. Concurrent reads of a block share one disk read. */
export class QueueFileReader<File extends QueueFile = QueueFile> {
  readonly #files: BlockSource<File>;
  readonly #prefetchBlocks: number;
  readonly #bytesMax: number;
  readonly #tables = new Map<QueueFile, BlockTable | Promise<BlockTable>>();
  readonly #blocks = new Map<BlockPlace, CachedBlock>();
  #bytes = 0;
  #unusedBytes = 0;

  constructor(files: BlockSource<File>, { cacheBytes = defaultCacheBytes, prefetchBlocks = 4 } = {}) {
    this.#prefetchBlocks = prefetchBlocks;
    this.#files = files;
    this.#bytesMax = cacheBytes;
  }

  get cachedBytes(): number {
    return this.#bytes;
  }

  /**
   * Returns at least one message, and at most the rest of its block. Returns a promise only if the block is not cached. The promise
   * rejects with DATA_CORRUPT if no file has the message intact, and with STORAGE_FAILED after another disk error.
   */
  read(queue: QueueName, from: number, maxUnits: number): BlockUnits | Promise<BlockUnits> {
    const file = this.#files.find(queue, from);
    if (file === undefined) return Promise.reject(notStored(queue, from));
    const table = this.#table(file);
    // A read of one message is usually a lookup, which gains nothing from a prefetch.
    const use = (loaded: BlockTable): Block | Promise<Block> =>
      this.#use(file, placeOf(loaded, from), maxUnits > 1);
    const block = table instanceof Promise ? table.then(use) : use(table);
    if (!(block instanceof Promise)) return new BlockUnits(block, from, maxUnits);
    return block.then(
      (loaded) => new BlockUnits(loaded, from, maxUnits),
      (error: unknown) => {
        // A merge or a repair may have replaced the file during the read.
        if (this.#files.find(queue, from) !== file) return this.read(queue, from, maxUnits);
        throw storageError(
          error,
          `the queue files of ${queue.topic}/${queue.queueId} cannot be read at the moment`,
        );
      },
    );
  }

  #use(file: File, place: BlockPlace, prefetches: boolean): Block | Promise<Block> {
    const cached = this.#blocks.get(place) ?? this.#load(file, place);
    this.#blocks.delete(place);
    this.#blocks.set(place, cached);
    if (!cached.isUsed) this.#unusedBytes -= memoryOf(place);
    cached.isUsed = true;
    if (prefetches && !cached.isFollowed) {
      cached.isFollowed = true;
      // If a prefetch fails, the read that needs the block reports the error.
      this.#prefetch(file, place.end).catch(() => undefined);
    }
    return cached.block;
  }

  /** Unused blocks may fill only half of the cache. Otherwise, the prefetches for many queues would evict each other. */
  async #prefetch(queue: QueueName, from: number): Promise<void> {
    for (let count = 0, offset = from; count < this.#prefetchBlocks; count++) {
      const file = this.#files.find(queue, offset);
      if (file === undefined) return;
      const place = placeOf(await this.#table(file), offset);
      if (this.#unusedBytes + memoryOf(place) > this.#bytesMax / 2) return;
      if (!this.#blocks.has(place)) this.#load(file, place);
      offset = place.end;
    }
  }

  #load(file: File, place: BlockPlace): CachedBlock {
    this.#bytes += memoryOf(place);
    this.#unusedBytes += memoryOf(place);
    for (const oldest of this.#blocks.keys()) {
      if (this.#bytes <= this.#bytesMax) break;
      this.#evict(oldest);
    }
    const block = this.#files.readBlock(file, place).then((data) => new Block(place, data));
    const cached: CachedBlock = { block, isUsed: false, isFollowed: false };
    this.#blocks.set(place, cached);
    block.then(
      (loaded) => (cached.block = loaded),
      () => this.#evict(place),
    );
    return cached;
  }

  #evict(place: BlockPlace): void {
    const cached = this.#blocks.get(place);
    if (cached === undefined) return;
    this.#blocks.delete(place);
    this.#bytes -= memoryOf(place);
    if (!cached.isUsed) this.#unusedBytes -= memoryOf(place);
  }

  #table(file: File): BlockTable | Promise<BlockTable> {
    const table = this.#tables.get(file) ?? this.#loadTable(file);
    this.#tables.delete(file);
    this.#tables.set(file, table);
    return table;
  }

  #loadTable(file: File): Promise<BlockTable> {
    const [oldest] = this.#tables.keys();
    if (oldest !== undefined && this.#tables.size >= tablesMax) this.#tables.delete(oldest);
    const table = this.#files.readTable(file);
    table.then(
      (loaded) => {
        if (this.#tables.has(file)) this.#tables.set(file, loaded);
      },
      () => this.#tables.delete(file),
    );
    return table;
  }
}

function placeOf({ blocks }: BlockTable, offset: number): BlockPlace {
  const place = blocks.find(({ end }) => offset < end);
  assert(place !== undefined, 'the blocks of a queue file end before the offset in its name');
  return place;
}

function memoryOf({ start, end, bytes }: BlockPlace): number {
  return bytes + (end - start) * Uint32Array.BYTES_PER_ELEMENT + blockOverheadBytes;
}

function notStored({ topic, queueId }: QueueName, offset: number): FlotillaError {
  return new FlotillaError(
    'DATA_CORRUPT',
    `the queue file with offset ${offset} of ${topic}/${queueId} is missing on this broker; retry, and run "flotilla cluster health" if the error persists`,
  );
}
