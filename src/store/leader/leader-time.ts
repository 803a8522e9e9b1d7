import type { Clock } from '../../runtime/clock.ts';

/**
 * The largest lead over the wall clock that the leader's clock corrects. While its lead is below this limit, the leader's clock
 * runs slower until the wall clock catches up.
 */
const slewMsMax = 60_000;
const slewRate = 0.9;
const jumpMsMin = 1_000;

/**
 * Creates the leader's clock for one Raft term, in ms since 1970. Leases and polls expire by this clock, which follows the wall
 * clock but never goes back and never stops (R46).
 *
 * The wall clock may be set back, or may be behind the previous leader's clock. If the leader's clock stopped until the wall
 * clock caught up, leased messages would stay hidden for that long. Instead, the leader's clock keeps advancing with the
 * monotonic clock. It runs slightly slower if the difference is small enough to be drift.
 * @param afterMs the newest timestamp in the replicated state
 * @param onJump called with the new time and the size of the jump when the wall clock jumps forward, before any caller sees that
 * time
 */
export function leaderTime(
  clock: Pick<Clock, 'wallMs' | 'monotonicMs'>,
  afterMs: number,
  onJump: (nowMs: number, byMs: number) => void,
): () => number {
  let timeMs = Math.max(afterMs, clock.wallMs());
  let readAtMs = clock.monotonicMs();
  return () => {
    const nowMs = clock.monotonicMs();
    const wallMs = clock.wallMs();
    const passedMs = nowMs - readAtMs;
    const aheadMs = timeMs + passedMs - wallMs;
    timeMs += passedMs * (aheadMs > 0 && aheadMs < slewMsMax ? slewRate : 1);
    readAtMs = nowMs;
    if (aheadMs < -jumpMsMin) onJump(wallMs, -aheadMs);
    timeMs = Math.max(timeMs, wallMs);
    return Math.floor(timeMs);
  };
}

/** Derives the two clocks of a `SessionContext` from the leader's time. */
export class SessionClocks {
  readonly #now: () => number;
  #lastMs: number;
  #jumpedMs = 0;

  /** @param afterMs the newest timestamp in the replicated state */
  constructor(now: () => number, afterMs: number) {
    this.#now = now;
    this.#lastMs = afterMs;
  }

  readonly clock = (): number => {
    this.#lastMs = Math.max(this.#lastMs, Math.floor(this.#now()));
    return this.#lastMs;
  };

  readonly steadyClock = (): number => {
    // Read the clock first, because that may detect a jump, which changes `#jumpedMs`.
    const nowMs = this.clock();
    return nowMs - this.#jumpedMs;
  };

  jumped(byMs: number): void {
    this.#jumpedMs += byMs;
  }
}
