import type { Link, Method } from './link.ts';

/** A worker, as its core sees it. */
export interface Worker {
  /** A number from 1 to `gateway.workers`, which a restarted worker keeps. */
  readonly id: number;
  readonly link: Link;
  readonly exited: AbortSignal;
  /** False once the worker has not reported for two seconds. */
  readonly isResponsive: boolean;
}

/** The workers of a broker, as its core sees them. */
export interface Workers {
  /** The workers that have started and are still running. */
  readonly workers: readonly Worker[];
  /** Calls the listener for each new worker, after the worker has registered its handlers and before it gets clients. */
  onStart(listener: (worker: Worker) => void): void;
  /** Calls the listener whenever a worker that has started ends or becomes unresponsive. */
  onLoss(listener: () => void): void;
  notifyAll<Args extends readonly unknown[]>(method: Method<Args, unknown>, ...args: NoInfer<Args>): void;
  /** Calls every worker, and resolves when the responsive ones have responded or ended. The caller must limit its wait. */
  askAll(method: Method<[], void>): Promise<void>;
}

/** The core, as a worker sees it. */
export interface CoreLink {
  readonly link: Link;
  /**
   * Applies the updates that have arrived, and blocks until the worker is current. Every getter of pushed state must call it.
   * @param withinMs the call does nothing if the worker has caught up this recently
   */
  catchUp(withinMs?: number): void;
}
