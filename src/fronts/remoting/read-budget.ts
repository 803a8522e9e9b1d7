import { readTurnMs } from '../../net/memory/read-limiter.ts';
import type { Clock } from '../../runtime/clock.ts';

/** The server counts as busy for this long after a turn has used up the budget. */
const busyAfterMs = 5000;

/**
 * Bounds the time for which one turn of the event loop serves classic requests. Node.js reads up to 2 MiB from each socket before it
 * runs a timer. With small requests, that would delay Raft's heartbeats and the other connections by seconds.
 */
export class ReadBudget {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #firstReadMs: number | undefined;
  #busySinceMs = 0;
  #busyUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns how long the server has been too busy to read requests at once, or 0 if it is not. */
  busyMs(nowMs: number): number {
    return nowMs < this.#busyUntilMs ? nowMs - this.#busySinceMs : 0;
  }

  /** Called for each chunk. Returns true if its connection must then stop reading until `resume` is called in the next turn. */
  defers(nowMs: number, resume: () => void): boolean {
    if (this.#firstReadMs === undefined) {
      this.#firstReadMs = nowMs;
      this.#clock.soon(this.#endTurn);
    }
    if (nowMs - this.#firstReadMs <= readTurnMs) return false;
    this.#waiting.add(resume);
    return true;
  }

  readonly #endTurn = (): void => {
    const nowMs = this.#clock.monotonicMs();
    const startMs = this.#firstReadMs ?? nowMs;
    this.#firstReadMs = undefined;
    if (nowMs - startMs <= readTurnMs) return;
    if (startMs >= this.#busyUntilMs) this.#busySinceMs = startMs;
    this.#busyUntilMs = nowMs + busyAfterMs;
    for (const resume of this.#waiting) resume();
    this.#waiting.clear();
  };
}
