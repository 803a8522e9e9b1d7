import type { Sample } from '../model.ts';

export const trendMs: number = 15 * 60_000;
/**
 * The resolution of a time series. If samples arrive more often than this, a new sample replaces the latest sample instead of
 * being appended.
 */
const stepMs = 2000;
const seriesMax = 1000;

/**
 * Keeps the last 15 minutes of the time series that the dashboard's charts show. Samples are collected only while a visitor has a
 * page open.
 */
export class Trends {
  /**
   * The samples of each time series, by name. The map is ordered by last update, so the stalest series comes first and is evicted
   * first.
   */
  readonly #series = new Map<string, Sample[]>();

  /** Adds a sample to the named time series, unless the value is undefined. Returns all retained samples of that series. */
  note(name: string, value: number | undefined, atMs: number): readonly Sample[] {
    const samples = this.#series.get(name) ?? [];
    if (value === undefined) return samples;
    const beforeLast = samples.at(-2);
    if (beforeLast !== undefined && atMs - beforeLast.atMs < stepMs) samples.pop();
    samples.push({ atMs, value });
    while ((samples[0]?.atMs ?? atMs) < atMs - trendMs) samples.shift();
    this.#series.delete(name);
    this.#series.set(name, samples);
    const [oldest] = this.#series.keys();
    if (this.#series.size > seriesMax && oldest !== undefined) this.#series.delete(oldest);
    return [...samples];
  }
}
