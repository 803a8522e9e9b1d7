import type { Clock } from '../../runtime/clock.ts';

const checkIntervalMs = 1000;

/**
 * Detects that the machine was suspended (R17), by comparing two clocks. The monotonic clock stops during a suspension, but the
 * time since boot keeps advancing.
 */
export class SuspendWatch {
  readonly #clock: Clock;
  readonly #toleranceMs: number;
  #nextCheckMs: number;
  #aheadMs: number;

  constructor(clock: Clock, toleranceMs: number) {
    this.#clock = clock;
    this.#toleranceMs = toleranceMs;
    const nowMs = clock.monotonicMs();
    this.#nextCheckMs = nowMs + checkIntervalMs;
    this.#aheadMs = clock.bootMs() - nowMs;
  }

  /**
   * Returns true once after each machine suspension. It compares the clocks only once a second, so it is cheap to call on every
   * tick.
   */
  check(): boolean {
    return this.#clock.monotonicMs() >= this.#nextCheckMs && this.checkNow();
  }

  /**
   * Returns true once after each machine suspension. Unlike `check`, this method compares the clocks on every call. Short
   * suspensions add up, and are reported once their total exceeds the tolerance.
   */
  checkNow(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#nextCheckMs = nowMs + checkIntervalMs;
    const aheadMs = this.#clock.bootMs() - nowMs;
    if (Math.abs(aheadMs - this.#aheadMs) <= this.#toleranceMs) return false;
    this.#aheadMs = aheadMs;
    return true;
  }
}
