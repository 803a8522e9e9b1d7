import { join } from 'node:path';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { inParallel } from '../../lifecycle/in-parallel.ts';
import { isMissingFile, storageError, unlessRefused } from '../../runtime/disk-error.ts';
import type { Disk } from '../../runtime/disk.ts';
import type { Random } from '../../runtime/random.ts';
import { ConsumeQueue } from './consume-queue.ts';
import { addTagChecksums, Units } from './units.ts';
import type { BlockUnits } from '../queue-files/block-units.ts';
import type { QueueName } from '../queue-files/queue-file.ts';
import { FilePool } from '../read/file-pool.ts';
import { consumeQueueUnit, recordKind, recordPrefix } from '../format/layout.ts';
import { topicFolder } from '../format/paths.ts';
import { messageView } from '../../model/message/message-record.ts';
import { positionName } from '../format/bytes.ts';
import { readUnits, writeUnits } from './unit-file.ts';
import { firstDifference, type UnitDamage, type UnitRun } from './unit-run.ts';

/** ConsumeQueue reads may use this fraction of the process's limit on open files. `syncFilesShare` is the fraction for syncs. */
const openFilesShare = 1 / 8;
const syncFilesShare = 1 / 16;
const syncsMax = 8;
/** The memory limit for caching units (index entries) that are already on disk. */
const retainedBytesMax = 16 * 1024 * 1024;

type AnyUnits = Units | BlockUnits;

interface ConsumeQueuesOptions {
  /** The broker's data directory. The queues are stored in its `consumequeue` folder. */
  readonly dir: string;
  readonly disk: Disk;
  readonly random: Random;
  /** @default 300000 */
  readonly unitsPerFile?: number;
  /** The CommitLog position below which retention has deleted everything. @default 0 */
  readonly floor?: number;
  /** Injects a fault for tests. If true, flushes never sync the queue files. */
  readonly skipFsync?: boolean;
}

/** All ConsumeQueues of a broker. They can be rebuilt from the log, so no response to a client has to wait for them to be flushed. */
export class ConsumeQueues implements AsyncDisposable {
  /** Called when a queue is first marked as damaged. The broker rebuilds that queue at its next start. */
  onDistrust: (topic: string, queueId: number) => void = () => undefined;
  /** Replaces the result of a read if it is empty or points below the floor. A broker serves such reads from its queue files. */
  readBelowFloor: (queue: QueueName, indexed: Units, maxUnits: number) => AnyUnits | Promise<AnyUnits> = (
    _queue,
    indexed,
  ) => indexed;
  /** Returns the end of the offsets from `from` on that `readBelowFloor` must fetch from the archive. */
  evictedTo = (_topic: string, _queueId: number, from: number): number => from;
  /** Whether flushes add checksums to the tag hashes. Older releases would take a checksum for a part of the hash. */
  writesChecksums: () => boolean = () => true;
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #root: string;
  readonly #unitsPerFile: number;
  readonly #sync: boolean;
  #floor: number;
  /** The queues of each topic, indexed by queue id and created on first use. */
  readonly #topics = new Map<string, ConsumeQueue[]>();
  readonly #dirty = new Set<ConsumeQueue>();
  readonly #files: FilePool;
  #flushing: Promise<void> = Promise.resolve();
  #isAbandoned = false;
  #removing: Promise<unknown> = Promise.resolve();

  private constructor(options: ConsumeQueuesOptions) {
    this.#disk = options.disk;
    this.#random = options.random;
    this.#files = new FilePool(options.disk, openFilesShare);
    this.#root = join(options.dir, 'consumequeue');
    this.#unitsPerFile = options.unitsPerFile ?? consumeQueueUnit.unitsPerFile;
    this.#floor = options.floor ?? 0;
    this.#sync = !(options.skipFsync ?? false);
  }

