import { join } from 'node:path';
import { unescape } from 'node:querystring';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { isLostSector, isMissingFile, unlessRefused, unlessRefusedSync } from '../../runtime/disk-error.ts';
import { paths, topicFolder, type DataDir } from '../format/paths.ts';
import { FilePool } from '../read/file-pool.ts';
import {
  checkedBlock,
  checkedBlocks,
  damagedFile,
  decodeTable,
  recordsOf,
  tableBytesMax,
  type BlockPlace,
  type BlockTable,
  type EncodedFile,
  type PlacedRecord,
} from './file-format.ts';
import { FileWriter, writesMax } from './file-writer.ts';
import { QueueCatalog } from './queue-catalog.ts';
import {
  queueFilePath,
  queueFolder,
  uncovered,
  type OffsetRange,
  type QueueFile,
  type QueueName,
} from './queue-file.ts';

/** Reads may use this fraction of the process's limit on open files. */
const openFilesShare = 1 / 16;

interface QueueFilesOptions extends DataDir {
  /** Injects a fault for tests. If true, nothing is synced. */
  readonly skipFsync?: boolean;
}

interface TopicFiles {
  readonly queues: Map<number, QueueCatalog>;
  bytes: number;
  /** The number of files that are being written. */
  writes: number;
}

/**
 * The queue files of a data directory or backup, which hold the retained messages below the log's floor. Files may overlap.
 * Folders are listed on first use, so the number of files does not affect startup. Methods pass disk errors on to the caller.
 */
export class QueueFiles implements AsyncDisposable {
  /** Called when a read first finds that a file is damaged or gone. From then on, `missing` reports the file's offsets. */
  onDamaged: (file: QueueFile, error: FlotillaError) => void = () => undefined;
  readonly #home: DataDir;
  readonly #pool: FilePool;
  readonly #writer: FileWriter;
  readonly #topics = new Map<string, TopicFiles>();
  /** The topics whose folders have not been listed yet. Undefined until the root folder has been listed. */
  #unlisted: Set<string> | undefined;
  #totalBytes = 0;
  #removingFolder: Promise<unknown> = Promise.resolve();

  constructor({ disk, dir, skipFsync = false }: QueueFilesOptions) {
    this.#home = { disk, dir };
    this.#pool = new FilePool(disk, openFilesShare);
    this.#writer = new FileWriter(disk, skipFsync);
  }

