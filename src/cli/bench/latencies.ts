import { createHistogram } from 'node:perf_hooks';

/** The latency percentiles of one benchmark run, in milliseconds. */
export interface LatencyFigures {
  readonly p50Ms: number;
  readonly p90Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  readonly maxMs: number;
}

const micros = 1000;

/**
 * The number of lines that the .hgrm output has for each range of percentiles. As in HdrHistogram, each range is half as wide as
 * the previous range: 0 to 50, 50 to 75, 75 to 87.5, and so on.
 */
const ticksPerHalf = 5;

/** Records latencies with a precision of three significant digits. */
export class Latencies {
  readonly #histogram = createHistogram({ figures: 3 });

  add(ms: number): void {
    this.#histogram.record(Math.max(1, Math.round(ms * micros)));
  }

  get count(): number {
    return this.#histogram.count;
  }

  /** Returns the percentiles, or undefined if no latency has been recorded. */
  figures(): LatencyFigures | undefined {
    if (this.count === 0) return undefined;
    const at = (percent: number): number => this.#histogram.percentile(percent) / micros;
    return {
      p50Ms: at(50),
      p90Ms: at(90),
      p99Ms: at(99),
      p999Ms: at(99.9),
      maxMs: this.#histogram.max / micros,
    };
  }

  /** Returns the full distribution in milliseconds, in HdrHistogram's text format (.hgrm). */
  distribution(): string {
    const { max, mean, stddev } = this.#histogram;
    const ms = (value: number): string => (value / micros).toFixed(3).padStart(12);
    const lines = ['       Value     Percentile TotalCount 1/(1-Percentile)', ''];
    for (let slower = 1; slower * this.count >= 1; slower /= 2)
      for (let tick = 0; tick < ticksPerHalf; tick++) {
        const rest = slower * (1 - tick / ticksPerHalf / 2);
        const messages = Math.max(1, Math.round((1 - rest) * this.count));
        const value = this.#histogram.percentile((100 * messages) / this.count);
        lines.push(
          `${ms(value)} ${(1 - rest).toFixed(12)} ${String(messages).padStart(10)} ${(1 / rest).toFixed(2).padStart(14)}`,
        );
      }
    lines.push(`${ms(max)} ${(1).toFixed(12)} ${String(this.count).padStart(10)}`);
    lines.push(`#[Mean    = ${ms(mean)}, StdDeviation   = ${ms(stddev)}]`);
    lines.push(`#[Max     = ${ms(max)}, Total count    = ${String(this.count).padStart(12)}]`);
    return `${lines.join('\n')}\n`;
  }
}
