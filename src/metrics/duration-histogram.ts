/** Upper bounds of the buckets, in seconds. */
const boundsSeconds = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0015, 0.002, 0.003, 0.005, 0.0075, 0.01, 0.015, 0.025, 0.05, 0.1, 0.25,
  0.5, 1, 2.5, 5, 10,
] as const;

/**
 * The length of a histogram's backing array. The array holds a count for each of the 20 buckets, a count of the durations above
 * the last bucket, and the sum of all durations.
 */
export const histogramCells = 22;
const sumCell = histogramCells - 1;

/**
 * A histogram of durations, backed by an array that threads can share. Only one thread may add values. Other threads may read
 * without locking, because each array element is a single number.
 */
export class DurationHistogram {
  readonly #cells: Float64Array;

  constructor(cells: Float64Array = new Float64Array(histogramCells)) {
    this.#cells = cells;
  }

  add(ms: number): void {
    const seconds = ms / 1000;
    let bucket = 0;
    while (bucket < sumCell - 1 && seconds > (boundsSeconds[bucket] ?? 0)) bucket += 1;
    this.#cells[bucket] = (this.#cells[bucket] ?? 0) + 1;
    this.#cells[sumCell] = (this.#cells[sumCell] ?? 0) + seconds;
  }

  /** Adds the observations of another histogram. */
  merge(other: DurationHistogram): void {
    other.#cells.forEach((cell, at) => (this.#cells[at] = (this.#cells[at] ?? 0) + cell));
  }

  /** Returns a copy of the backing array, from which another process can construct the histogram. */
  toCells(): Float64Array {
    return this.#cells.slice();
  }

  get count(): number {
    return this.#cells.subarray(0, sumCell).reduce((sum, count) => sum + count, 0);
  }
  get sumSeconds(): number {
    return this.#cells[sumCell] ?? 0;
  }

  /** Yields each upper bound in seconds with its cumulative count, in ascending order. The last bound is Infinity. */
  *cumulative(): Generator<readonly [boundSeconds: number, count: number]> {
    let count = 0;
    for (let bucket = 0; bucket < sumCell; bucket++) {
      count += this.#cells[bucket] ?? 0;
      yield [boundsSeconds[bucket] ?? Infinity, count];
    }
  }

  /** Returns a copy of the histogram that later observations do not change. */
  copy(): DurationHistogram {
    return new DurationHistogram(this.#cells.slice());
  }

  /** Returns a histogram of only the observations added since `earlier`, which must be a copy of this histogram. */
  since(earlier: DurationHistogram): DurationHistogram {
    return new DurationHistogram(this.#cells.map((cell, at) => cell - (earlier.#cells[at] ?? 0)));
  }

  /**
   * Estimates a quantile of the durations, in ms, by linear interpolation within a bucket. Returns undefined if the histogram is
   * empty.
   * @param part the quantile, from 0 to 1
   */
  quantileMs(part: number): number | undefined {
    const wanted = this.count * part;
    if (wanted === 0) return undefined;
    let [low, below] = [0, 0];
    for (const [bound, count] of this.cumulative()) {
      // The overflow bucket has no upper bound, so report the highest finite bound.
      if (bound === Infinity) break;
      if (count >= wanted) return 1000 * (low + ((bound - low) * (wanted - below)) / (count - below));
      [low, below] = [bound, count];
    }
    return 1000 * low;
  }
}
