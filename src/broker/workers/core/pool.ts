import { once } from 'node:events';
import type { Logger } from 'pino';
import { toError } from '../../../errors/flotilla-error.ts';
import type { AcceptedStream, StreamEvents } from '../../../gateway/forward/streams.ts';
import { waitAtMost } from '../../../runtime/background-value.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { acceptStreams } from '../link/forwarding.ts';
import type { Method } from '../link/link.ts';
import {
  flush,
  heartbeat,
  heartbeatMs,
  logLine,
  machineMs,
  setUp,
  started,
  stop,
  type WorkerSetup,
} from '../link/protocol.ts';
import type { Worker, Workers } from '../link/sides.ts';
import { relayLine } from './relay-line.ts';
import { unresponsiveMs, WorkerProcess } from './worker-process.ts';

export const workerTimes = {
  unresponsiveMs,
  /** The core kills a worker that has been silent for this long. */
  silentMs: 10_000,
  /** The same for a worker that is still starting. */
  startMs: 60_000,
  /** How long a starting broker keeps its client ports closed, because a connection that the core accepts stays there. */
  firstStartMs: 10_000,
  stopMs: 8000,
  /** The delay before a restart doubles up to the maximum, unless the worker has run for `stableMs`. */
  backoff: { firstMs: 100, maxMs: 30_000, stableMs: 60_000 },
} as const;

export interface PoolOptions {
  readonly count: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly auditLogger: Logger;
  readonly setup: () => WorkerSetup;
  /** Serves a stream on which a worker forwards requests to this broker. */
  readonly acceptStream: (stream: AcceptedStream) => StreamEvents;
}

/** Starts a broker's gateway workers, and keeps them running. */
export class WorkerPool implements Workers, AsyncDisposable {
  workers: readonly WorkerProcess[] = [];
  restarts = 0;
  readonly #options: PoolOptions;
  /** Includes the workers that are still starting. */
  readonly #processes = new Set<WorkerProcess>();
  readonly #startListeners: ((worker: Worker) => void)[] = [];
  readonly #lossListeners: (() => void)[] = [];
  readonly #timers = new Set<Disposable>();
  #heartbeats: Disposable | undefined;
  #closed: Promise<void> | undefined;

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  /** The workers that may get new connections. */
  get available(): readonly WorkerProcess[] {
    return this.#closed === undefined ? this.workers.filter(({ isResponsive }) => isResponsive) : [];
  }

  onStart(listener: (worker: Worker) => void): void {
    this.#startListeners.push(listener);
  }

  onLoss(listener: () => void): void {
    this.#lossListeners.push(listener);
  }

  /** Resolves when each worker has started or failed, or after `workerTimes.firstStartMs`. */
  async start(): Promise<void> {
    const { count, clock } = this.#options;
    this.#heartbeats = clock.every(heartbeatMs, () => this.#tick());
    const starts = Array.from({ length: count }, (_, at) => this.#run(at + 1, 0));
    await waitAtMost(clock, workerTimes.firstStartMs, Promise.all(starts));
  }

  notifyAll<Args extends readonly unknown[]>(method: Method<Args, unknown>, ...args: NoInfer<Args>): void {
    for (const { link } of this.workers) link.notify(method, ...args);
  }

  async askAll(method: Method<[], void>): Promise<void> {
    await Promise.all(
      this.workers.map(async ({ link, isResponsive }) => {
        const call = link.call(method).catch(() => undefined);
        if (isResponsive) await call;
      }),
    );
  }

  /** Lets the workers finish their requests and save their sessions. The broker must still serve their forwarded requests. */
  [Symbol.asyncDispose](): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    for (const timer of this.#timers) timer[Symbol.dispose]();
    const exits = Promise.all([...this.#processes].map(({ exited }) => once(exited, 'abort')));
    for (const worker of this.#processes) {
      if (this.workers.includes(worker)) worker.link.notify(stop);
      else worker.kill();
    }
    await waitAtMost(this.#options.clock, workerTimes.stopMs, exits);
    for (const worker of this.#processes) this.#kill(worker, 'did not stop in time');
    await exits;
    this.#heartbeats?.[Symbol.dispose]();
  }

  /** Resolves when the worker has started or failed. */
  #run(id: number, backoffMs: number): Promise<void> {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    return new Promise((resolve) => {
      const onExit = (cause: string): void => {
        resolve();
        const isStable = clock.monotonicMs() - startMs >= workerTimes.backoff.stableMs;
        if (this.#closed === undefined) this.#restart(id, isStable ? 0 : backoffMs, cause);
      };
      try {
        const worker = this.#spawn(id, resolve);
        worker.exited.addEventListener('abort', () => onExit(String(worker.exited.reason)));
      } catch (error) {
        onExit(toError(error).message);
      }
    });
  }

  #spawn(id: number, onStarted: () => void): WorkerProcess {
    const { logger, auditLogger, setup, acceptStream } = this.#options;
    const worker: WorkerProcess = new WorkerProcess(id, (error) =>
      this.#kill(worker, `sent a message that the broker could not handle (${toError(error).message})`),
    );
    const { link, exited } = worker;
    this.#processes.add(worker);
    exited.addEventListener('abort', () => {
      this.#processes.delete(worker);
      this.#reportLoss(worker);
      this.workers = this.workers.filter((other) => other !== worker);
    });
    acceptStreams(worker.forwarding, acceptStream);
    link.serve(setUp, setup);
    link.serve(flush, () => undefined);
    link.serve(logLine, (line, isAudit) =>
      isAudit ? relayLine(auditLogger, line, {}) : relayLine(logger, line, { worker: id }),
    );
    link.serve(started, () => {
      if (exited.aborted || this.#closed !== undefined) return;
      for (const listener of this.#startListeners) listener(worker);
      link.notify(heartbeat, machineMs());
      worker.silentMs = 0;
      this.workers = [...this.workers, worker];
      logger.info({ worker: id, workerPid: worker.pid }, 'gateway worker started');
      onStarted();
    });
    return worker;
  }

  #restart(id: number, lastBackoffMs: number, cause: string): void {
    const { clock, logger } = this.#options;
    const { firstMs, maxMs } = workerTimes.backoff;
    const backoffMs = Math.min(Math.max(firstMs, 2 * lastBackoffMs), maxMs);
    this.restarts += 1;
    logger.error(
      { worker: id, cause, restartInMs: backoffMs },
      'a gateway worker ended, so its clients must reconnect; the broker will restart it',
    );
    const timer = clock.after(backoffMs, () => {
      this.#timers.delete(timer);
      void this.#run(id, backoffMs);
    });
    this.#timers.add(timer);
  }

  #tick(): void {
    this.notifyAll(heartbeat, machineMs());
    for (const worker of this.#processes) {
      worker.silentMs += heartbeatMs;
      if (worker.silentMs === workerTimes.unresponsiveMs) this.#reportLoss(worker);
      const limitMs = this.workers.includes(worker) ? workerTimes.silentMs : workerTimes.startMs;
      if (worker.silentMs === limitMs) this.#kill(worker, `has not responded for ${limitMs / 1000} s`);
    }
  }

  #reportLoss(worker: WorkerProcess): void {
    if (this.workers.includes(worker)) for (const listener of this.#lossListeners) listener();
  }

  #kill(worker: WorkerProcess, problem: string): void {
    this.#options.logger.error({ worker: worker.id }, `a gateway worker ${problem}, so the broker kills it`);
    worker.kill();
  }
}
