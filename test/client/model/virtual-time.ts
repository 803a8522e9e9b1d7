import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';

const { setImmediate: realImmediate } = timers;
/** Runs the microtasks, and the callbacks of `process.nextTick`. */
const settle = (): Promise<void> => new Promise((resolve) => void realImmediate(resolve));

class Timer {
  atMs = 0;
  readonly run: () => void;
  readonly everyMs: number | undefined;

  constructor(run: () => void, everyMs?: number) {
    this.run = run;
    this.everyMs = everyMs;
  }

  unref(): this {
    return this;
  }
}

/** Replaces the timers and clocks of this thread permanently. Time passes only inside `drive`, and jumps to the next timer. */
export class VirtualTime {
  nowMs = 0;
  /** In the order in which they are due. */
  readonly #timers: Timer[] = [];
  #immediates: (() => void)[] = [];

  constructor() {
    const startMs = Date.now();
    const clear = (timer: unknown): void => {
      const at = this.#timers.findIndex((known) => known === timer);
      if (at >= 0) this.#timers.splice(at, 1);
    };
    const replacements = {
      setTimeout: (run: () => void, ms = 1) => this.#add(new Timer(run), ms),
      setInterval: (run: () => void, ms: number) => this.#add(new Timer(run, ms), ms),
      setImmediate: (run: () => void) => void this.#immediates.push(run),
      clearTimeout: clear,
      clearInterval: clear,
    };
    Object.assign(globalThis, replacements);
    Object.assign(timers, replacements);
    Object.assign(timerPromises, { setTimeout: (ms: number) => this.sleep(ms) });
    syncBuiltinESMExports();
    performance.now = () => this.nowMs;
    Date.now = () => startMs + Math.floor(this.nowMs);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#add(new Timer(resolve), ms));
  }

  /** Lets time pass without running anything, like code that blocks the event loop. */
  block(ms: number): void {
    this.nowMs += ms;
  }

  /** Runs the event loop until the work has ended. */
  async drive<T>(work: Promise<T>): Promise<T> {
    const state = { isDone: false };
    const end = (): void => void (state.isDone = true);
    work.then(end, end);
    await settle();
    while (!state.isDone) {
      if (this.#immediates.length === 0) this.nowMs = Math.max(this.nowMs, this.#timers[0]?.atMs ?? Infinity);
      if (this.nowMs === Infinity) throw new Error('the work waits, but no timer is left');
      await this.#runTimers(this.nowMs);
      const immediates = this.#immediates;
      this.#immediates = [];
      for (const run of immediates) {
        run();
        await settle();
      }
    }
    return work;
  }

  async #runTimers(dueMs: number): Promise<void> {
    for (let [timer] = this.#timers; timer !== undefined && timer.atMs <= dueMs; [timer] = this.#timers) {
      this.#timers.shift();
      if (timer.everyMs !== undefined) this.#add(timer, timer.everyMs);
      timer.run();
      await settle();
    }
  }

  #add(timer: Timer, ms: number): Timer {
    timer.atMs = this.nowMs + Math.max(1, ms);
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer);
    return timer;
  }
}
