import { seconds } from '../../report/format.ts';
import type { Ack, RunLedger } from './ledger.ts';

/** Measures the time from a fault to the next acknowledged send. */
export class FailoverMeter implements Disposable {
  readonly #isUsed: () => boolean;
  readonly #stop: () => void;
  readonly #samples: number[] = [];
  #pending: { faultAt: number; goneAt: number; broker: string; done: (ms: number) => void } | undefined;

  /**
   * @param counts whether an acknowledgement belongs to the measured broker group
   * @param isUsed whether that group currently accepts new messages
   */
  constructor(
    ledger: RunLedger,
    counts: (ack: Ack) => boolean = () => true,
    isUsed: () => boolean = () => true,
  ) {
    this.#isUsed = isUsed;
    this.#stop = ledger.onAck((ack) => {
      if (this.#pending !== undefined && counts(ack)) this.#see(ack);
    });
  }

  /** All completed measurements, in ms. */
  get samples(): readonly number[] {
    return this.#samples;
  }

  /**
   * Measures from `faultAt` (a `performance.now()` time) to the first acknowledgement through another broker. Only sends that
   * began after `goneAt`, when the broker was certainly down, count, so responses already in flight are ignored. Returns
   * undefined on timeout, or if the group accepts no new messages.
   */
  async measure(
    broker: string,
    times: { faultAt: number; goneAt: number },
    timeoutMs: number,
  ): Promise<number | undefined> {
    if (!this.#isUsed()) return undefined;
    let timer: NodeJS.Timeout | undefined;
    const measured = new Promise<number>((done) => {
      this.#pending = { ...times, broker, done };
    });
    const late = new Promise<undefined>((resolve) => {
      timer = setTimeout(() => resolve(undefined), timeoutMs);
    });
    const result = await Promise.race([measured, late]);
    clearTimeout(timer);
    this.#pending = undefined;
    if (result !== undefined) this.#samples.push(result);
    return result;
  }

  [Symbol.dispose](): void {
    this.#stop();
  }

  #see(ack: Ack): void {
    const pending = this.#pending;
    if (pending === undefined || ack.invokedAt < pending.goneAt || ack.broker === pending.broker) return;
    this.#pending = undefined;
    pending.done(ack.acknowledgedAt - pending.faultAt);
  }
}

export function failoverText(ms: number | undefined): string {
  return ms === undefined
    ? 'no acknowledgement after the fault'
    : `next acknowledgement after ${seconds(ms)}`;
}

/** Returns the median and the maximum, which are NaN without samples. */
export function summarize(samples: readonly number[]): { median: number; worst: number } {
  const sorted = [...samples].sort((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  const lower = sorted.length % 2 === 0 ? (sorted[middle - 1] ?? Number.NaN) : upper;
  return { median: (lower + upper) / 2, worst: sorted.at(-1) ?? Number.NaN };
}
