import { uptime } from 'node:os';
import { TimerGrid, timerMaxMs } from './timer-grid.ts';

/** A scheduled callback. Disposing this object cancels the callback. */
export type Scheduled = Disposable;

export interface TimerOptions {
  /** Whether the timer keeps the process alive. @default true */
  readonly ref?: boolean;
}

export interface IntervalOptions extends TimerOptions {
  /**
   * Whether the timer may fire together with other periodic timers, so that its first run can come early. A timer with
   * `ref: false` is never aligned. @default true
   */
  readonly aligned?: boolean;
}

/**
 * The time source and timers of a process. Raft, the log, the message store, the gateway and the fronts access time only through
 * this interface, so that a test or a simulation can control time.
 */
export interface Clock {
  /** Returns the monotonic time in milliseconds, possibly with a fraction. The value is meaningless outside this process. */
  monotonicMs(): number;
  /** Returns the wall-clock time in milliseconds since 1970. The value may jump forward or backward. */
  wallMs(): number;
  /** Returns the milliseconds since the machine booted, including the time that the machine was suspended. */
  bootMs(): number;
  /** Runs the callback once, after all callbacks that are already pending. */
  soon(run: () => void): void;
  /** Runs the callback once, after at least `ms`. */
  after(ms: number, run: () => void, options?: TimerOptions): Scheduled;
  /** Runs the callback every `ms` milliseconds. If the process falls behind, it skips the missed runs instead of catching up. */
  every(ms: number, run: () => void, options?: IntervalOptions): Scheduled;
}

const gridStepMs = 50;
const grid = new TimerGrid(gridStepMs);

/**
 * The real clock. `every` rounds a period of 50 ms or more to a multiple of 50 ms, so that periodic timers fire together and wake
 * the process less often.
 */
export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  bootMs: () => uptime() * 1000,
  soon: (run) => void setImmediate(run),
  after(ms, run, options) {
    if (ms > timerMaxMs) return afterLong(ms, run, options);
    // Never pass a negative delay, which results from a deadline in the past, because Node.js 24 would print a warning.
    const timer = setTimeout(run, Math.max(0, ms));
    if (options?.ref === false) timer.unref();
    return { [Symbol.dispose]: () => clearTimeout(timer) };
  },
  every(ms, run, { ref = true, aligned = true } = {}) {
    if (ref && aligned && ms >= gridStepMs) return grid.every(ms, run);
    const timer = setInterval(run, Math.min(ms, timerMaxMs));
    if (!ref) timer.unref();
    return { [Symbol.dispose]: () => clearInterval(timer) };
  },
};

/** Chains timers for a delay that one timer does not support. */
function afterLong(ms: number, run: () => void, options: TimerOptions | undefined): Scheduled {
  let timer = systemClock.after(
    timerMaxMs,
    () => (timer = systemClock.after(ms - timerMaxMs, run, options)),
    options,
  );
  return { [Symbol.dispose]: () => timer[Symbol.dispose]() };
}

/** Returns a clock that differs from `clock` only in its wall-clock time. */
export function withWallTime(clock: Clock, wallMs: () => number): Clock {
  return {
    wallMs,
    monotonicMs: () => clock.monotonicMs(),
    bootMs: () => clock.bootMs(),
    soon: (run) => clock.soon(run),
    after: (ms, run, options) => clock.after(ms, run, options),
    every: (ms, run, options) => clock.every(ms, run, options),
  };
}

/** Yields to the event loop, and resolves after all callbacks that are already pending. */
export function nextTurn(clock: Pick<Clock, 'soon'>): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve));
}

interface Abortable {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

/** Resolves after `ms` milliseconds, or as soon as the signal is aborted. Never rejects. */
export function delay(clock: Clock, ms: number, signal?: Abortable): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      timer[Symbol.dispose]();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = clock.after(ms, done);
    signal?.addEventListener('abort', done);
  });
}
