import type { Timeline } from '../../../store/timeline.ts';
import type { RetentionDeps } from './context.ts';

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
/**
 * Retention logs a warning once it has distrusted the wall clock for this long. A shorter period of distrust is normal when a
 * broker becomes leader after a few minutes without writes.
 */
const doubtWarningMs = 600_000;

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

/** The time by which one retention check measures ages. It is valid until the next observation. */
export interface TrustedTime {
  readonly now: Moment;
  readonly fence: ClockFence;
  readonly timeline: Timeline;
  readonly doubt: string | undefined;
}

/** Keeps a replica's clock fence up to date across elections and clock corrections, and logs a lasting distrust. */
export class ClockObserver {
  readonly #deps: RetentionDeps;
  #fence: ClockFence | undefined;
  /** The clock corrections that the fence has accounted for. */
  #timeline: Timeline;
  #hasLed = false;
  #doubt: string | undefined;
  /** Set while retention distrusts the wall clock. Holds the monotonic time at which that began, and whether a warning was logged. */
  #doubted: { readonly sinceMs: number; readonly isLogged: boolean } | undefined;
  /** The newest timestamp that the log held when this broker last was a follower. */
  #storedBeforeMs: number;

  constructor(deps: RetentionDeps) {
    this.#deps = deps;
    this.#storedBeforeMs = deps.store.state.lastTimestampMs;
    this.#timeline = deps.store.state.timeline;
  }

  get doubt(): string | undefined {
    return this.#doubt;
  }

  /** Reads the clocks. Returns undefined on a follower. */
  observe(isLeader: boolean): TrustedTime | undefined {
    const { settings } = this.#deps;
    if (this.#fence === undefined && !this.#deps.hasLeader()) return undefined;
    const now = this.#now();
    const fence = (this.#fence ??= new ClockFence(
      { ...now, storedMs: this.#storedBeforeMs },
      settings.maxAgeMs,
    ));
    if (isLeader) this.#followCorrections(fence, now);
    const doubt = fence.doubt(now);
    if (!isLeader) {
      this.#doubt = undefined;
      this.#doubted = undefined;
      // Once this broker has led, the log may carry its own time, which cannot confirm its clock.
      if (!this.#hasLed && now.storedMs !== this.#storedBeforeMs) fence.compare(now);
      this.#storedBeforeMs = now.storedMs;
      return undefined;
    }
    this.#hasLed = true;
    this.#doubt = doubt;
    this.#logDoubt(now.monotonicMs);
    return { now, fence, timeline: this.#timeline, doubt };
  }

  /** Updates only `doubt`. A check in progress still reads the fence, so a clock correction must wait for `observe`. */
  refreshDoubt(): void {
    const now = this.#now();
    this.#doubt = this.#deps.leader() && this.#fence?.doubt(now);
    if (this.#deps.leader() !== undefined) this.#logDoubt(now.monotonicMs);
  }

  #followCorrections(fence: ClockFence, now: Moment): void {
    const { timeline } = this.#deps.store.state;
    // Installing a snapshot replaces even an empty timeline.
    if (timeline === this.#timeline || timeline.isEmpty) return;
    const byMs = this.#timeline.offsetMs - timeline.offsetMs;
    this.#timeline = timeline;
    fence.corrected(now, Math.max(0, byMs));
    if (byMs !== 0)
      this.#deps.logger.warn({ byMs }, 'the clock was corrected; store times follow the new time');
  }

  #logDoubt(nowMs: number): void {
    const { logger } = this.#deps;
    const doubt = this.#doubt;
    if (doubt === undefined) {
      if (this.#doubted?.isLogged === true)
        logger.info({}, 'the clock is trusted again; age-based retention has resumed');
      this.#doubted = undefined;
      return;
    }
    const { sinceMs, isLogged } = (this.#doubted ??= { sinceMs: nowMs, isLogged: false });
    if (isLogged || nowMs - sinceMs < doubtWarningMs) return;
    this.#doubted = { sinceMs, isLogged: true };
    logger.warn(
      { doubt },
      'the clock may be wrong; age-based retention is delayed until it is trusted again',
    );
  }

  #now(): Moment {
    const { clock, store } = this.#deps;
    return {
      wallMs: clock.wallMs(),
      monotonicMs: clock.monotonicMs(),
      storedMs: store.state.lastTimestampMs,
    };
  }
}
