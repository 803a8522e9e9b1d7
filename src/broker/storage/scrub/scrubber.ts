import { join } from 'node:path';
import { positionName } from '../../../commitlog/format/bytes.ts';
import { paths } from '../../../commitlog/format/paths.ts';
import type { LogSink } from '../../../commitlog/log-sink.ts';
import type { ConsumeQueues } from '../../../commitlog/queues/consume-queues.ts';
import { moveAside } from '../../../commitlog/repair/set-aside.ts';
import { FlotillaError, toError } from '../../../errors/flotilla-error.ts';
import { delay } from '../../../runtime/clock.ts';
import type { MessageIndex } from '../../../store/search/message-index.ts';
import { scrubConsumeQueues } from './consume-queues.ts';
import { IndexRepair } from './index-repair.ts';
import { repairFile, type ScrubContext } from './context.ts';
import { scrubSmallFiles } from './small-files.ts';
import { SnapshotScrub, type SnapshotSources } from './snapshots.ts';
import { anyError, Tasks, type FailureHandler, type Task } from '../../../runtime/tasks.ts';

/** The interval between checks of the small files, and between attempts to repair a snapshot. */
const checkMs = 10_000;
/** The first pass waits this long, so that it does not compete with the broker's startup. */
const firstPassMs = 3000;
const passPauseMs = 600_000;
/** The scrubber pauses when it has read the bytes that its rate allows in this time. */
const turnMs = 100;
/** A failed check must not stop the broker, because it could fail on every replica. */
const policy = { name: 'the scrub of the data directory', retries: anyError };

interface ScrubberDeps
  extends Pick<ScrubContext, 'disk' | 'dir' | 'clock' | 'log' | 'store'>, SnapshotSources {
  readonly queues: ConsumeQueues;
  readonly messageIndex: MessageIndex;
  /** The read rate limit. If it is 0, only the snapshots that a peer, a backup or the archive needs are verified. */
  readonly bytesPerSecond: number;
  readonly logger: LogSink;
  readonly onFatal: (error: Error) => void;
}

/** Verifies and repairs the files of a data directory, except for segments and queue files, which have their own scrubbers. */
export class Scrubber implements AsyncDisposable {
  /** The damage that was found and repaired, and the bytes that were read, since startup. */
  readonly counters = { found: 0, repaired: 0, scrubbedBytes: 0 };
  readonly #deps: ScrubberDeps;
  readonly #context: ScrubContext;
  readonly #snapshots: SnapshotScrub;
  readonly #tasks: Tasks;
  readonly #onFailure: FailureHandler;
  /** The monotonic time at which the rate limit allows all bytes that have been read. */
  #dueMs = 0;

  constructor(deps: ScrubberDeps) {
    this.#deps = deps;
    this.#tasks = new Tasks(deps);
    this.#context = {
      ...deps,
      signal: this.#tasks.signal,
      pace: (bytes) => this.#pace(bytes),
      onDamaged: (path) => {
        this.counters.found += 1;
        deps.logger.error({ path }, 'a file is damaged or missing; repairing it');
      },
      onRepaired: (path) => {
        this.counters.repaired += 1;
        deps.logger.warn({ path }, 'repaired a damaged file');
      },
    };
    this.#snapshots = new SnapshotScrub(this.#context, deps);
    this.#onFailure = this.#tasks.failureHandler({
      ...policy,
      onRetry: (err) =>
        deps.logger.warn({ err }, 'could not verify or repair a file; the next pass retries it'),
    });
    const repair = this.#tasks.loop({ ...policy, firstMs: checkMs, run: () => this.#repair() });
    deps.boundaries.onSuspect = (base) => {
      if (this.#snapshots.suspect(base)) repair.hurry();
    };
    this.#startIndexRepair();
    if (deps.bytesPerSecond === 0) return;
    this.#startPasses(
      () => this.#snapshots.scrub(),
      () => this.#scrubMessageIndex(),
      () => this.#scrubCheckpoint(),
      () => this.#scrubIndexJournal(),
    );
    // This pass reads the whole log, so the others must not wait for it.
    this.#startPasses(() => scrubConsumeQueues(this.#context, deps.queues));
  }

  /** Describes each file that is damaged and not repaired yet. */
  get problems(): readonly string[] {
    return this.#snapshots.damaged.map(
      (path) =>
        `its state snapshot ${path} is damaged, and no other broker has supplied a copy yet; start the brokers that are down, or copy the file from a backup`,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks[Symbol.asyncDispose]();
  }

  async #repair(): Promise<number> {
    if (this.#deps.bytesPerSecond > 0) await this.#attempt(() => scrubSmallFiles(this.#context));
    await this.#attempt(() => this.#snapshots.repair());
    return checkMs;
  }

  #startIndexRepair(): void {
    const repair = new IndexRepair(this.#context, this.#deps.queues, () => task.hurry());
    const run = async (): Promise<number> => {
      if (repair.hasWork) await this.#attempt(() => repair.run());
      return repair.hasWork ? checkMs : passPauseMs;
    };
    const task: Task = this.#tasks.loop({ ...policy, firstMs: firstPassMs, run });
  }

  #startPasses(...checks: readonly (() => Promise<void>)[]): void {
    const run = async (): Promise<number> => {
      for (const check of checks) await this.#attempt(check);
      return passPauseMs;
    };
    this.#tasks.loop({ ...policy, firstMs: firstPassMs, run });
  }

  async #attempt(check: () => Promise<void>): Promise<void> {
    const { disk, dir } = this.#deps;
    try {
      // A repair must not write into the empty mount point of a disk that has vanished.
      if (!this.#tasks.signal.aborted && disk.exists(paths.segments(dir))) await check();
    } catch (error) {
      this.#onFailure(error);
    }
  }

  async #pace(bytes: number): Promise<void> {
    const { clock, bytesPerSecond } = this.#deps;
    const { signal } = this.#tasks;
    const nowMs = clock.monotonicMs();
    this.counters.scrubbedBytes += bytes;
    this.#dueMs = Math.max(this.#dueMs, nowMs) + (bytes / bytesPerSecond) * 1000;
    if (this.#dueMs - nowMs >= turnMs) await delay(clock, this.#dueMs - nowMs, signal);
    if (signal.aborted) throw new FlotillaError('CLOSED', 'the broker is stopping');
  }

  async #scrubMessageIndex(): Promise<void> {
    const { dir, log, messageIndex } = this.#deps;
    for (const base of [log.floor.end, ...log.boundaries().map(({ position }) => position)]) {
      if (await messageIndex.verify(base, this.#context.pace)) continue;
      const path = join(paths.messageIndex(dir), positionName(base));
      await repairFile(this.#context, path, () => messageIndex.rebuild(base));
    }
  }

  async #scrubIndexJournal(): Promise<void> {
    const { queues } = this.#deps;
    if (await queues.journal.verify(this.#context.pace)) return;
    await repairFile(this.#context, queues.journal.path, () => queues.rewriteJournal());
  }

  async #scrubCheckpoint(): Promise<void> {
    const { dir, store, onFatal } = this.#deps;
    if (await store.verifyCheckpoint(this.#context.pace)) return;
    // The database stays closed after a failure, so the broker must restart.
    await repairFile(this.#context, join(dir, 'state'), () =>
      store.discardCheckpoint(() => moveAside(this.#deps, ['state'])),
    ).catch((error: unknown) => onFatal(toError(error)));
  }
}
