/** The wall clock is considered to have jumped if it deviates from the monotonic clock or the log's timestamps by more than this. */
const jumpMs = 10_000;

/** The wall clock, the monotonic clock and the log's newest timestamp, all read at the same instant. */
export interface Moment {
  readonly wallMs: number;
  readonly monotonicMs: number;
  /** The timestamp that the leader stored in the newest applied log entry. */
  readonly storedMs: number;
}

/** How fast the two clocks may drift apart without being distrusted. NTP slews a clock by at most half this rate. */
const driftRate = 0.001;
/** Even a small jump is distrusted for this long, unless the retention is shorter. */
const distrustMinMs = 3_600_000;
const samplesMax = 1024;

/** An amount by which the wall clock may be wrong, and the monotonic time at which that was noticed. */
interface Shift {
  readonly byMs: number;
  readonly sinceMs: number;
}
const noShift: Shift = { byMs: 0, sinceMs: 0 };

/**
 * Decides how old messages are, because a clock jump must not delete data (S10). Two kinds of time do not count towards an age:
 *
 * - A jump of the wall clock relative to the monotonic clock.
 * - The gap by which the wall clock was ahead of the log when they were last compared. The log may just have been idle, but a wrong
 * clock looks the same.
 *
 * Each is distrusted for its own length (one day for a one-day gap), and at most for the retention in question, after which every
 * earlier message has really reached that age. Messages with timestamps ahead of the wall clock age by the monotonic clock.
 */
export class ClockFence {
  readonly #maxAgeMs: number;
  /** The trusted difference between the wall clock and the monotonic clock. */
  #offsetMs: number;
  #observedMs: number;
  #gap = noShift;
  #jump = noShift;
  /** Moments at which the log was ahead of the wall clock, oldest first. Older ones are thinned out. */
  #samples: Moment[] = [];

  constructor(began: Moment, maxAgeMs: number) {
    this.#maxAgeMs = maxAgeMs;
    this.#offsetMs = began.wallMs - began.monotonicMs;
    this.#observedMs = began.monotonicMs;
    this.compare(began);
  }

  /** Compares the wall clock with a timestamp that this process did not write. */
  compare({ wallMs, monotonicMs, storedMs }: Moment): void {
    const byMs = wallMs - storedMs;
    this.#gap = storedMs === 0 || byMs <= jumpMs ? noShift : { byMs, sinceMs: monotonicMs };
  }

  /**
   * Accounts for a clock correction in the log. A backward jump cancels as much distrusted time, and the `revertedMs` of a forward
   * jump need no distrust, because the timeline excludes them from every age.
   */
  corrected(now: Moment, revertedMs: number): void {
    this.#observe(now);
    const { jump, gap } = this.#distrusted(now, Infinity);
    const byMs = jump + gap - revertedMs;
    this.#gap = byMs <= jumpMs ? noShift : { byMs, sinceMs: now.monotonicMs };
    this.#offsetMs += jump;
    this.#jump = noShift;
    this.#samples = [];
  }

  /** Observes the clocks. Returns the reason why old segments may be deleted late, or undefined if the wall clock is trusted. */
  doubt(now: Moment): string | undefined {
    this.#observe(now);
    const { jump, gap } = this.#distrusted(now, this.#maxAgeMs);
    if (jump !== 0) return `the wall clock moved by ${Math.round(jump)} ms relative to the monotonic clock`;
    if (now.storedMs - now.wallMs > jumpMs)
      return `the log has timestamps ${Math.round(now.storedMs - now.wallMs)} ms ahead of the wall clock`;
    if (gap !== 0)
      return `the wall clock was ${Math.round(gap)} ms ahead of the log when this broker became leader`;
    return undefined;
  }

  /** Returns the wall clock time without the time that is distrusted for a retention of `ageMs`. `doubt` must have observed `now`. */
  trustedMs(now: Moment, ageMs: number): number {
    const { jump, gap } = this.#distrusted(now, ageMs);
    return now.wallMs - Math.max(0, jump) - gap;
  }

  /** Returns the newest store time of the messages that have reached an age. */
  cutoffMs(now: Moment, ageMs: number): number {
    const seen = this.#samples.findLast(({ monotonicMs }) => now.monotonicMs - monotonicMs >= ageMs);
    return Math.max(this.trustedMs(now, ageMs) - ageMs, (seen?.storedMs ?? -Infinity) - 1);
  }

  #distrusted({ monotonicMs }: Moment, ageMs: number): { readonly jump: number; readonly gap: number } {
    const [jump, gap] = [this.#jump, this.#gap];
    return {
      jump: monotonicMs - jump.sinceMs < ageMs ? jump.byMs : 0,
      gap: monotonicMs - gap.sinceMs < Math.min(gap.byMs, ageMs) ? gap.byMs : 0,
    };
  }

  #observe(now: Moment): void {
    const { wallMs, monotonicMs } = now;
    const byMs = wallMs - monotonicMs - this.#offsetMs;
    const changeMs = byMs - this.#jump.byMs;
    const driftMs = (monotonicMs - this.#observedMs) * driftRate;
    this.#observedMs = monotonicMs;
    if (Math.abs(changeMs) <= jumpMs + driftMs)
      this.#offsetMs += Math.max(-driftMs, Math.min(driftMs, changeMs));
    else this.#jump = Math.abs(byMs) <= jumpMs ? noShift : { byMs, sinceMs: monotonicMs };
    if (monotonicMs - this.#jump.sinceMs >= Math.max(distrustMinMs, Math.abs(this.#jump.byMs))) {
      this.#offsetMs += this.#jump.byMs;
      this.#jump = noShift;
    }
    this.#sample(now);
  }

  #sample(now: Moment): void {
    if (now.storedMs - now.wallMs <= jumpMs || now.storedMs === this.#samples.at(-1)?.storedMs) return;
    if (this.#samples.push(now) < samplesMax) return;
    // Keep samples whose distance is at least 5 % of their age.
    let keptMs = -Infinity;
    this.#samples = this.#samples.filter(({ monotonicMs }) => {
      if (20 * (monotonicMs - keptMs) < now.monotonicMs - monotonicMs) return false;
      keptMs = monotonicMs;
      return true;
    });
  }
}
