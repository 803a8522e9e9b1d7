import { endOffsetOf, recordStarts } from '../../../commitlog/queue-files/file-format.ts';
import type { QueueFile, QueueName } from '../../../commitlog/queue-files/queue-file.ts';
import { inParallel } from '../../../lifecycle/in-parallel.ts';
import type { Index } from '../../../raft/core/types.ts';
import { Pacer } from '../../../runtime/pacer.ts';
import type { Store } from '../../../store/store.ts';
import { mergeableRuns, redundantFiles, rewrite } from './compaction.ts';
import { FileOutput, type OutputDeps } from './file-output.ts';
import { storageFailureLogger, trySync } from './storage-failures.ts';
import { Tasks, type TaskDeps } from '../../../runtime/tasks.ts';

const tickMs = 500;
/** With many queues, sweeps are less frequent, so that the cleaner visits at most this many queues per tick on average. */
const queuesPerTick = 2000;
/** A sweep rewrites at most this many files or runs, so that rewriting does not postpone the next deletions for long. */
const rewritesMax = 256;
/** With many queues, sweeps are rare, so each may rewrite files for this fraction of the queues that it has visited. */
const rewritesShare = 1 / 64;
const concurrentRewrites = 8;
/** A file is rewritten if at least half of it and this many bytes are trimmed, and its first offset has stopped moving. */
const shrink = { bytesMin: 16 * 1024, afterMs: 10_000 };

interface FileCleanerDeps extends OutputDeps, TaskDeps {
  readonly store: Pick<Store, 'state'>;
  /** Resolves when the local checkpoint includes the log entry `index`. */
  persist(index: Index, signal: AbortSignal): Promise<void>;
  /** Whether a seed is installing files that belong to a later state than the local one. */
  isSeeding(): boolean;
}

/** The work that a sweep has found for one queue, whose offsets below `first` are deleted. */
interface Work {
  readonly queue: QueueName;
  readonly first: number;
  readonly rewrites: readonly (readonly QueueFile[])[];
}

/** Deletes the queue files that hold no retained message, merges small files, and shrinks mostly trimmed ones (S31, S32). */
export class FileCleaner implements AsyncDisposable {
  readonly #deps: FileCleanerDeps;
  readonly #tasks: Tasks;
  readonly #onFailure: (error: unknown) => void;
  /** The file lists that needed no deletion or merge, with the first offset at which that was established, and the time. */
  readonly #settled = new WeakMap<readonly QueueFile[], { readonly first: number; readonly atMs: number }>();
  #visited = 0;

  constructor(deps: FileCleanerDeps) {
    this.#deps = deps;
    this.#tasks = new Tasks(deps);
    this.#onFailure = storageFailureLogger(deps, 'could not delete or merge queue files; the broker retries');
    this.#tasks.every(tickMs, { name: 'the cleanup of queue files', run: () => this.#tick() });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks[Symbol.asyncDispose]();
  }

