import { toError } from '../../errors/flotilla-error.ts';
import type { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import type { CommitLog } from '../../commitlog/commit-log.ts';
import type { ConsumeQueues } from '../../commitlog/queues/consume-queues.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import type { LogFloor } from '../../commitlog/format/state-files.ts';
import { delay, type Clock } from '../../runtime/clock.ts';
import type { Store } from '../../store/store.ts';

const tickMs = 500;
/** The pause between deleting the old ConsumeQueue files of one topic and those of the next. */
const pauseMs = 1;

interface FloorApplierDeps {
  readonly clock: Clock;
  readonly log: Pick<CommitLog, 'advanceFloor' | 'floor' | 'floorMoving'>;
  readonly store: Pick<Store, 'persistedIndex' | 'state'>;
  readonly queues: Pick<ConsumeQueues, 'dropFiles'>;
  readonly boundaries: Pick<BoundaryStates, 'has'>;
  readonly logger: LogSink;
  /** Called after this broker has deleted its log segments below the new floor. */
  onAdvanced(floor: LogFloor): void;
  onFailed(error: Error): void;
}

/**
 * Deletes this broker's log segments below the floor that the leader has decided (S9). The deletion waits until the broker could
 * restart without those segments. That requires a local checkpoint at or beyond the new floor, and a durable snapshot of the
 * state at the new floor.
 */
export class FloorApplier implements AsyncDisposable {
  readonly #deps: FloorApplierDeps;
  readonly #timer: Disposable;
  readonly #abort = new AbortController();
  #moving = false;
  #dropping: Promise<void> = Promise.resolve();

  constructor(deps: FloorApplierDeps) {
    this.#deps = deps;
    this.#timer = deps.clock.every(tickMs, () => this.#tick());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer[Symbol.dispose]();
    this.#abort.abort();
    await this.#dropping;
  }

  #tick(): void {
    const { log, store, boundaries } = this.#deps;
    const { floor } = store.state;
    // Skip this check while the floor is already moving. For example, while a seed replaces the log, `log.floor` is outdated.
    if (this.#moving || log.floorMoving || floor.position <= log.floor.end) return;
    if (store.persistedIndex < floor.index || !boundaries.has(floor.position)) return;
    this.#moving = true;
    this.#advance(floor)
      .catch((error: unknown) => this.#deps.onFailed(toError(error)))
      .finally(() => {
        this.#moving = false;
      });
  }

  async #advance(wanted: Store['state']['floor']): Promise<void> {
    const { log, logger } = this.#deps;
    // Deleting the segments is safe, because the store stopped reading below the new floor when it applied that floor (S20).
    const floor = await log.advanceFloor(wanted);
    // If the log reports a different floor, a seed has replaced the log in the meantime. The Raft core already has that floor, so
    // there is nothing to report.
    if (floor.end !== wanted.position) return;
    logger.info(
      { floor: floor.index, position: floor.end },
      'removed old segments: the log now starts at a new floor',
    );
    this.#deps.onAdvanced(floor);
    this.#dropping = this.#dropFiles();
    await this.#dropping;
  }

  async #dropFiles(): Promise<void> {
    const { clock, queues } = this.#deps;
    const { signal } = this.#abort;
    for (const _ of queues.dropFiles()) {
      await delay(clock, pauseMs, signal);
      if (signal.aborted) return;
    }
  }
}
