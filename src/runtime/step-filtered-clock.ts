import type { Clock, Scheduled } from './clock.ts';

/**
 * The threshold for detecting a clock step (a sudden jump of the wall clock). The wall clock has stepped if its offset from the
 * monotonic clock changes by more than this many milliseconds.
 */
const stepMsMin = 10_000;
/** How long `StepFilteredClock` ignores a forward step of the wall clock before it adopts the new time. */
const acceptAfterMs = 600_000;
const watchMs = 1_000;
/** Differences between clocks that are smaller than this are treated as measurement noise. */
const noiseMs = 1_000;

/**
 * A clock that protects against sudden jumps (steps) of the wall clock. If the wall clock jumps forward by more than ten seconds,
 * this clock ignores the jump for ten minutes. This prevents the early delivery of delayed messages when an operator or a
 * hypervisor briefly sets the leader's clock to a wrong time. A backward jump takes effect immediately, because it cannot cause
 * an early delivery and may be a correction. Time that the machine spent suspended does not count as a jump.
 */
export class StepFilteredClock implements Clock {
  readonly #clock: Clock;
  readonly #onStep: (stepMs: number) => void;
  /**
   * `wallMs() - monotonicMs()` of the underlying clock, as last measured. A change in this offset reveals a wall clock jump.
   * `#asleepMs` holds `bootMs() - monotonicMs()`, which grows while the machine is suspended.
   */
  #wallAheadMs: number;
  #asleepMs: number;
  /**
   * The net size of the recent wall clock steps, negative if the clock moved backward. While the value is positive, `wallMs`
   * subtracts it to hide the forward step. `#pendingSinceMs` is the monotonic time of the latest step.
   */
  #pendingStepMs = 0;
  #pendingSinceMs = 0;
  /** The total of the wall clock's jumps that a suspension explains. */
  #suspendedMs = 0;

  /** @param onStep called with the size of each clock step in milliseconds */
  constructor(clock: Clock, onStep: (stepMs: number) => void) {
    this.#clock = clock;
    this.#onStep = onStep;
    const nowMs = clock.monotonicMs();
    this.#wallAheadMs = clock.wallMs() - nowMs;
    this.#asleepMs = clock.bootMs() - nowMs;
  }

  wallMs(): number {
    const wallMs = this.#clock.wallMs();
    const nowMs = this.#clock.monotonicMs();
    const aheadMs = wallMs - nowMs;
    if (Math.abs(aheadMs - this.#wallAheadMs) > stepMsMin) this.#moved(aheadMs - this.#wallAheadMs, nowMs);
    this.#wallAheadMs = aheadMs;
    if (nowMs - this.#pendingSinceMs >= acceptAfterMs) this.#pendingStepMs = 0;
    return wallMs - Math.max(0, this.#pendingStepMs);
  }

  /** Returns the monotonic time plus the suspensions that `wallMs` has detected. It is cheaper and more precise than `bootMs`. */
  elapsedMs(): number {
    return this.#clock.monotonicMs() + this.#suspendedMs;
  }

  /** Reads the clock once a second until disposed, so that a clock step is detected promptly even if no other code reads the time. */
  watch(): Disposable {
    return this.every(watchMs, () => this.wallMs());
  }

  #moved(byMs: number, nowMs: number): void {
    const asleepMs = this.#clock.bootMs() - nowMs;
    const sleptMs = asleepMs - this.#asleepMs;
    this.#asleepMs = asleepMs;
    const stepMs = byMs - (sleptMs < noiseMs ? 0 : sleptMs);
    if (Math.abs(stepMs) <= stepMsMin) {
      this.#suspendedMs += byMs;
      return;
    }
    const pendingStepMs = this.#pendingStepMs + stepMs;
    this.#pendingStepMs = Math.abs(pendingStepMs) < noiseMs ? 0 : pendingStepMs;
    this.#pendingSinceMs = nowMs;
    this.#onStep(stepMs);
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }
  bootMs(): number {
    return this.#clock.bootMs();
  }
  soon(run: () => void): void {
    this.#clock.soon(run);
  }
  after(...timer: Parameters<Clock['after']>): Scheduled {
    return this.#clock.after(...timer);
  }
  every(...timer: Parameters<Clock['every']>): Scheduled {
    return this.#clock.every(...timer);
  }
}
