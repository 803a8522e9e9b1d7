interface GridTimer {
  readonly periodSteps: number;
  readonly run: () => void;
  dueStep: number;
}

/**
 * The tolerance for `setTimeout` firing early, in milliseconds. On a wake-up, a timer that is due within this time runs
 * immediately, which saves a second wake-up.
 */
const earlyMs = 2;

/** Node.js runs a timer with a longer delay after 1 ms. */
export const timerMaxMs: number = 2 ** 31 - 1;

/**
 * Makes periodic timers fire together, because waking an idle process costs far more than running its timers. Each period is
 * rounded to a multiple of `stepMs`, and a timer fires whenever the monotonic time reaches a multiple of its period. For example,
 * a 100 ms timer and a 500 ms timer fire together every 500 ms. A timer's first run may therefore come before a full period has
 * passed. Missed runs are skipped.
 */
export class TimerGrid {
  readonly #stepMs: number;
  readonly #timers = new Set<GridTimer>();
  #wakeup: NodeJS.Timeout | undefined;

  constructor(stepMs: number) {
    this.#stepMs = stepMs;
  }

  every(ms: number, run: () => void): Disposable {
    const periodSteps = Math.max(1, Math.round(ms / this.#stepMs));
    const timer = { periodSteps, run, dueStep: nextMultiple(periodSteps, this.#step()) };
    this.#timers.add(timer);
    this.#scheduleWakeup();
    return {
      [Symbol.dispose]: () => {
        if (this.#timers.delete(timer)) this.#scheduleWakeup();
      },
    };
  }

  #step(): number {
    return Math.floor((performance.now() + earlyMs) / this.#stepMs);
  }

  /** Sets the one `setTimeout` that all timers share, so that it fires when the next timer is due. */
  #scheduleWakeup(): void {
    clearTimeout(this.#wakeup);
    if (this.#timers.size === 0) return;
    let dueStep = Infinity;
    for (const timer of this.#timers) dueStep = Math.min(dueStep, timer.dueStep);
    const waitMs = Math.max(0, Math.ceil(dueStep * this.#stepMs - performance.now()));
    this.#wakeup = setTimeout(() => this.#runDue(), Math.min(waitMs, timerMaxMs));
  }

  #runDue(): void {
    const step = this.#step();
    const due = [...this.#timers].filter(({ dueStep }) => dueStep <= step);
    for (const timer of due) timer.dueStep = nextMultiple(timer.periodSteps, step);
    // Schedule the next wake-up before running the callbacks, so that an exception in a callback cannot stop all timers
    // permanently.
    this.#scheduleWakeup();
    for (const timer of due) if (this.#timers.has(timer)) timer.run();
  }
}

function nextMultiple(periodSteps: number, step: number): number {
  return (Math.floor(step / periodSteps) + 1) * periodSteps;
}
