/** How long a latency sample counts. */
const windowMs = 10_000;

/** Tracks the highest recent latency, so that one quick write does not make a slow disk look fast (R16). */
export class RecentLatency {
  #peakMs = 0;
  #peakAt = -Infinity;
  #lastMs = 0;
  #lastAt = -Infinity;

  get lastMs(): number {
    return this.#lastMs;
  }

  add(ms: number, now: number): void {
    this.#lastMs = ms;
    this.#lastAt = now;
    if (ms < this.#peakMs && now - this.#peakAt <= windowMs) return;
    this.#peakMs = ms;
    this.#peakAt = now;
  }

  /** Returns 0 if there is no recent sample. */
  peakMs(now: number): number {
    if (now - this.#peakAt <= windowMs) return this.#peakMs;
    return now - this.#lastAt <= windowMs ? this.#lastMs : 0;
  }
}