  /** The size of the files that were written or passed to `sizeOf`. A broker measures all files shortly after it starts. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** How many files a caller should write at once. */
  get writesMax(): number {
    return writesMax(this.#home.disk);
  }

  /** Returns a topic's share of `totalBytes`. */
  bytesOf(topic: string): number {
    return this.#topics.get(topic)?.bytes ?? 0;
  }

  /** Returns a file's size in bytes, or 0 if the file is gone. */
  sizeOf(file: QueueFile): number {
    const catalog = this.#catalog(file);
    const known = catalog?.sizes.get(file.name);
    if (known !== undefined || catalog?.has(file) !== true) return known ?? 0;
    try {
      const bytes = this.#home.disk.size(queueFilePath(this.#home.dir, file));
      this.#setSize(file, bytes);
      return bytes;
    } catch (error) {
      if (!isMissingFile(error)) throw error;
      this.#report(file, damagedFile(file, 'it no longer exists'));
      return 0;
    }
  }

  /** Returns the topics that have a folder. */
  topics(): string[] {
    return [...this.#topics.keys(), ...this.#unlistedTopics()];
  }

  /** Returns the queues that have a folder. The default lists every folder, which blocks if there are thousands. */
  queues(topics: readonly string[] = this.topics()): QueueName[] {
    return topics.flatMap((topic) =>
      [...(this.#topic(topic)?.queues.keys() ?? [])].map((queueId) => ({ topic, queueId })),
    );
  }

  /** Returns a queue's files without known damage, ordered by their end offsets. Later changes do not affect the array. */
  list(topic: string, queueId: number): readonly QueueFile[] {
    return this.#catalog({ topic, queueId })?.intact ?? [];
  }

  damaged(topic: string, queueId: number): readonly QueueFile[] {
    return this.#catalog({ topic, queueId })?.damaged ?? [];
  }

  /** Returns a file that holds the offset, preferably an intact one. */
  find(queue: QueueName, offset: number): QueueFile | undefined {
    return this.#catalog(queue)?.find(offset);
  }

  /** Returns the parts of the offsets [from, to) that no intact file holds. */
  missing(topic: string, queueId: number, from: number, to: number): OffsetRange[] {
    return uncovered(this.list(topic, queueId), { from, to });
  }

  /** Reads unverified bytes, and fewer at the end of the file. @throws FlotillaError INVALID_ARGUMENT if there is no such file */
  async readBytes(file: QueueFile, offset: number, bytes: number): Promise<Buffer> {
    if (!this.#has(file))
      throw new FlotillaError('INVALID_ARGUMENT', `this broker has no queue file ${queueFilePath('', file)}`);
    const length = Math.max(0, Math.min(bytes, this.sizeOf(file) - offset));
    return this.#read(file, { at: offset, bytes: length }, (data) => data);
  }

  /** Reads and verifies a whole file. @throws FlotillaError DATA_CORRUPT */
  readWhole(file: QueueFile): Promise<Buffer> {
    return this.#read(file, { at: 0, bytes: this.sizeOf(file) }, (data) => {
      checkedBlocks(file, data);
      return data;
    });
  }

  /** @throws FlotillaError DATA_CORRUPT */
  readTable(file: QueueFile): Promise<BlockTable> {
    return this.#read(file, { at: 0, bytes: tableBytesMax }, (data) => decodeTable(file, data));
  }

  /** @throws FlotillaError DATA_CORRUPT */
  readBlock(file: QueueFile, place: BlockPlace): Promise<Buffer> {
    return this.#read(file, place, (data) => checkedBlock(file, place, data));
  }

  /** Reads a file's records, one block at a time. @throws FlotillaError DATA_CORRUPT */
  async *records(file: QueueFile): AsyncGenerator<readonly PlacedRecord[]> {
    for (const place of (await this.readTable(file)).blocks)
      yield recordsOf(await this.readBlock(file, place));
  }

  /** Reads a whole file from disk, and updates its damage mark. Returns false if it is damaged and has not been removed. */
  async verify(file: QueueFile): Promise<boolean> {
    // An open handle would hide that the file was deleted or replaced.
    this.#close(file);
    try {
      for (const place of (await this.readTable(file)).blocks) await this.readBlock(file, place);
    } catch (error) {
      if (FlotillaError.is(error, 'DATA_CORRUPT')) return !this.#has(file);
      throw error;
    }
    const catalog = this.#catalog(file);
    if (catalog?.isDamaged(file) === true) catalog.add(file);
    return true;
  }

  /** Verifies a file from another replica, and stores it durably. @throws FlotillaError DATA_CORRUPT */
  async install(file: QueueFile, content: Buffer): Promise<void> {
    checkedBlocks(file, content);
    await this.write({ file, parts: [content] });
    await this.sync();
  }

  /** Adds or replaces a file. The file is durable only after the next `sync`. */
  async write({ file, parts }: EncodedFile): Promise<void> {
    const topic = this.#topic(file.topic) ?? { queues: new Map<number, QueueCatalog>(), bytes: 0, writes: 0 };
    this.#topics.set(file.topic, topic);
    topic.writes += 1;
    try {
      await this.#removingFolder;
      const catalog = topic.queues.get(file.queueId) ?? new QueueCatalog(this.#home, file);
      topic.queues.set(file.queueId, catalog);
      await this.#writer.write(queueFilePath(this.#home.dir, file), parts, (bytes) => {
        this.#close(file);
        catalog.add(file);
        this.#setSize(file, bytes);
      });
    } finally {
      topic.writes -= 1;
    }
  }

  /** Makes all files durable that have been written or listed so far. */
  sync(): Promise<void> {
    return this.#writer.sync();
  }

  remove(file: QueueFile): void {
    if (!this.#has(file)) return;
    try {
      this.#home.disk.remove(queueFilePath(this.#home.dir, file));
    } catch (error) {
      if (!isMissingFile(error)) throw error;
    }
    this.#close(file);
    this.#setSize(file, undefined);
    this.#catalog(file)?.remove(file);
  }

  /** Removes a file that must not reappear after a power failure. */
  removeDurably(file: QueueFile): Promise<void> {
    this.remove(file);
    this.#writer.markUnsynced(queueFolder(this.#home.dir, file));
    return this.sync();
  }

  /** Removes the unfinished files that a crash left in a topic's folder, and the folder itself if it has no queue files. */
  async removeLeftovers(name: string): Promise<void> {
    const { disk, dir } = this.#home;
    const topic = this.#topic(name);
    if (topic === undefined || topic.writes > 0) return;
    for (const [queueId, { leftovers }] of topic.queues)
      for (const leftover of leftovers.splice(0))
        unlessRefusedSync(
          () => disk.remove(join(queueFolder(dir, { topic: name, queueId }), leftover)),
          undefined,
        );
    if ([...topic.queues.values()].some(({ intact, damaged }) => intact.length + damaged.length > 0)) return;
    this.#topics.delete(name);
    const folder = join(paths.queueFiles(dir), topicFolder(name));
    this.#removingFolder = this.#removingFolder.then(() => unlessRefused(disk.removeTree(folder)));
    await this.#removingFolder;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await unlessRefused(this.#pool.close());
  }

  /** Reads twice before it reports damage, because a disk may return wrong bytes once, and a repair may have replaced the file. */
  async #read<T>(
    file: QueueFile,
    { at, bytes }: Pick<BlockPlace, 'at' | 'bytes'>,
    decode: (data: Buffer) => T,
  ): Promise<T> {
    for (let isRetry = false; ; isRetry = true) {
      try {
        return decode(await this.#pool.read(queueFilePath(this.#home.dir, file), at, bytes));
      } catch (error) {
        const damage = damageOf(file, error);
        if (damage === undefined) throw error;
        if (!isRetry) continue;
        this.#report(file, damage);
        throw damage;
      }
    }
  }

  #report(file: QueueFile, damage: FlotillaError): void {
    if (this.#catalog(file)?.markDamaged(file) === true) this.onDamaged(file, damage);
  }

  #close(file: QueueFile): void {
    const path = queueFilePath(this.#home.dir, file);
    this.#pool.drop((open) => open === path);
  }

  #setSize(file: QueueFile, bytes: number | undefined): void {
    const topic = this.#topics.get(file.topic);
    const sizes = topic?.queues.get(file.queueId)?.sizes;
    if (topic === undefined || sizes === undefined) return;
    const added = (bytes ?? 0) - (sizes.get(file.name) ?? 0);
    topic.bytes += added;
    this.#totalBytes += added;
    if (bytes === undefined) sizes.delete(file.name);
    else sizes.set(file.name, bytes);
  }

  #has(file: QueueFile): boolean {
    return this.#catalog(file)?.has(file) === true;
  }

  #catalog({ topic, queueId }: QueueName): QueueCatalog | undefined {
    return this.#topic(topic)?.queues.get(queueId);
  }

