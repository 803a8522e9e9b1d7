import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Index } from '../../raft/core/types.ts';
import { delay } from '../../runtime/clock.ts';
import type { Store } from '../../store/store.ts';
import { Tasks, type Task, type TaskDeps } from '../../runtime/tasks.ts';

/**
 * A checkpoint starts once the log has grown by this many bytes since the last checkpoint. This roughly limits how much of the
 * log a restart must replay.
 */
const unsavedBytesMax = 256 * 1024 * 1024;
const checkIntervalMs = 500;
const persistPollMs = 20;
/** How long a shutdown waits for the final checkpoint. If the checkpoint is abandoned, the next start replays more of the log. */
const stopMaxMs = 5000;

interface CheckpointerDeps extends TaskDeps {
  readonly store: Pick<
    Store,
    'appliedIndex' | 'persistedIndex' | 'hasCheckpoint' | 'unsavedBytes' | 'checkpoint'
  > & { readonly queues: Pick<Store['queues'], 'abandon'> };
  /** Returns the index of the last log entry that is synced to this disk. A checkpoint must never include later entries (I11). */
  durable(): Index;
}

/**
 * Saves the replicated state to disk as a checkpoint, so that a restart replays only a short part of the log. A checkpoint starts
 * when `intervalMs` has passed or the log has grown by `unsavedBytesMax`. Checkpoints never block requests.
 */
export class Checkpointer implements AsyncDisposable {
  readonly #deps: CheckpointerDeps;
  readonly #intervalMs: number;
  readonly #tasks: Tasks;
  readonly #task: Task;
  #begunMs: number;

  constructor(intervalMs: number, deps: CheckpointerDeps) {
    this.#deps = deps;
    this.#intervalMs = intervalMs;
    this.#begunMs = deps.clock.monotonicMs();
    this.#tasks = new Tasks(deps);
    this.#task = this.#tasks.every(Math.min(checkIntervalMs, intervalMs), {
      name: 'the checkpoint',
      run: () => this.#check(),
    });
  }

  /** Stops the timer and writes a final checkpoint. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { store, clock } = this.#deps;
    using _ = clock.after(stopMaxMs, () => store.queues.abandon());
    await this.#tasks[Symbol.asyncDispose]();
    await store.checkpoint(this.#deps.durable()).catch((error: unknown) => {
      if (!FlotillaError.is(error, 'CLOSED')) throw error;
    });
  }

  /** Starts checkpoints ahead of schedule until one includes the applied entry `index`. Rejects with CLOSED if `signal` aborts. */
  async persist(index: Index, signal: AbortSignal): Promise<void> {
    const { store, clock } = this.#deps;
    while (store.persistedIndex < index) {
      if (signal.aborted) throw new FlotillaError('CLOSED', 'the broker is stopping');
      this.hurry();
      await delay(clock, persistPollMs, signal);
    }
  }

  /** Starts the next checkpoint ahead of schedule. */
  hurry(): void {
    this.#begunMs = -Infinity;
    this.#task.hurry();
  }

  #check(): Promise<void> | void {
    const { store, clock } = this.#deps;
    if (store.appliedIndex === store.persistedIndex) return;
    if (!store.hasCheckpoint) {
      const nowMs = clock.monotonicMs();
      if (nowMs - this.#begunMs < this.#intervalMs && store.unsavedBytes < unsavedBytesMax) return;
      this.#begunMs = nowMs;
    }
    return store.checkpoint(this.#deps.durable());
  }
}