  #tick(): Promise<void> | void {
    this.#visited = Math.max(0, this.#visited - queuesPerTick);
    if (this.#visited > 0) return;
    if (!this.#deps.store.state.keepsBelowFloor || this.#deps.isSeeding()) return;
    return this.#sweep(new Pacer(this.#deps.clock, this.#tasks.signal));
  }

  async #sweep(pacer: Pacer): Promise<void> {
    const found: Work[] = [];
    await this.#findWork(found, pacer).catch(this.#onFailure);
    if (found.length === 0) return;
    await this.#deps.persist(this.#deps.store.state.appliedIndex, this.#tasks.signal);
    await this.#removeRedundant(found, pacer);
    const limit = Math.max(rewritesMax, this.#visited * rewritesShare);
    const rewrites = found
      .filter((work) => work.rewrites.length > 0)
      .slice(0, limit)
      .flatMap((work) => work.rewrites.map((files) => ({ work, files })))
      .slice(0, limit);
    const output = new FileOutput(this.#deps, pacer);
    await inParallel(rewrites, concurrentRewrites, async ({ work, files }) => {
      await pacer.pause();
      await rewrite(this.#deps.queueFiles, files, work.first, output).catch(this.#onFailure);
    });
    await output.finish().catch(this.#onFailure);
    await this.#removeRedundant(new Set(rewrites.map(({ work }) => work)), pacer);
  }

  async #findWork(found: Work[], pacer: Pacer): Promise<void> {
    const { queueFiles } = this.#deps;
    for (const topic of queueFiles.topics()) {
      try {
        for (const queue of queueFiles.queues([topic])) {
          const work = await this.#workFor(queue, pacer);
          if (work !== undefined) found.push(work);
          this.#visited += 1;
        }
        await queueFiles.removeLeftovers(topic);
      } catch (error) {
        this.#onFailure(error);
      }
      if (pacer.isDue) await pacer.pause();
    }
  }

  async #workFor(queue: QueueName, pacer: Pacer): Promise<Work | undefined> {
    const { queueFiles, clock } = this.#deps;
    const first = this.#firstOffset(queue) ?? (await this.#endOfDeleted(queue));
    const files = queueFiles.list(queue.topic, queue.queueId);
    const settled = this.#settled.get(files);
    if (settled?.first === first) {
      if (clock.monotonicMs() - settled.atMs < shrink.afterMs) return undefined;
      const isSparse = await this.#isMostlyTrimmed(files[0], first);
      this.#settled.set(files, { first, atMs: isSparse ? clock.monotonicMs() : Infinity });
      return isSparse ? { queue, first, rewrites: [files.slice(0, 1)] } : undefined;
    }
    for (const file of files) {
      queueFiles.sizeOf(file);
      if (pacer.isDue) await pacer.pause();
    }
    const redundant = new Set(this.#redundant(queue, first));
    const rewrites = mergeableRuns(
      files.filter((file) => !redundant.has(file)),
      (file) => queueFiles.sizeOf(file),
    );
    if (redundant.size + rewrites.length > 0) return { queue, first, rewrites };
    this.#settled.set(files, { first, atMs: clock.monotonicMs() });
    return undefined;
  }

  #firstOffset({ topic, queueId }: QueueName): number | undefined {
    const state = this.#deps.store.state.topics.get(topic);
    return state?.stores(queueId) === true ? state.firstOffset(queueId) : undefined;
  }

  /**
   * Returns the offset below which the files of a queue that the state lacks are obsolete. A seeded or restored replica can have
   * files of a topic that it has not created yet, so only records that the state has already applied count.
   */
  async #endOfDeleted(queue: QueueName): Promise<number> {
    const { queueFiles, store } = this.#deps;
    const { position } = store.state.floor;
    const last = queueFiles.list(queue.topic, queue.queueId).at(-1);
    if (last !== undefined) return (await queueFiles.readTable(last)).lastPosition < position ? last.end : 0;
    return queueFiles.damaged(queue.topic, queue.queueId).reduce((end, file) => Math.max(end, file.end), 0);
  }

  async #isMostlyTrimmed(file: QueueFile | undefined, first: number): Promise<boolean> {
    const { queueFiles } = this.#deps;
    if (file === undefined || file.start >= first || queueFiles.sizeOf(file) < shrink.bytesMin) return false;
    const place = (await queueFiles.readTable(file)).blocks.find(({ end }) => end > first);
    if (place === undefined) return false;
    const block = await queueFiles.readBlock(file, place);
    const trimmed = place.at + (recordStarts(block).find((at) => endOffsetOf(block, at) > first) ?? 0);
    return trimmed >= Math.max(shrink.bytesMin, queueFiles.sizeOf(file) / 2);
  }

  #redundant({ topic, queueId }: QueueName, first: number): QueueFile[] {
    const { queueFiles } = this.#deps;
    return redundantFiles(queueFiles.list(topic, queueId), queueFiles.damaged(topic, queueId), first);
  }

  async #removeRedundant(found: Iterable<Work>, pacer: Pacer): Promise<void> {
    const { queueFiles } = this.#deps;
    const redundant: QueueFile[] = [];
    for (const { queue, first } of found) {
      for (const file of this.#redundant(queue, first)) redundant.push(file);
      if (pacer.isDue) await pacer.pause();
    }
    // The files that replace these must be durable first.
    if (redundant.length === 0 || !(await trySync(queueFiles))) return;
    for (const file of redundant) {
      try {
        queueFiles.remove(file);
      } catch (error) {
        this.#onFailure(error);
      }
      if (pacer.isDue) await pacer.pause();
    }
  }
}
