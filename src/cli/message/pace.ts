import { setTimeout } from 'node:timers/promises';

/**
 * The number of batches to send per second when a rate limit is set. The value is a compromise: fewer batches would make the
 * traffic bursty, and more batches would add overhead.
 */
const turnsPerSecond = 10;

/**
 * A rate limiter that spreads messages evenly over time. If the sender falls behind, the limiter does not allow a burst to catch
 * up.
 */
export class Pace {
  readonly #gapMs: number;
  /** Maximum number of messages per batch. */
  readonly turnMax: number;
  #freeMs = 0;

  /** @param rate messages per second, or undefined for no limit */
  constructor(rate: number | undefined) {
    this.#gapMs = rate === undefined ? 0 : 1000 / rate;
    this.turnMax = rate === undefined ? Infinity : Math.ceil(rate / turnsPerSecond);
  }

  /** Waits until a batch with the given number of messages may be sent. Rejects if the signal is aborted. */
  async turn(messages: number, signal?: AbortSignal): Promise<void> {
    const nowMs = performance.now();
    const turnMs = Math.max(nowMs, this.#freeMs);
    this.#freeMs = turnMs + messages * this.#gapMs;
    if (turnMs > nowMs) await setTimeout(turnMs - nowMs, undefined, { signal });
  }
}
