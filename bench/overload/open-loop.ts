import type { Client, Outcome } from './client.ts';

/** One request, including its retries. Times are from `performance.now()`. */
export interface Sample {
  readonly dueMs: number;
  /** How late the load generator started the request. */
  readonly lagMs: number;
  /** Infinity while the request is in flight. */
  endMs: number;
  outcome: Outcome | undefined;
}

const tickMs = 2;

/** Starts requests on a schedule, whether or not earlier ones have ended. */
export class OpenLoop implements Disposable {
  /** In the order of the schedule. */
  readonly samples: Sample[] = [];
  readonly #client: Client;
  readonly #timer = setInterval(() => this.#startDue(), tickMs);
  #intervalMs = Infinity;
  #nextMs = Infinity;

  constructor(client: Client) {
    this.#client = client;
  }

  setRate(perSecond: number): void {
    this.#startDue();
    this.#intervalMs = 1000 / perSecond;
    this.#nextMs = performance.now();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #startDue(): void {
    for (const nowMs = performance.now(); this.#nextMs <= nowMs; this.#nextMs += this.#intervalMs)
      void this.#start(this.#nextMs);
  }

  async #start(dueMs: number): Promise<void> {
    const sample: Sample = { dueMs, lagMs: performance.now() - dueMs, endMs: Infinity, outcome: undefined };
    this.samples.push(sample);
    sample.outcome = await this.#client.request();
    sample.endMs = performance.now();
  }
}
