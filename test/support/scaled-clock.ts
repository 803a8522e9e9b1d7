import { systemClock, withWallTime, type Clock } from '../../src/runtime/clock.ts';

/** At this rate, a 900 ms deadline lasts 45 seconds, but a short retry backoff still ends. */
export const slowRate = 0.02;

/**
 * A clock whose monotonic time a test can slow down, speed up, stop or advance. Its timers and its wall-clock time stay real, so a
 * server keeps working while the test controls its deadlines.
 */
export class ScaledClock implements Clock {
  readonly after: Clock['after'] = (...timer) => systemClock.after(...timer);
  readonly every: Clock['every'] = (...timer) => systemClock.every(...timer);
  #rate: number;
  /** The time at the latest change of the rate. It starts far from the system's, so that code that mixes the two fails. */
  #baseMs = 1e9;
  #changedAtMs = performance.now();

  constructor(rate = 1) {
    this.#rate = rate;
  }

  monotonicMs(): number {
    return this.#baseMs + this.#rate * (performance.now() - this.#changedAtMs);
  }
  wallMs(): number {
    return Date.now();
  }
  bootMs(): number {
    return this.monotonicMs();
  }
  soon(run: () => void): void {
    systemClock.soon(run);
  }

  advance(ms: number): void {
    this.#baseMs += ms;
  }

  /** Runs the clock at `rate` times the real speed until the result is disposed. */
  runAt(rate: number): Disposable {
    const before = this.#rate;
    this.#baseMs = this.monotonicMs();
    this.#changedAtMs = performance.now();
    this.#rate = rate;
    return { [Symbol.dispose]: () => void this.runAt(before) };
  }
}

/** Returns a clock for a replica. Until the result of `stall` is disposed, that replica neither stores nor acknowledges entries. */
export function stallable(clock: Clock): Clock & { stall(): Disposable } {
  let held: (() => void)[] | undefined;
  return {
    ...withWallTime(clock, () => clock.wallMs()),
    soon: (run) => clock.soon(() => (held === undefined ? run() : held.push(run))),
    stall() {
      held = [];
      return {
        [Symbol.dispose]() {
          for (const run of held ?? []) clock.soon(run);
          held = undefined;
        },
      };
    },
  };
}
