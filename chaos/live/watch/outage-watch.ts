import { setTimeout as sleep } from 'node:timers/promises';
import type { HistoryWriter } from '../../history/recorder.ts';
import { statuses, type Replicas } from './leadership.ts';

const everyMs = 200;
/** Gateways let other broker groups stand in after 5 s at the earliest, and may see a new leader later than the harness. */
const noteworthyMs = 3_000;

/** Writes into the history for how long a broker group had no leader. */
export class OutageWatch implements AsyncDisposable {
  readonly #replicas: Replicas;
  readonly #brokerGroup: string;
  readonly #recorder: HistoryWriter;
  readonly #stop = new AbortController();
  readonly #ended: Promise<void>;
  #ledAt = performance.now();

  constructor(replicas: Replicas, brokerGroup: string, recorder: HistoryWriter) {
    this.#replicas = replicas;
    this.#brokerGroup = brokerGroup;
    this.#recorder = recorder;
    this.#ended = this.#run();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      if ((await statuses(this.#replicas)).some(({ role }) => role === 'leader')) this.#seeLeader();
      await sleep(everyMs, undefined, { signal }).catch(() => undefined);
    }
    // It may still have none.
    this.#seeLeader();
  }

  #seeLeader(): void {
    const ms = performance.now() - this.#ledAt;
    this.#ledAt += ms;
    if (ms < noteworthyMs) return;
    this.#recorder.write({ p: 'outage-watch', ph: 'info', f: 'outage', bg: this.#brokerGroup, r: { ms } });
  }
}
