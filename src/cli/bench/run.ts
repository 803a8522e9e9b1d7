import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { connect, type Consumer, type Flotilla } from '../../client/index.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { clusterConnection } from '../shared/cluster-client.ts';
import { note, printObject, type OutputOptions } from '../shared/format.ts';
import { interruption } from '../shared/interruption.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { several } from '../shared/table.ts';
import { Latencies } from './latencies.ts';
import { Load } from './load.ts';

interface BenchOptions extends ClusterOptions, OutputOptions {
  readonly size: number;
  readonly clients: number;
  readonly duration: number;
  readonly rate?: number | undefined;
  readonly topic?: string | undefined;
  /** The path of the file that receives the full latency distribution, in HdrHistogram format. */
  readonly hdr?: string | undefined;
}

interface Bench {
  readonly clients: readonly Flotilla[];
  readonly topic: string;
  readonly group: string;
  readonly load: Load;
  readonly signal: AbortSignal;
}

/** If the consumers receive no message for this long, the benchmark stops waiting for the messages that are still missing. */
const idleTimeoutMs = 10_000;
const checkIntervalMs = 20;

/** Measures send throughput and latency. */
export async function benchProduce(options: BenchOptions): Promise<void> {
  await withBench(options, async ({ clients, load }) => {
    await load.send(clients);
    await report(options, load, {
      messages: load.stored,
      elapsedMs: load.elapsedMs,
      latencies: load.latencies,
    });
  });
}

/** Builds a backlog, then measures how fast it is consumed. */
export async function benchConsume(options: BenchOptions): Promise<void> {
  await withBench(options, async (bench) => {
    const { clients, load } = bench;
    await skipOld(bench);
    await load.send(clients);
    note(`${several(load.stored, 'message')} stored; starting the consumers`);
    const startMs = performance.now();
    const receiving = new Receiving(bench);
    await receiving.end(load);
    const elapsedMs = Math.max(1, receiving.lastMs - startMs);
    await report(options, load, { messages: receiving.messages, elapsedMs, latencies: undefined });
  });
}

/** Measures end-to-end latency: the time from a message's scheduled send until a consumer's handler receives the message. */
export async function benchEndToEnd(options: BenchOptions): Promise<void> {
  await withBench(options, async (bench) => {
    const { clients, load } = bench;
    await skipOld(bench);
    const receiving = new Receiving(bench);
    await load.send(clients);
    await receiving.end(load);
    const { messages, latencies } = receiving;
    await report(options, load, { messages, elapsedMs: load.elapsedMs, latencies });
  });
}

/** Connects the clients, runs the benchmark, and then deletes the temporary topic and consumer group. */
async function withBench(options: BenchOptions, run: (bench: Bench) => Promise<void>): Promise<void> {
  const connection = clusterConnection(options);
  await using main = await connect(connection);
  const { admin } = main;
  const others = Array.from({ length: options.clients - 1 }, () => connect(connection));
  const clients = [main, ...(await Promise.all(others))];
  const name = `flotilla-bench-${randomBytes(4).toString('hex')}`;
  const { topic = name, size: sizeBytes, duration: durationMs, rate, timeout: timeoutMs } = options;
  const signal = interruption();
  const load = new Load({ topic, sizeBytes, durationMs, rate, timeoutMs, signal });
  try {
    if (options.topic === undefined) await admin.createTopic({ name });
    await run({ clients, topic, group: name, load, signal });
  } finally {
    await admin.deleteGroup(name).catch(() => undefined);
    if (options.topic === undefined)
      await admin.deleteTopic(name).catch((error: unknown) => {
        note(`warning: could not delete the topic ${name}: ${toError(error).message}`);
      });
    await Promise.all(clients.map((client) => client.close()));
  }
}

/** Starts the consumer group at the end of the topic, so that it skips existing messages. */
async function skipOld({ clients: [main], topic, group }: Bench): Promise<void> {
  await main?.admin.resetGroup({ group, topic, to: 'latest', create: true });
}

/** Consumes the benchmark's messages and records their latencies. Runs one consumer per client, all in the same consumer group. */
class Receiving {
  messages = 0;
  lastMs: number = performance.now();
  readonly latencies: Latencies = new Latencies();
  readonly #consumers: readonly Consumer[];
  readonly #runs: Promise<unknown>;
  readonly #signal: AbortSignal;
  #hasFailed = false;

  constructor({ clients, topic, group, load, signal }: Bench) {
    this.#signal = signal;
    this.#consumers = clients.map((client) => client.consumer(topic, { group, concurrency: 64 }));
    this.#runs = Promise.all(
      this.#consumers.map((consumer) =>
        consumer.run(({ body }) => {
          const dueMs = load.dueOf(body);
          if (dueMs === undefined) return;
          this.messages += 1;
          this.lastMs = performance.now();
          this.latencies.add(this.lastMs - dueMs);
        }),
      ),
    );
    this.#runs.catch(() => {
      this.#hasFailed = true;
    });
  }

  /**
   * Waits until the consumers have received all stored messages or have been idle for `idleTimeoutMs`, and then closes them.
   * @throws the error that stopped a consumer
   */
  async end(load: Load): Promise<void> {
    this.lastMs = Math.max(this.lastMs, performance.now());
    while (this.messages < load.stored && !this.#signal.aborted && !this.#hasFailed) {
      if (performance.now() - this.lastMs > idleTimeoutMs) break;
      await setTimeout(checkIntervalMs);
    }
    await Promise.all(this.#consumers.map((consumer) => consumer.close()));
    await this.#runs;
    if (this.messages < load.stored)
      note(`warning: ${several(load.stored - this.messages, 'message was', 'messages were')} not received`);
  }
}

const rounded = (value: number): number => Math.round(value * 1000) / 1000;

/**
 * Prints the benchmark's result.
 * @throws the first send error if no message was stored
 */
async function report(
  options: BenchOptions,
  load: Load,
  run: { readonly messages: number; readonly elapsedMs: number; readonly latencies: Latencies | undefined },
): Promise<void> {
  if (load.stored === 0 && load.failure !== undefined) throw load.failure;
  if (load.failure !== undefined)
    note(`warning: ${several(load.failed, 'message')} failed; first error: ${load.failure.message}`);
  const seconds = run.elapsedMs / 1000;
  const perSecond = run.messages / seconds;
  const latencies: Readonly<Record<string, number>> = { ...run.latencies?.figures() };
  printObject(
    options,
    {
      messages: run.messages,
      failed: load.failed,
      seconds: rounded(seconds),
      messagesPerSecond: Math.round(perSecond),
      mebibytesPerSecond: rounded((perSecond * options.size) / 2 ** 20),
      ...Object.fromEntries(Object.entries(latencies).map(([name, ms]) => [name, rounded(ms)])),
    },
    String(Math.round(perSecond)),
  );
  if (options.hdr === undefined || run.latencies === undefined) return;
  try {
    await writeFile(options.hdr, run.latencies.distribution());
  } catch (error) {
    throw new FlotillaError('OUTPUT_FAILED', `cannot write ${options.hdr}`, { cause: error });
  }
}
