import { FlotillaError } from '../errors/flotilla-error.ts';
import { delay, type Clock } from '../runtime/clock.ts';
import type { ObjectStore } from '../runtime/object-store.ts';

/** How long a request is retried. Until the first success, the limit is short, because the endpoint may be mistyped. */
export const retryForMs = { first: 30_000, later: 10 * 60_000 } as const;
const backoffMs = { min: 250, max: 10_000 } as const;
const reportIntervalMs = 10_000;

/** Retries the requests that fail transiently, so that a long command survives an outage of the store. */
export class RetryingStore implements ObjectStore {
  readonly #store: ObjectStore;
  readonly #clock: Clock;
  readonly #report: (text: string) => void;
  #limitMs: number = retryForMs.first;
  #reportedMs = -Infinity;

  constructor(store: ObjectStore, clock: Clock, report: (text: string) => void) {
    this.#store = store;
    this.#clock = clock;
    this.#report = report;
  }

  readonly get: ObjectStore['get'] = (key, signal, range) =>
    this.#retry(signal, () => this.#store.get(key, signal, range));
  readonly list: ObjectStore['list'] = (request, signal) =>
    this.#retry(signal, () => this.#store.list(request, signal));
  /** A write is not retried, because the store has taken over its data. */
  readonly put: ObjectStore['put'] = (...request) => this.#store.put(...request);
  readonly delete: ObjectStore['delete'] = (...request) => this.#store.delete(...request);

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#store[Symbol.asyncDispose]();
  }

  async #retry<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
    const startMs = this.#clock.monotonicMs();
    for (let waitMs: number = backoffMs.min; ; waitMs = Math.min(2 * waitMs, backoffMs.max)) {
      try {
        const result = await request();
        this.#limitMs = retryForMs.later;
        return result;
      } catch (error) {
        const nowMs = this.#clock.monotonicMs();
        const leftMs = startMs + this.#limitMs - nowMs;
        if (!FlotillaError.is(error, 'STORAGE_FAILED') || leftMs <= 0 || signal.aborted) throw error;
        if (nowMs - this.#reportedMs >= reportIntervalMs) {
          this.#reportedMs = nowMs;
          this.#report(`${error.message}; retrying for up to ${Math.ceil(leftMs / 1000)} s`);
        }
        await delay(this.#clock, Math.min(waitMs, leftMs), signal);
      }
    }
  }
}
