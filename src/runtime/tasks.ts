import { setMaxListeners } from 'node:events';
import { FlotillaError, InvariantError, toError } from '../errors/flotilla-error.ts';
import { delay, type Clock } from './clock.ts';
import { SyncError } from './disk-error.ts';

const backoff = { firstMs: 250, maxMs: 5000 } as const;
const warningIntervalMs = 60_000;

type Fields = Readonly<Record<string, unknown>>;
type Log = (fields: Fields, message: string) => void;

export interface TaskDeps {
  readonly clock: Clock;
  readonly logger: { readonly warn: Log; readonly error: Log };
  /** Stops the process. */
  readonly onFatal: (error: Error) => void;
}

interface ErrorPolicy {
  /** A noun phrase for the log, such as "the retention check". */
  readonly name: string;
  /** Selects the errors that the task retries. All others are fatal, except for CLOSED, which reports a shutdown. @default none */
  readonly retries?: (error: unknown) => boolean;
  /** Reports an error that the task retries. @default logs a warning, at most once a minute */
  readonly onRetry?: (error: Error) => void;
}

interface PeriodicSpec extends ErrorPolicy {
  /** Returns no promise if there is nothing to do, so that an idle task stays cheap. */
  run(): Promise<void> | void;
}

interface LoopSpec extends ErrorPolicy {
  /** The pause before the first run. @default the first run starts synchronously */
  readonly firstMs?: number;
  /** The pause after a failure. @default exponential backoff */
  readonly retryMs?: number | undefined;
  /** Resolves to the pause before the next run in ms, or to undefined if the task is complete. */
  run(): Promise<number | void>;
}

export interface Task {
  /** Runs the task ahead of schedule. During a run, a loop skips its next pause, and a periodic task ignores the call. */
  hurry(): void;
}

/** Reports an error after which the task may continue, and rethrows any other. */
export type FailureHandler = (error: unknown, fields?: Fields) => void;

/** Whether the process must stop after this error, regardless of which errors a task retries. */
export function isFatal(error: unknown): boolean {
  return error instanceof InvariantError || error instanceof SyncError;
}

/** The policy of a task that retries every error that is not always fatal. */
export function anyError(): boolean {
  return true;
}

/** Returns a function that logs at most one warning a minute. */
export function throttledWarning({ clock, logger }: Pick<TaskDeps, 'clock' | 'logger'>): Log {
  let warnedMs = -Infinity;
  return (fields, message) => {
    if (clock.monotonicMs() - warnedMs < warningIntervalMs) return;
    warnedMs = clock.monotonicMs();
    logger.warn(fields, message);
  };
}

/** Runs background tasks that stop together. A task never overlaps itself, and a fatal error in one task stops all of them. */
export class Tasks implements AsyncDisposable {
  /** Aborts when the tasks stop. */
  readonly signal: AbortSignal;
  readonly #deps: TaskDeps;
  readonly #abort = new AbortController();
  readonly #running = new Set<Promise<void>>();
  #hasFailed = false;

  /** @param parents signals that each stop the tasks */
  constructor(deps: TaskDeps, ...parents: readonly AbortSignal[]) {
    this.#deps = deps;
    this.signal = this.#abort.signal;
    setMaxListeners(0, this.signal);
    const stop = (): void => this.stop();
    for (const parent of parents) {
      parent.addEventListener('abort', stop);
      this.signal.addEventListener('abort', () => parent.removeEventListener('abort', stop));
    }
    if (parents.some(({ aborted }) => aborted)) stop();
  }

  /** Starts a task that runs every `ms` on the timer grid. It skips the runs that fall due while it is still running. */
  every(ms: number, spec: PeriodicSpec): Task {
    const onError = this.#errorHandler(spec);
    let isRunning = false;
    const finish = async (running: Promise<void>): Promise<void> => {
      try {
        await running;
      } catch (error) {
        onError(error);
      }
      isRunning = false;
    };
    const run = (): void => {
      if (isRunning || this.signal.aborted) return;
      isRunning = true;
      try {
        const running = spec.run();
        if (running !== undefined) return this.#track(finish(running));
      } catch (error) {
        onError(error);
      }
      isRunning = false;
    };
    if (!this.signal.aborted) {
      const timer = this.#deps.clock.every(ms, run);
      this.signal.addEventListener('abort', () => timer[Symbol.dispose]());
    }
    return { hurry: run };
  }

  /** Starts a task that chooses the pause after each run. `ended` resolves when the task has completed or stopped. */
  loop(spec: LoopSpec): Task & { readonly ended: Promise<void> } {
    const { clock } = this.#deps;
    const onError = this.#errorHandler(spec);
    let wake = new AbortController();
    const hurry = (): void => wake.abort();
    const repeat = async (): Promise<void> => {
      if (spec.firstMs !== undefined) await delay(clock, spec.firstMs, wake.signal);
      for (let failures = 0; !this.signal.aborted;) {
        if (wake.signal.aborted) wake = new AbortController();
        let pauseMs: number | void;
        try {
          pauseMs = await spec.run();
          failures = 0;
        } catch (error) {
          onError(error);
          pauseMs = spec.retryMs ?? Math.min(backoff.firstMs * 2 ** failures++, backoff.maxMs);
        }
        if (pauseMs === undefined) break;
        await delay(clock, pauseMs, wake.signal);
      }
      this.signal.removeEventListener('abort', hurry);
    };
    if (this.signal.aborted) return { hurry, ended: Promise.resolve() };
    this.signal.addEventListener('abort', hurry);
    const ended = repeat();
    this.#track(ended);
    return { hurry, ended };
  }

  /** Applies an error policy to a part of a run, such as one topic, so that the run can continue with the other parts. */
  failureHandler(policy: ErrorPolicy): FailureHandler {
    const onError = this.#errorHandler(policy);
    return (error, fields) => {
      if (!onError(error, fields)) throw error;
    };
  }

  /** Stops the tasks without waiting for the runs in progress. */
  stop(): void {
    this.#abort.abort();
  }

  /** Stops the tasks, and waits for the runs in progress. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
    await Promise.all(this.#running);
  }

  #track(running: Promise<void>): void {
    this.#running.add(running);
    void running.then(() => this.#running.delete(running));
  }

  /** The handler returns whether the policy retries the error. */
  #errorHandler({ name, retries, onRetry }: ErrorPolicy): (error: unknown, fields?: Fields) => boolean {
    const warn = throttledWarning(this.#deps);
    return (error, fields) => {
      if (isFatal(error) || retries?.(error) !== true) {
        if (!FlotillaError.is(error, 'CLOSED')) this.#fail(name, toError(error));
        return false;
      }
      if (this.signal.aborted) return true;
      if (onRetry === undefined) warn({ err: error, ...fields }, `${name} failed; the broker retries`);
      else onRetry(toError(error));
      return true;
    };
  }

  #fail(task: string, error: Error): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.stop();
    this.#deps.logger.error({ task }, 'a background task cannot continue');
    this.#deps.onFatal(error);
  }
}
