import { longestTimeoutMs } from './grpc-deadline.ts';
import { clearTimeout, setTimeout } from 'node:timers';

/**
 * The callbacks that `onAbort` has registered for each signal. They share one event listener per signal, because Node.js warns if
 * a signal has more than ten listeners, and scans all listeners whenever one is added.
 */
const waiting = new WeakMap<AbortSignal, Set<() => void>>();

function notifyAll(this: AbortSignal): void {
  for (const listener of waiting.get(this) ?? []) listener();
  waiting.delete(this);
}

/** Calls the listener when the signal is aborted. Does nothing if the signal is already aborted. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): void {
  if (signal === undefined || signal.aborted) return;
  let listeners = waiting.get(signal);
  if (listeners === undefined) {
    listeners = new Set();
    waiting.set(signal, listeners);
  }
  if (listeners.size === 0) signal.addEventListener('abort', notifyAll, { once: true });
  listeners.add(listener);
}

export function offAbort(signal: AbortSignal | undefined, listener: () => void): void {
  if (signal === undefined) return;
  const listeners = waiting.get(signal);
  if (listeners?.delete(listener) === true && listeners.size === 0)
    signal.removeEventListener('abort', notifyAll);
}

/** Resolves after `ms` but at most `longestTimeoutMs`, or earlier if the signal is aborted. */
export function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      offAbort(signal, end);
      resolve();
    };
    const timer = setTimeout(end, Math.min(ms, longestTimeoutMs));
    onAbort(signal, end);
  });
}

/** Waits for a promise, but resolves to undefined as soon as the signal is aborted. The work behind the promise continues. */
export function unlessAborted<T>(
  promise: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  if (signal === undefined) return promise;
  let giveUp = (): void => undefined;
  const aborted = new Promise<undefined>((resolve) => (giveUp = () => resolve(undefined)));
  if (signal.aborted) giveUp();
  onAbort(signal, giveUp);
  return Promise.race([promise, aborted]).finally(() => offAbort(signal, giveUp));
}

/**
 * An abort controller that aborts when any of the given source signals aborts. Dispose of it to detach it from the sources. This
 * class is used instead of `AbortSignal.any`, which on Node.js 20 leaks a `WeakRef` in each source signal.
 */
export class LinkedSignal extends AbortController implements Disposable {
  readonly #sources: readonly (AbortSignal | undefined)[];
  readonly #follow = (): void => {
    const aborted = this.#sources.find((source) => source?.aborted === true);
    if (aborted !== undefined) this.abort(aborted.reason);
  };

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    super();
    this.#sources = sources;
    this.#follow();
    for (const source of sources) onAbort(source, this.#follow);
  }

  [Symbol.dispose](): void {
    for (const source of this.#sources) offAbort(source, this.#follow);
  }
}
