import { DurationHistogram } from './duration-histogram.ts';
import type { HistogramSample } from './metrics.ts';

/**
 * Records the latency of RPC calls to this process, in one histogram per method and response code. Latency is measured from
 * receiving the complete request to sending the response.
 */
export class RpcTimes {
  /** Histograms by method and response code. Both come from fixed lists, so the number of series is bounded. */
  readonly #methods = new Map<string, Map<string, DurationHistogram>>();

  /** Returns a function that records the latency of calls to `method`. The caller should create that function once and reuse it. */
  of(method: string): (code: string, ms: number) => void {
    const byCode = this.#methods.get(method) ?? new Map<string, DurationHistogram>();
    this.#methods.set(method, byCode);
    return (code, ms) => {
      let times = byCode.get(code);
      if (times === undefined) byCode.set(code, (times = new DurationHistogram()));
      times.add(ms);
    };
  }

  *samples(): Generator<HistogramSample> {
    for (const [method, byCode] of this.#methods)
      for (const [code, times] of byCode) yield [{ method, code }, times];
  }
}
