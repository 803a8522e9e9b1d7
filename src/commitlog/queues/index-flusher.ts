import { FlotillaError } from '../../errors/flotilla-error.ts';
import { inParallel } from '../../lifecycle/in-parallel.ts';
import { isMissingFile } from '../../runtime/disk-error.ts';
import type { Disk } from '../../runtime/disk.ts';
import type { ConsumeQueue } from './consume-queue.ts';
import type { IndexJournal, JournalLimits, JournalRecord } from './index-journal.ts';
import type { TopicFolders } from './topic-folders.ts';

/** Syncs may use this fraction of the process's limit on open files. */
const syncFilesShare = 1 / 16;
const syncsMax = 8;
/** The memory limit for caching units that are already in files. */
const cachedBytesMax = 16 * 1024 * 1024;

interface FlusherDeps {
  readonly disk: Disk;
  readonly sync: boolean;
  readonly limits: JournalLimits;
  readonly journal: IndexJournal;
  readonly folders: TopicFolders;
  /** The queues of each topic. The arrays have holes for unused queue ids. */
  readonly topics: ReadonlyMap<string, readonly ConsumeQueue[]>;
  isJournaled(): boolean;
  writesChecksums(): boolean;
  /** Must precede a write to a queue's files, which would hide that a file was missing or too short. */
  verify(queue: ConsumeQueue): void;
}

/** The nonzero sizes of queues, oldest first, and their sum. */
class Sizes {
  readonly byQueue = new Map<ConsumeQueue, number>();
  total = 0;

  set(queue: ConsumeQueue, bytes: number): void {
    this.total += bytes - (this.byQueue.get(queue) ?? 0);
    if (bytes === 0) this.byQueue.delete(queue);
    else this.byQueue.set(queue, bytes);
  }
}

/**
 * Makes the changes to the ConsumeQueues durable, and bounds their memory (S95). It first writes the files of the queues that have
 * enough new units, and then the journal. Without a journal, it writes the file of every changed queue.
 */
export class IndexFlusher {
  readonly #deps: FlusherDeps;
  #changed = new Set<ConsumeQueue>();
  #droppedTopics = new Set<string>();
  readonly #journaled = new Sizes();
  readonly #cached = new Sizes();
  #flushing: Promise<void> = Promise.resolve();
  #isAbandoned = false;

  constructor(deps: FlusherDeps) {
    this.#deps = deps;
  }

  markChanged(queue: ConsumeQueue): void {
    this.#changed.add(queue);
  }

  markDropped(topic: string, queues: readonly ConsumeQueue[]): void {
    this.#droppedTopics.add(topic);
    queues.forEach((queue) => {
      this.#journaled.set(queue, 0);
      this.#cached.set(queue, 0);
    });
  }

  /** @param rewritesJournal whether to replace the journal, even if nothing has changed */
  flush(rewritesJournal: boolean): Promise<void> {
    this.#flushing = this.#flushing.then(() => this.#flush(rewritesJournal));
    return this.#flushing;
  }

  abandon(): void {
    this.#isAbandoned = true;
  }

  async #flush(rewritesJournal: boolean): Promise<void> {
    const { journal, folders, topics } = this.#deps;
    const [changed, dropped] = [this.#changed, this.#droppedTopics];
    [this.#changed, this.#droppedTopics] = [new Set(), new Set()];
    const isJournaled = this.#deps.isJournaled();
    const due = isJournaled ? this.#dueForFiles(changed) : changed;
    await folders.finishDrops();
    await this.#writeFiles(due);
    if (!isJournaled) return;
    for (const queue of due) changed.add(queue);
    const isUpgrade = journal.isEmpty && topics.size > 0;
    if (changed.size + dropped.size === 0 && !isUpgrade && !rewritesJournal) return;
    if (rewritesJournal || journal.needsCompaction()) await journal.compact(this.#allRecords());
    else await journal.append(this.#newRecords(changed, dropped));
  }

  #dueForFiles(changed: ReadonlySet<ConsumeQueue>): Set<ConsumeQueue> {
    const { queueBytes, totalBytes } = this.#deps.limits;
    const { byQueue, total } = this.#journaled;
    const due = new Set<ConsumeQueue>();
    for (const queue of changed) if (queue.unflushedBytes >= queueBytes) due.add(queue);
    let excess = total - totalBytes;
    for (const [queue, bytes] of byQueue) {
      if (excess <= 0) break;
      // A write costs the same for any size, so it is not spent on a queue with fewer units than the limit allows for each.
      if (bytes * byQueue.size < totalBytes) continue;
      due.add(queue);
      excess -= bytes;
    }
    return due;
  }

  async #writeFiles(queues: Iterable<ConsumeQueue>): Promise<void> {
    const { disk, sync } = this.#deps;
    const unsynced = new Set<string>();
    await this.#inParallel(queues, async (queue) => {
      if (queue.unflushedBytes === 0) return;
      this.#deps.verify(queue);
      this.#deps.folders.topics.add(queue.topic);
      await queue.flush(sync, unsynced, this.#deps.writesChecksums());
      this.#cache(queue);
    });
    if (!sync) return;
    await this.#inParallel(unsynced, (folder) =>
      disk.syncDirectoryAsync(folder).catch((error: unknown) => {
        // The folder no longer exists if its topic was deleted during the flush.
        if (!isMissingFile(error)) throw error;
      }),
    );
  }

  /** Keeps the units of the most recently written queues in memory. */
  #cache(queue: ConsumeQueue): void {
    this.#cached.set(queue, 0);
    this.#cached.set(queue, queue.memoryBytes);
    for (const oldest of this.#cached.byQueue.keys()) {
      if (this.#cached.total <= cachedBytesMax) break;
      oldest.release();
      this.#cached.set(oldest, 0);
    }
  }

  /** A topic that was dropped during this flush is omitted, because its drop record must precede its new queues' records. */
  *#allRecords(): Generator<JournalRecord> {
    for (const [topic, queues] of this.#deps.topics)
      for (const queue of Object.values(queues))
        if (queue.maxOffset > 0 && !this.#droppedTopics.has(topic)) yield this.#record(queue, true);
  }

  *#newRecords(changed: Iterable<ConsumeQueue>, dropped: Iterable<string>): Generator<JournalRecord> {
    for (const topic of dropped) yield { kind: 'drop', topic };
    for (const queue of changed) if (!queue.isDropped) yield this.#record(queue, false);
  }

  /** Units beyond `queueBytes` were appended after this flush began, so they can wait for the next one. */
  #record(queue: ConsumeQueue, isWhole: boolean): JournalRecord {
    this.#checkAbandoned();
    const { queueBytes } = this.#deps.limits;
    this.#journaled.set(queue, Math.min(queue.unflushedBytes, queueBytes));
    return queue.takeRecord(isWhole, queueBytes);
  }

  /** Runs `work` on the items in parallel, because the file system batches concurrent syncs. */
  #inParallel<T>(items: Iterable<T>, work: (item: T) => Promise<void>): Promise<void> {
    const limit = Math.max(1, Math.min(syncsMax, Math.floor(this.#deps.disk.openFilesMax * syncFilesShare)));
    return inParallel(items, limit, (item) => {
      this.#checkAbandoned();
      return work(item);
    });
  }

  #checkAbandoned(): void {
    if (this.#isAbandoned) throw new FlotillaError('CLOSED', 'the flush of the ConsumeQueues was abandoned');
  }
}
