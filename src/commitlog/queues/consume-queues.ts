import { join } from 'node:path';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { storageError } from '../../runtime/disk-error.ts';
import type { Disk } from '../../runtime/disk.ts';
import type { Random } from '../../runtime/random.ts';
import { ConsumeQueue } from './consume-queue.ts';
import { IndexFlusher } from './index-flusher.ts';
import { defaultJournalLimits, IndexJournal, type JournalLimits } from './index-journal.ts';
import { TopicFolders } from './topic-folders.ts';
import { UnitFolder, type IndexHome } from './unit-folder.ts';
import { UnitPrefetch } from './unit-prefetch.ts';
import { Units } from './units.ts';
import type { BlockUnits } from '../queue-files/block-units.ts';
import type { OffsetRange, QueueName } from '../queue-files/queue-file.ts';
import { FilePool } from '../read/file-pool.ts';
import { consumeQueueUnit, recordKind, recordPrefix } from '../format/layout.ts';
import { messageView } from '../../model/message/message-record.ts';
import { readUnits, writeUnits, type UnitWrite } from './unit-file.ts';
import { firstDifference, type UnitDamage, type UnitRun } from './unit-run.ts';
import { dataFormats } from '../../model/data-formats.ts';

/** ConsumeQueue reads may use this fraction of the process's limit on open files. */
const openFilesShare = 1 / 8;

type AnyUnits = Units | BlockUnits;

interface StoredUnits {
  readonly path: string;
  readonly position: number;
  /** The first unit's queue offset. */
  readonly from: number;
  readonly units: Buffer;
}

interface ConsumeQueuesOptions {
  /** The broker's data directory. The queues are stored in its `consumequeue` folder. */
  readonly dir: string;
  readonly disk: Disk;
  readonly random: Random;
  /** Returns the broker group's data format. The queues write only what every release with this format can read. */
  readonly format: () => number;
  /** @default 300000 */
  readonly unitsPerFile?: number;
  /** The CommitLog position below which retention has deleted everything. @default 0 */
  readonly floor?: number;
  readonly journalLimits?: JournalLimits | undefined;
  /** Injects a fault for tests. If true, flushes never sync the queue files. */
  readonly skipFsync?: boolean;
}

/** All ConsumeQueues of a broker. They can be rebuilt from the log, so no response to a client has to wait for them to be flushed. */
export class ConsumeQueues implements AsyncDisposable {
  /** Called when a queue is marked as damaged. Unless a repair clears the mark, the broker rebuilds the queue at its next start. */
  onDistrust: (topic: string, queueId: number) => void = () => undefined;
  /** Called together with `onDistrust`. The listener must repair the queue's files and then call `markRepaired`. */
  onRepairNeeded: (queue: QueueName) => void = () => undefined;
  /** Replaces the result of a read if it is empty or points below the floor. A broker serves such reads from its queue files. */
  readBelowFloor: (queue: QueueName, indexed: Units, maxUnits: number) => AnyUnits | Promise<AnyUnits> = (
    _queue,
    indexed,
  ) => indexed;
  /** Returns the end of the offsets from `from` on that `readBelowFloor` must fetch from the archive. */
  evictedTo = (_topic: string, _queueId: number, from: number): number => from;
  readonly #format: () => number;
  readonly #home: IndexHome;
  #floor: number;
  /** The queues of each topic, indexed by queue id and created on first use. */
  readonly #topics = new Map<string, ConsumeQueue[]>();
  readonly #files: FilePool;
  readonly #prefetch = new UnitPrefetch();
  readonly #folders: TopicFolders;
  readonly #journal: IndexJournal;
  readonly #flusher: IndexFlusher;
  /** How many more of the journal's queues `lacks` verifies at once. */
  #verificationsLeft: number;

