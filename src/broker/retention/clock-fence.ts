/** The wall clock is considered to have jumped if it deviates from the monotonic clock or the log's timestamps by more than this. */
const jumpMs = 10_000;

/** The wall clock, the monotonic clock and the log's newest timestamp, all read at the same instant. */
export interface Moment {
  readonly wallMs: number;
  readonly monotonicMs: number;
  /** The timestamp that the leader stored in the newest applied log entry. */
  readonly storedMs: number;
}

/**
 * Decides whether a leader may use its wall clock for age-based retention, because a clock jump must not delete data (S10). The
 * wall clock is not trusted in these cases:
 *
 * - The wall clock has shifted relative to the monotonic clock since this broker became leader.
 * - The log holds timestamps that are ahead of the wall clock.
 * - The wall clock was ahead of the log's newest timestamp when this broker became leader. The log may just have been idle, but a
 * wrong clock looks the same. The distrust lasts as long as the gap (one hour for a one-hour gap), and at most `maxAgeMs`.
 */
export class ClockFence {
  readonly #began: Moment;
  readonly #graceMs: number;

  constructor(began: Moment, maxAgeMs: number) {
    this.#began = began;
    const aheadMs = began.wallMs - began.storedMs;
    this.#graceMs = began.storedMs === 0 || aheadMs <= jumpMs ? 0 : Math.min(aheadMs, maxAgeMs);
  }

  /** Returns the reason why retention must not trust the wall clock now, or undefined if the clock can be trusted. */
  doubt(now: Moment): string | undefined {
    const { wallMs, monotonicMs } = this.#began;
    const drift = now.wallMs - wallMs - (now.monotonicMs - monotonicMs);
    if (Math.abs(drift) > jumpMs)
      return `the wall clock moved by ${Math.round(drift)} ms relative to the monotonic clock`;
    if (now.storedMs - now.wallMs > jumpMs)
      return `the log has timestamps ${Math.round(now.storedMs - now.wallMs)} ms ahead of the wall clock`;
    if (now.monotonicMs - monotonicMs < this.#graceMs)
      return `the wall clock was ${Math.round(wallMs - this.#began.storedMs)} ms ahead of the log when this broker became leader`;
    return undefined;
  }
}
