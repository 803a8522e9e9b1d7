import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers';

/** Once an event loop iteration has lasted this long, further message handlers wait for the next iteration. */
const sliceMs = 20;
/** An event loop iteration that takes longer than this counts as blocked. The next iteration then starts fewer message handlers. */
const blockedMs = 500;

/**
 * Limits how many message handlers start in one event loop iteration. Even if handlers block the event loop, the process can then
 * send acks, renew leases and handle signals between iterations.
 *
 * The budget limits both the elapsed time and the number of handlers. Time alone would not be enough, because a handler may begin
 * to block only after its first `await`. The allowed number starts at one, and doubles as long as iterations stay short.
 */
export class TurnBudget {
  readonly #onTurn: () => void;
  #limit = 1;
  #started = 0;
  #startMs = 0;

  /** @param onTurn called in a later event loop iteration, when more handlers may start */
  constructor(onTurn: () => void) {
    this.#onTurn = onTurn;
  }

  allows(nowMs: number): boolean {
    return this.#started === 0 || (this.#started < this.#limit && nowMs - this.#startMs < sliceMs);
  }

  spend(nowMs: number): void {
    this.#started += 1;
    if (this.#started > 1) return;
    this.#startMs = nowMs;
    setImmediate(() => this.#end());
  }

  #end(): void {
    const tookMs = performance.now() - this.#startMs;
    if (tookMs <= blockedMs) {
      this.#limit = Math.max(this.#limit, 2 * this.#started);
      this.#next();
      return;
    }
    this.#limit = Math.max(1, Math.floor((this.#started * blockedMs) / tookMs));
    // Wait for one more iteration, because the event loop has not polled for I/O and signals since the handlers blocked it.
    setImmediate(() => this.#next());
  }

  #next(): void {
    this.#started = 0;
    this.#onTurn();
  }
}
