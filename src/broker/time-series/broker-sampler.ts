import { DurationHistogram } from '../../metrics/duration-histogram.ts';
import type { SendTimes } from '../../metrics/send-times.ts';
import type { BrokerMeasure } from '../../model/history.ts';

export interface BrokerSources {
  readonly sendTimes: Pick<SendTimes, 'done' | 'failures'>;
  readonly syncTimes: () => DurationHistogram;
  /** Returns the number of entries by which the slowest follower is behind, or undefined if this broker is not the leader. */
  readonly replicationLag: () => number | undefined;
}

/** Turns a broker's cumulative histograms into the latency and failure rate of each interval. */
export class BrokerSampler {
  readonly #sources: BrokerSources;
  #sends = new DurationHistogram();
  #syncs = new DurationHistogram();
  #failures = 0;

  constructor(sources: BrokerSources) {
    this.#sources = sources;
  }

  /** Returns the values since the previous call. A latency is NaN if nothing was measured. */
  take(seconds: number): Record<BrokerMeasure, number> {
    const { sendTimes, syncTimes, replicationLag } = this.#sources;
    const [allSends, allSyncs] = [sendTimes.done.copy(), syncTimes().copy()];
    const [sends, syncs] = [allSends.since(this.#sends), allSyncs.since(this.#syncs)];
    const failures = sendTimes.failures - this.#failures;
    [this.#sends, this.#syncs, this.#failures] = [allSends, allSyncs, sendTimes.failures];
    return {
      sendP50Ms: sends.quantileMs(0.5) ?? NaN,
      sendP99Ms: sends.quantileMs(0.99) ?? NaN,
      failedSends: failures / seconds,
      syncP99Ms: syncs.quantileMs(0.99) ?? NaN,
      replicationLag: replicationLag() ?? NaN,
    };
  }
}
