import { createHistogram } from 'node:perf_hooks';
import type { Flotilla } from '../../src/client/index.ts';
import { toError } from '../../src/errors/flotilla-error.ts';
import { fixedRate, micros, percentiles } from '../support/load.ts';
import type { Numbers } from '../support/result.ts';
import { until } from '../support/until.ts';

const messagesPerSecond = 2000;
const bodyBytes = 200;

/** Sends to all topics in turn, and checks that their consumers receive every message. */
export class Traffic {
  readonly topics: readonly string[];
  readonly #client: Flotilla;
  /** The send time of each message that has not been received, by its sequence number. */
  readonly #undelivered = new Map<number, number>();
  readonly #latency = createHistogram();
  /** The number of deliveries that were not a message's first attempt. */
  redeliveries = 0;
  #sent = 0;
  #failure: Error | undefined;

  constructor(client: Flotilla, topics: readonly string[]) {
    this.#client = client;
    this.topics = topics;
  }

  startConsumers(): void {
    for (const topic of this.topics)
      this.#client
        .consumer(topic, { group: `forgotten-${topic}` })
        .run(({ value, attempt }) => this.#receive(value.readUInt32LE(), attempt))
        .catch((error: unknown) => (this.#failure = toError(error)));
  }

  /** Sends at least `count` messages, and returns their number. */
  async send(count: number): Promise<number> {
    let sent = 0;
    while (sent < count) sent += (await this.#burst()).sent;
    return sent;
  }

  /** Sends for two seconds, and waits for the responses. A host that cannot keep up therefore lowers the rate. */
  async #burst(): ReturnType<typeof fixedRate> {
    return fixedRate(messagesPerSecond, 2000, async () => {
      const [sequence, body] = [this.#sent++, Buffer.alloc(bodyBytes)];
      body.writeUInt32LE(sequence);
      this.#undelivered.set(sequence, performance.now());
      await this.#client.send(this.topics[sequence % this.topics.length] ?? '', body, { timeoutMs: 60_000 });
      return true;
    });
  }

  /** Sends until `work` has ended, and returns the latencies of the sends and of the deliveries. */
  async during(work: Promise<unknown>): Promise<Numbers> {
    const [sends, ended] = [createHistogram(), new AbortController()];
    const keepSending = async (): Promise<void> => {
      while (!ended.signal.aborted) sends.add((await this.#burst()).latency);
    };
    const startMs = performance.now();
    this.#latency.reset();
    await Promise.all([keepSending(), work.finally(() => ended.abort())]);
    const seconds = (performance.now() - startMs) / 1000;
    await this.drain();
    const { p50, p99 } = percentiles(this.#latency);
    return {
      'msg/s': sends.count / seconds,
      'send p99 ms': percentiles(sends).p99,
      'send max ms': sends.max / 1000,
      'delivery p50 ms': p50,
      'delivery p99 ms': p99,
    };
  }

  async drain(): Promise<void> {
    for (
      let left = this.#undelivered.size;
      left > 0 && this.#failure === undefined;
      left = this.#undelivered.size
    )
      await until(
        `${left} deliveries`,
        () => this.#undelivered.size < left || this.#failure !== undefined,
        50,
      );
    if (this.#failure !== undefined) throw this.#failure;
  }

  #receive(sequence: number, attempt: number): void {
    if (attempt > 1) this.redeliveries += 1;
    const sentMs = this.#undelivered.get(sequence);
    if (sentMs !== undefined) this.#latency.record(micros(performance.now() - sentMs));
    this.#undelivered.delete(sequence);
  }
}
