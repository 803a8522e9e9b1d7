import type { Outcome } from '../errors/outcome.ts';
import { DurationHistogram } from './duration-histogram.ts';
import type { HistogramSample } from './metrics.ts';

/** Records the latency of send requests at a gateway, from arrival to response. Each outcome has its own histogram. */
export class SendTimes {
  readonly #times = {
    done: new DurationHistogram(),
    refused: new DurationHistogram(),
    unknown: new DurationHistogram(),
  };

  add(result: Outcome<unknown>['kind'], ms: number): void {
    this.#times[result].add(ms);
  }

  /** Adds the sends that another process has recorded, given as one of its `samples`. */
  merge([{ result }, added]: HistogramSample): void {
    for (const [own, times] of Object.entries(this.#times)) if (own === result) times.merge(added);
  }

  get done(): DurationHistogram {
    return this.#times.done;
  }

  /** The number of send requests that were refused, or whose outcome is unknown. */
  get failures(): number {
    return this.#times.refused.count + this.#times.unknown.count;
  }

  *samples(): Generator<HistogramSample> {
    for (const [result, times] of Object.entries(this.#times)) yield [{ result }, times];
  }
}