  private constructor(options: ConsumeQueuesOptions) {
    const {
      disk,
      unitsPerFile = consumeQueueUnit.unitsPerFile,
      journalLimits: limits = defaultJournalLimits,
    } = options;
    const root = join(options.dir, 'consumequeue');
    const sync = options.skipFsync !== true;
    this.#format = options.format;
    this.#home = { disk, root, unitsPerFile };
    this.#floor = options.floor ?? 0;
    this.#files = new FilePool(disk, openFilesShare);
    this.#folders = new TopicFolders(disk, options.random, root);
    this.#journal = new IndexJournal(disk, root, limits, sync);
    this.#verificationsLeft = limits.verifiedAtStart;
    this.#flusher = new IndexFlusher({
      disk,
      sync,
      limits,
      journal: this.#journal,
      folders: this.#folders,
      topics: this.#topics,
      isJournaled: () => this.#isJournaled,
      writesChecksums: () => this.#writesChecksums,
      verify: (queue) => void this.#verify(queue),
    });
  }

  static async open(options: ConsumeQueuesOptions): Promise<ConsumeQueues> {
    const queues = new ConsumeQueues(options);
    await queues.#folders.load();
    for (const record of queues.#journal.load()) {
      if (record.kind === 'drop') queues.#topics.delete(record.topic);
      else (queues.#known(record) ?? queues.#add(record.topic, record.queueId)).restore(record);
    }
    return queues;
  }

  get journal(): Pick<IndexJournal, 'path' | 'verify'> {
    return this.#journal;
  }

  /** Whether flushes add checksums to the tag hashes. Older releases would take a checksum for a part of the hash. */
  get #writesChecksums(): boolean {
    return this.#format() >= dataFormats.queueChecksums;
  }

  /** Whether new units get the checksums of their records. Older releases would take those for a part of the hash too. */
  get #writesRecordChecksums(): boolean {
    return this.#format() >= dataFormats.recordChecksums;
  }

  /** Whether flushes use the journal. Older releases expect all units in the queues' own files. */
  get #isJournaled(): boolean {
    return !this.#journal.isEmpty || this.#format() >= dataFormats.indexJournal;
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
    else queue.append(recordOffset, data, at, this.#writesRecordChecksums);
    this.#flusher.markChanged(queue);
  }

  /**
   * Returns up to `maxUnits` units (index entries) starting at queue offset `from`. The result is empty only if retention has
   * deleted the message at `from`, or if `from` is beyond the end of the queue.
   *
   * If the units are neither in memory nor prefetched, returns a promise and reads them from one file, so the result may be shorter. The promise
   * rejects with DATA_CORRUPT if the units are missing from the file.
   */
  read(topic: string, queueId: number, from: number, maxUnits: number): AnyUnits | Promise<AnyUnits> {
    const queue = this.#kept(topic, queueId);
    const units = queue.readMemory(from, maxUnits) ?? this.#prefetched(queue, from, maxUnits);
    if (units !== undefined) return this.#orBelowFloor(topic, queueId, units, maxUnits);
    return this.#readFile(queue, from, maxUnits).then((read) =>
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
   * Whether a queue must be rebuilt, because its units for the queue offsets [from, to) are missing or marked as damaged. The
   * caller must check this before the first append to the queue. With many queues, the result relies on the journal, and the files
   * are verified on first use.
   */
  lacks(topic: string, queueId: number, from: number, to: number): boolean {
    const isInJournal = !this.#journal.isEmpty && this.#known({ topic, queueId }) !== undefined;
    const queue = this.#queue(topic, queueId);
    if (!queue.covers(from, to)) return true;
    if (queue.isVerified) return false;
    const isDeferred = isInJournal && this.#folders.topics.has(topic) && this.#verificationsLeft-- <= 0;
    return !isDeferred && !queue.hasFiles(to);
  }

  /** Verifies the files that `lacks` has left for later. Yields after each queue, with its name if it needs a repair. */
  *verifyFiles(): Generator<QueueName | undefined> {
    for (const queue of this.#all()) yield this.#verify(queue) && !queue.isDistrusted ? undefined : queue;
  }

  #verify(queue: ConsumeQueue): boolean {
    const hasFiles = queue.hasFiles();
    if (!hasFiles) this.#distrust(queue);
    return hasFiles;
  }

  /** Marks a queue as damaged because it contains a wrong index entry. */
  distrust(topic: string, queueId: number): void {
    this.#distrust(this.#queue(topic, queueId));
  }

  #distrust(queue: ConsumeQueue): void {
    this.#prefetch.clear();
    if (queue.isDistrusted || queue.maxOffset === 0) return;
    if (this.#isJournaled) this.#flusher.markChanged(queue);
    else queue.folder.markDistrusted();
    queue.isDistrusted = true;
    this.onDistrust(queue.topic, queue.queueId);
    this.onRepairNeeded(queue);
  }

  markRepaired(name: QueueName): void {
    const queue = this.#known(name);
    if (queue === undefined) return;
    queue.markRepaired();
    if (this.#isJournaled) this.#flusher.markChanged(queue);
  }

  /** Returns the offsets whose units must be in a queue's files. */
  inFiles({ topic, queueId }: QueueName): OffsetRange {
    return this.#queue(topic, queueId).inFiles;
  }

  /** Reads units from a queue's files, one file at a time. Missing units are returned as zeros. */
  async *readFiles(queue: QueueName, { from, to }: OffsetRange): AsyncGenerator<StoredUnits> {
    const folder = new UnitFolder(this.#home, queue);
    for (let offset = from; offset < to;) {
      const { path, position, bytes } = folder.part(offset, to);
      yield { path, position, from: offset, units: await readUnits(this.#home.disk, path, position, bytes) };
      offset += bytes / consumeQueueUnit.bytes;
    }
  }

  /** Compares the files with a range of a run's units. */
  async *compare(run: UnitRun, range: OffsetRange): AsyncGenerator<UnitDamage> {
    for await (const { path, position, from, units } of this.readFiles(run, range)) {
      const encodings = run.encode({ from, to: from + units.length / consumeQueueUnit.bytes });
      const stored = firstDifference(units, encodings, from);
      const [plain, withTagChecksums, withRecordChecksums] = encodings;
      const older = this.#writesChecksums ? withTagChecksums : plain;
      const bytes = this.#writesRecordChecksums ? withRecordChecksums : older;
      if (stored !== undefined)
        yield { path, stored, repair: () => this.#rewrite(run, { path, position, bytes }) };
    }
  }

  async #rewrite(queue: QueueName, write: Pick<UnitWrite, 'path' | 'position' | 'bytes'>): Promise<void> {
    const { disk } = this.#home;
    const folders = new Set<string>();
    this.#verify(this.#queue(queue.topic, queue.queueId));
    await writeUnits(disk, { ...write, sync: true, folders }, false);
    this.#files.drop((known) => known === write.path);
    this.#prefetch.clear();
    for (const folder of folders) await disk.syncDirectoryAsync(folder);
  }

  minOffset(topic: string, queueId: number): number {
    return this.#kept(topic, queueId).minOffset;
  }

  /** Hides the index entries of all messages stored below a CommitLog position. Their files remain until `dropFiles` deletes them. */
  advanceFloor(position: number): void {
    this.#floor = Math.max(this.#floor, position);
  }

  /** Discards the units below the floor, and the files that hold no others. Yields after each queue, so that the caller can pause. */
  *dropFiles(): Generator<void> {
    for (const queue of this.#all()) {
      const obsolete = this.#kept(queue.topic, queue.queueId).trim(this.#isJournaled);
      if (obsolete !== undefined && this.#isJournaled) this.#flusher.markChanged(queue);
      for (const path of obsolete ?? []) {
        this.#files.drop((known) => known === path);
        this.#home.disk.remove(path);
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
      queues.forEach((queue) => queue.drop());
      this.#flusher.markDropped(topic, queues);
      this.#topics.delete(topic);
    }
    this.#files.drop(() => true);
    this.#prefetch.clear();
    this.#folders.drop(isGone);
  }

  /** Makes all index entries durable that were appended to any queue so far. */
  flush(): Promise<void> {
    return this.#flusher.flush(false);
  }

  /** Replaces a damaged journal from memory. */
  rewriteJournal(): Promise<void> {
    return this.#flusher.flush(true);
  }

  /** Makes the running flush and all later flushes reject with CLOSED. */
  abandon(): void {
    this.#flusher.abandon();
  }

  async close(): Promise<void> {
    try {
      await this.flush();
    } catch (error) {
      if (!FlotillaError.is(error, 'CLOSED')) throw error;
    } finally {
      await this.#folders.removed;
      await this.#files.close();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Skips the queues that are dropped while the caller pauses. */
  *#all(): Generator<ConsumeQueue> {
    for (const queues of this.#topics.values())
      for (const queue of Object.values(queues)) if (!queue.isDropped) yield queue;
  }

  #known({ topic, queueId }: QueueName): ConsumeQueue | undefined {
    return this.#topics.get(topic)?.[queueId];
  }

  #queue(topic: string, queueId: number): ConsumeQueue {
    return this.#topics.get(topic)?.[queueId] ?? this.#add(topic, queueId, this.#folders.topics.has(topic));
  }

  #add(topic: string, queueId: number, mayHaveFiles = false): ConsumeQueue {
    const queue = new ConsumeQueue(this.#home, topic, queueId);
    if (mayHaveFiles) queue.loadFiles();
    const queues = this.#topics.get(topic) ?? [];
    this.#topics.set(topic, queues);
    return (queues[queueId] = queue);
  }

  /**
   * Returns a queue, after first dropping any of its index entries that lie below the log's floor. The floor is applied lazily,
   * on access, so that neither startup nor a floor change has to read the files of all queues.
   */
  #kept(topic: string, queueId: number): ConsumeQueue {
    const queue = this.#queue(topic, queueId);
    if (!queue.advanceFloor(this.#floor, !this.#journal.isEmpty)) this.#distrust(queue);
    return queue;
  }

  #prefetched(queue: ConsumeQueue, from: number, count: number): Units | undefined {
    const bytes = this.#prefetch.take(queue, from, count);
    return bytes && new Units(from, bytes, (offset) => this.#lostUnit(queue, offset));
  }

  async #readFile(queue: ConsumeQueue, from: number, count: number): Promise<Units> {
    const { topic, queueId } = queue;
    const bytes = await this.#prefetch
      .read(queue, { from, count }, (maxUnits) => this.#readVerified(queue, from, maxUnits))
      .catch((error: unknown) => {
        // The file is gone because retention has deleted the unit, or because the topic was deleted.
        if (from < queue.minOffset) return Buffer.alloc(0);
        throw storageError(error, `the ConsumeQueue ${topic}/${queueId} cannot be read at the moment`);
      });
    const units = new Units(
      from,
      bytes.subarray(0, bytes.length - (bytes.length % consumeQueueUnit.bytes)),
      (offset) => this.#lostUnit(queue, offset),
    );
    if (units.count > 0 || from < queue.minOffset) return units;
    // Fail instead of returning no units, which the caller would interpret as a message deleted by retention.
    throw this.#lostUnit(queue, from);
  }

  #lostUnit(queue: ConsumeQueue, offset: number): Error {
    this.#distrust(queue);
    const { topic, queueId } = queue;
    return new FlotillaError('DATA_CORRUPT', `the ConsumeQueue ${topic}/${queueId} has lost unit ${offset}`);
  }

  /** Reads nothing from incomplete files, because later writes may have filled their gaps with zeros. */
  async #readVerified(queue: ConsumeQueue, from: number, maxUnits: number): Promise<Buffer> {
    const { path, position, bytes } = queue.filePart(from, maxUnits);
    return this.#verify(queue) ? this.#files.read(path, position, bytes) : Buffer.alloc(0);
  }
}
