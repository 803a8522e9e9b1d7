import type { Clock } from '../runtime/clock.ts';

/** How often the event loop delay is sampled. */
const checkIntervalMs = 100;
/** A peak in the event loop delay is reported for at least this long, so that every scraper and dashboard sees it. */
const keptMs = 15_000;

/** Tracks the maximum event loop delay of this process over the last 15 to 30 seconds. */
export class EventLoopDelay implements Disposable {
  readonly #timer: Disposable;
  #sampledAtMs: number;
  #begunAtMs: number;
  #worstMs = 0;
  #worstBeforeMs = 0;

  constructor(clock: Clock) {
    this.#sampledAtMs = clock.monotonicMs();
    this.#begunAtMs = this.#sampledAtMs;
    // Use a plain timer, because Node's `monitorEventLoopDelay` would wake an idle process one extra time per sample.
    this.#timer = clock.every(checkIntervalMs, () => this.#sample(clock.monotonicMs()));
  }

  get worstMs(): number {
    return Math.max(this.#worstMs, this.#worstBeforeMs);
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }

  #sample(nowMs: number): void {
    if (nowMs - this.#begunAtMs > keptMs) {
      this.#begunAtMs = nowMs;
      this.#worstBeforeMs = this.#worstMs;
      this.#worstMs = 0;
    }
    this.#worstMs = Math.max(this.#worstMs, nowMs - this.#sampledAtMs - checkIntervalMs);
    this.#sampledAtMs = nowMs;
  }
}
