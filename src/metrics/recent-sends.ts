import type { Clock } from '../runtime/clock.ts';
import type { DurationHistogram } from './duration-histogram.ts';
import type { SendTimes } from './send-times.ts';

/** Latency of the successful send requests in the last 5 to 10 seconds. */
interface SendLatency {
  readonly p50Ms: number;
  readonly p99Ms: number;
}

const checkIntervalMs = 5000;

/**
 * Computes the send latency of the last 5 to 10 seconds, so that a broker can report it without a Prometheus server. The class
 * copies the cumulative latency histogram every 5 seconds and keeps the last two copies. Subtracting the older copy from the live
 * histogram leaves the recent sends.
 */
export class RecentSends implements Disposable {
  readonly #sendTimes: SendTimes;
  readonly #timer: Disposable;
  #before: DurationHistogram;
  #last: DurationHistogram;

  constructor(clock: Clock, sendTimes: SendTimes) {
    this.#sendTimes = sendTimes;
    this.#last = sendTimes.done.copy();
    this.#before = this.#last;
    this.#timer = clock.every(checkIntervalMs, () => {
      this.#before = this.#last;
      this.#last = sendTimes.done.copy();
    });
  }

  /** The median and 99th percentile latency of recent sends, or undefined if no send succeeded in the last 5 to 10 seconds. */
  get latency(): SendLatency | undefined {
    const times = this.#sendTimes.done.since(this.#before);
    const [p50Ms, p99Ms] = [times.quantileMs(0.5), times.quantileMs(0.99)];
    return p50Ms === undefined || p99Ms === undefined ? undefined : { p50Ms, p99Ms };
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }
}
