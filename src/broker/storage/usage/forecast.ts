const sampleMs = 10_000;
const windowMs = 3_600_000;
const horizonMs = 365 * 86_400_000;

interface Sample {
  readonly atMs: number;
  readonly freeBytes: number;
}

/** Extrapolates when the space for backlogs runs out, from up to one hour of samples. */
export class Forecast {
  readonly #samples: Sample[] = [];

  add(atMs: number, freeBytes: number): void {
    if (atMs - (this.#samples.at(-1)?.atMs ?? -Infinity) < sampleMs) return;
    this.#samples.push({ atMs, freeBytes });
    if (this.#samples.length > windowMs / sampleMs) this.#samples.shift();
  }

  clear(): void {
    this.#samples.length = 0;
  }

  /** Returns undefined if the space is not shrinking, or lasts for more than a year. */
  fullInMs(nowMs: number, freeBytes: number): number | undefined {
    if (freeBytes <= 0) return 0;
    const [first] = this.#samples;
    if (first === undefined || nowMs - first.atMs < sampleMs || freeBytes >= first.freeBytes)
      return undefined;
    const leftMs = Math.round((freeBytes * (nowMs - first.atMs)) / (first.freeBytes - freeBytes));
    return leftMs > horizonMs ? undefined : leftMs;
  }
}