  static async open(options: ConsumeQueuesOptions): Promise<ConsumeQueues> {
    const queues = new ConsumeQueues(options);
    options.disk.makeDirectory(queues.#root);
    for (const name of options.disk.list(queues.#root))
      if (name.startsWith('.')) await options.disk.removeTree(join(queues.#root, name));
    return queues;
  }

  /**
   * Adds an index entry for the record that starts at byte `at` of `data`. The record itself names its queue id and queue offset.
   * The caller must not leave a gap in a queue's offsets (I25).
   *
   * When the log is replayed, the new index entry replaces the existing entry with the same offset. The first append to a queue
   * after startup also discards that queue's entries with higher offsets.
   */
  append(topic: string, recordOffset: number, data: Buffer, at: number): void {
    const queue = this.#queue(topic, messageView.queueId(data, at));
    if (data[at + recordPrefix.kind] === recordKind.pack)
      queue.appendPack(recordOffset, data.subarray(at, at + messageView.bytes(data, at)));
    else queue.append(recordOffset, data, at);
    this.#dirty.add(queue);
  }

  /**
   * Returns up to `maxUnits` units (index entries) starting at queue offset `from`. The result is empty only if retention has
   * deleted the message at `from`, or if `from` is beyond the end of the queue.
   *
   * If the units are not in memory, returns a promise and reads them from one file, so the result may be shorter. The promise
   * rejects with DATA_CORRUPT if the units are missing from the file.
   */
  read(topic: string, queueId: number, from: number, maxUnits: number): AnyUnits | Promise<AnyUnits> {
    const units = this.#kept(topic, queueId).readMemory(from, maxUnits);
    if (units !== undefined) return this.#orBelowFloor(topic, queueId, units, maxUnits);
    return this.#readFile(topic, queueId, from, maxUnits).then((read) =>
      this.#orBelowFloor(topic, queueId, read, maxUnits),
    );
  }

  #orBelowFloor(
    topic: string,
    queueId: number,
    units: Units,
    maxUnits: number,
  ): AnyUnits | Promise<AnyUnits> {
    return units.startsAtOrAbove(this.#floor)
      ? units
      : this.readBelowFloor({ topic, queueId }, units, maxUnits);
  }

  skipTo(topic: string, queueId: number, offset: number): void {
    this.#queue(topic, queueId).skipTo(offset);
  }

  maxOffset(topic: string, queueId: number): number {
    return this.#queue(topic, queueId).maxOffset;
  }

  /**
   * Whether a queue must be rebuilt, because its files for the queue offsets [from, to) are missing, too short or marked as
   * damaged. The caller must check this before the first append to the queue.
   */
  lacks(topic: string, queueId: number, from: number, to: number): boolean {
    return this.#queue(topic, queueId).lacks(from, to);
  }

  /** Marks a queue as damaged because it contains a wrong index entry. The broker rebuilds the queue at its next start. */
  distrust(topic: string, queueId: number): void {
    if (this.#queue(topic, queueId).distrust()) this.onDistrust(topic, queueId);
  }

  /** Compares the files with a run's units from the offset `first` on. The units must have been flushed. */
  async *compare(run: UnitRun, first: number): AsyncGenerator<UnitDamage> {
    const { bytes: unitBytes } = consumeQueueUnit;
    const dir = join(this.#root, topicFolder(run.topic), String(run.queueId));
    const units = run.encode();
    for (let from = first, to = first; from < run.to; from = to) {
      const fileStart = from - (from % this.#unitsPerFile);
      to = Math.min(run.to, fileStart + this.#unitsPerFile);
      const plain = units.subarray((from - run.from) * unitBytes, (to - run.from) * unitBytes);
      const checked = Buffer.from(plain);
      addTagChecksums(checked, from);
      const [path, position] = [
        join(dir, positionName(fileStart * unitBytes)),
        (from - fileStart) * unitBytes,
      ];
      const found = await readUnits(this.#disk, path, position, plain.length);
      const stored = firstDifference(found, [checked, plain], from);
      const bytes = this.writesChecksums() ? checked : plain;
      if (stored !== undefined) yield { path, stored, repair: () => this.#rewrite(path, position, bytes) };
    }
  }

  async #rewrite(path: string, position: number, bytes: Buffer): Promise<void> {
    const folders = new Set<string>();
    await writeUnits(this.#disk, { path, position, bytes, sync: true, folders }, false);
    this.#files.drop((known) => known === path);
    for (const folder of folders) await this.#disk.syncDirectoryAsync(folder);
  }

  minOffset(topic: string, queueId: number): number {
    return this.#kept(topic, queueId).minOffset;
  }

  /** Hides the index entries of all messages stored below a CommitLog position. Their files remain until `dropFiles` deletes them. */
  advanceFloor(position: number): void {
    this.#floor = Math.max(this.#floor, position);
  }

  /** Deletes the queue files that index only messages below the floor. Yields after each topic, so that the caller can pause. */
  *dropFiles(): Generator<void> {
    for (const [topic, dir] of this.#folders()) {
      // The topic may have been dropped since the last step.
      if (!this.#disk.exists(dir)) continue;
      for (const queueId of this.#disk.list(dir))
        for (const path of this.#kept(topic, Number(queueId)).filesBelowFloor()) {
          this.#files.drop((known) => known === path);
          this.#disk.remove(path);
        }
      yield;
    }
  }

  /**
   * Deletes all queues of each topic for which `isGone` returns true. If the topic is recreated later, its queues are empty, and
   * the first append to each queue determines that queue's start offset.
   */
  drop(isGone: (topic: string) => boolean): void {
    for (const [topic, queues] of this.#topics) {
      if (!isGone(topic)) continue;
      // The array has holes for unused queue ids, which forEach skips.
      queues.forEach((queue) => {
        this.#dirty.delete(queue);
        queue.drop();
      });
      this.#topics.delete(topic);
    }
    this.#files.drop(() => true);
    const removed = this.#folders()
      .filter(([topic]) => isGone(topic))
      .map(([, dir]) => this.#putAside(dir));
    if (removed.length === 0) return;
    // Sync the renames, so that a power loss cannot restore a deleted folder over a new folder with the same name.
    this.#disk.syncDirectory(this.#root);
    for (const dir of removed)
      // If a disk error prevents the removal, the next start removes the folder.
      this.#removing = this.#removing.then(() => unlessRefused(this.#disk.removeTree(dir)));
  }

  #putAside(dir: string): string {
    const aside = join(this.#root, `.dropped-${this.#random.uuid()}`);
    this.#disk.rename(dir, aside);
    return aside;
  }

  /** Lists each topic that has ConsumeQueue files on disk, together with the path of the topic's folder. */
  #folders(): (readonly [topic: string, dir: string])[] {
    const names = this.#disk.list(this.#root).filter((name) => !name.startsWith('.'));
    return names.map((name) => [decodeURIComponent(name), join(this.#root, name)]);
  }

  /** Writes and syncs all index entries that were appended to any queue so far. */
  flush(): Promise<void> {
    this.#flushing = this.#flushing.then(() => this.#flushDirty());
    return this.#flushing;
  }

  /** Makes the running flush and all later flushes reject with CLOSED. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  async close(): Promise<void> {
    try {
      await this.flush();
    } catch (error) {
      if (!FlotillaError.is(error, 'CLOSED')) throw error;
    } finally {
      await this.#removing;
      await this.#files.close();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #flushDirty(): Promise<void> {
    const folders = new Set<string>();
    let retained = 0;
    await this.#inParallel(this.#dirty, async (queue) => {
      // Skip a queue whose topic was dropped meanwhile, because flushing would recreate it.
      if (!this.#dirty.delete(queue)) return;
      await queue.flush(this.#sync, folders, this.writesChecksums());
      retained += queue.memoryBytes;
      if (retained > retainedBytesMax) queue.release();
    });
    if (!this.#sync) return;
    await this.#inParallel(folders, (folder) =>
      this.#disk.syncDirectoryAsync(folder).catch((error: unknown) => {
        // The folder no longer exists if its topic was deleted during the flush.
        if (!isMissingFile(error)) throw error;
      }),
    );
  }

  /**
   * Runs `work` on the items in parallel, because the file system batches concurrent syncs. If an item fails, waits for all
   * workers to stop before it rejects.
   */
  async #inParallel<T>(items: Iterable<T>, work: (item: T) => Promise<void>): Promise<void> {
    const limit = Math.max(1, Math.min(syncsMax, Math.floor(this.#disk.openFilesMax * syncFilesShare)));
    await inParallel([...items], limit, (item) => {
      if (this.#isAbandoned)
        throw new FlotillaError('CLOSED', 'the flush of the ConsumeQueues was abandoned');
      return work(item);
    });
  }

  #queue(topic: string, queueId: number): ConsumeQueue {
    let queues = this.#topics.get(topic);
    if (queues === undefined) this.#topics.set(topic, (queues = []));
    const known = queues[queueId];
    if (known !== undefined) return known;
    const dir = join(this.#root, topicFolder(topic), String(queueId));
    const queue = new ConsumeQueue(this.#disk, dir, this.#unitsPerFile);
    queues[queueId] = queue;
    return queue;
  }

  /**
   * Returns a queue, after first dropping any of its index entries that lie below the log's floor. The floor is applied lazily,
   * on access, so that neither startup nor a floor change has to read the files of all queues.
   */
  #kept(topic: string, queueId: number): ConsumeQueue {
    const queue = this.#queue(topic, queueId);
    if (!queue.advanceFloor(this.#floor)) this.distrust(topic, queueId);
    return queue;
  }

  async #readFile(topic: string, queueId: number, from: number, maxUnits: number): Promise<Units> {
    const queue = this.#queue(topic, queueId);
    const part = queue.filePart(from, maxUnits);
    const bytes = await this.#files.read(part.path, part.position, part.bytes).catch((error: unknown) => {
      // The file is gone because retention has deleted the unit, or because the topic was deleted.
      if (from < queue.minOffset) return Buffer.alloc(0);
      throw storageError(error, `the ConsumeQueue ${topic}/${queueId} cannot be read at the moment`);
    });
    const damaged = (offset: number): Error => {
      this.distrust(topic, queueId);
      return new FlotillaError(
        'DATA_CORRUPT',
        `the ConsumeQueue ${topic}/${queueId} has lost unit ${offset}`,
      );
    };
    const units = new Units(
      from,
      bytes.subarray(0, bytes.length - (bytes.length % consumeQueueUnit.bytes)),
      damaged,
    );
    if (units.count > 0 || from < queue.minOffset) return units;
    // Fail instead of returning no units, which the caller would interpret as a message deleted by retention.
    throw damaged(from);
  }
}