  #topic(topic: string): TopicFiles | undefined {
    if (!this.#unlistedTopics().has(topic)) return this.#topics.get(topic);
    const { dir } = this.#home;
    const queues = new Map<number, QueueCatalog>();
    for (const name of this.#names(join(paths.queueFiles(dir), topicFolder(topic)))) {
      if (!/^\d+$/.test(name)) continue;
      const queue = { topic, queueId: Number(name) };
      queues.set(queue.queueId, new QueueCatalog(this.#home, queue));
      // An earlier process may have stopped between renaming a file and syncing its folder.
      this.#writer.markUnsynced(queueFolder(dir, queue));
    }
    this.#unlistedTopics().delete(topic);
    return this.#topics.set(topic, { queues, bytes: 0, writes: 0 }).get(topic);
  }

  #unlistedTopics(): Set<string> {
    this.#unlisted ??= new Set(
      this.#names(paths.queueFiles(this.#home.dir))
        .filter((name) => topicFolder(unescape(name)) === name)
        .map((name) => unescape(name)),
    );
    return this.#unlisted;
  }

  #names(folder: string): string[] {
    return this.#home.disk.exists(folder) ? this.#home.disk.list(folder) : [];
  }
}

/** Returns undefined for an error that does not indicate damage, such as EMFILE. */
function damageOf(file: QueueFile, error: unknown): FlotillaError | undefined {
  if (isMissingFile(error)) return damagedFile(file, 'it no longer exists');
  if (isLostSector(error)) return damagedFile(file, 'the disk cannot read it');
  return error instanceof FlotillaError ? error : undefined;
}
