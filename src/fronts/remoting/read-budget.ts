import { readTurnMs } from '../../net/memory/read-limiter.ts';
import type { Clock } from '../../runtime/clock.ts';

/**
 * Bounds the time for which one turn of the event loop serves classic requests. Node.js reads up to 2 MiB from each socket before it
 * runs a timer. With small requests, that would delay Raft's heartbeats and the other connections by seconds.
 */
export class ReadBudget {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  #firstReadMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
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
    this.#firstReadMs = undefined;
    for (const resume of this.#waiting) resume();
    this.#waiting.clear();
  };
}
