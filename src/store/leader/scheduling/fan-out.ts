import type { Slicing } from './sweep.ts';

/** A set or map of the requests that wait for the same messages. */
interface Waiting<T> {
  readonly size: number;
  values(): Iterable<T>;
}

interface Pass {
  readonly steps: Iterator<void>;
  /** Whether messages have arrived since the pass began, so that another one must follow. */
  isOutdated: boolean;
}

/**
 * Serves the requests that new messages wake. A few are served at once. The others are served in slices, in which the collections
 * take turns, so that a topic with thousands of consumers delays neither Raft's heartbeats nor the other topics.
 */
export class FanOut {
  readonly #slicing: Slicing;
  /** Each turn of the event loop may serve this many requests at once, and as many deferred ones. */
  readonly #budget: number;
  readonly #passes = new Map<Waiting<unknown>, Pass>();
  #used = 0;
  #isScheduled = false;

  constructor(slicing: Slicing) {
    this.#slicing = slicing;
    this.#budget = Math.ceil(slicing.sliceItems / 2);
  }

  get isRunning(): boolean {
    return this.#passes.size > 0;
  }

  /** @param serve may be called for an item that has since left the collection */
  wake<T>(waiting: Waiting<T>, serve: (item: T) => void): void {
    if (waiting.size === 0) return;
    const pass = this.#passes.get(waiting);
    if (pass !== undefined) pass.isOutdated = true;
    else if (this.#used + waiting.size > this.#budget) this.#defer(waiting, serve);
    else {
      this.#used += waiting.size;
      // Renewing the budget early leaves half of it to every turn, without a callback per log entry.
      if (this.#used > this.#budget / 2) this.#schedule();
      for (const item of Array.from(waiting.values())) serve(item);
    }
  }

  #defer<T>(waiting: Waiting<T>, serve: (item: T) => void): void {
    function* steps(): Generator<void> {
      while (pass.isOutdated) {
        pass.isOutdated = false;
        for (const item of Array.from(waiting.values())) yield serve(item);
      }
    }
    const pass: Pass = { steps: steps(), isOutdated: true };
    this.#passes.set(waiting, pass);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#slicing.soon(() => this.#runSlice());
  }

  #runSlice(): void {
    this.#isScheduled = false;
    this.#used = 0;
    if (this.#slicing.isClosed?.() === true) return;
    let served = 0;
    for (const [waiting, pass] of this.#passes) {
      const { done } = pass.steps.next();
      this.#passes.delete(waiting);
      if (done === true) continue;
      this.#passes.set(waiting, pass);
      if (++served === this.#budget) return this.#schedule();
    }
  }
}
