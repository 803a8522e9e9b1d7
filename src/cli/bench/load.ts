import { randomBytes } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { Flotilla } from '../../client/index.ts';
import { toError } from '../../errors/flotilla-error.ts';
import { Latencies } from './latencies.ts';

type Sender = Pick<Flotilla, 'send'>;

export interface LoadPlan {
  readonly topic: string;
  readonly sizeBytes: number;
  readonly durationMs: number;
  /** The total send rate of all clients, in messages per second. If undefined, the clients send as fast as they can. */
  readonly rate: number | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Number of messages that each client keeps in flight when no rate is set. */
const windowMax = 1024;
const tickMs = 1;
/**
 * The layout of the header in each message body. The first 8 bytes hold a random id that identifies the benchmark run. The next 8
 * bytes hold the message's scheduled send time as a `performance.now()` value.
 */
const bodyHeader = { runBytes: 8, dueAt: 8, bytes: 16 } as const;

/** Sends the benchmark's messages from several clients, and records the latencies and failures. */
export class Load {
  readonly latencies: Latencies = new Latencies();
  readonly #plan: LoadPlan;
  readonly #run = randomBytes(bodyHeader.runBytes);
  failed = 0;
  /** The error of the first failed send. */
  failure: Error | undefined;
  /** The time from the start of the first send until the end of the last send. */
  elapsedMs = 0;

  constructor(plan: LoadPlan) {
    this.#plan = plan;
  }

  get stored(): number {
    return this.latencies.count;
  }

  /** Sends the planned load, and resolves when every send has succeeded or failed. */
  async send(clients: readonly Sender[]): Promise<void> {
    const startMs = performance.now();
    await Promise.all(
      clients.map((client, at) => {
        const { rate, durationMs } = this.#plan;
        if (rate === undefined) return this.#sendUnthrottled(client, startMs);
        // Stagger the clients, so that their sends interleave evenly.
        const count = Math.ceil(((rate * durationMs) / 1000 - at) / clients.length);
        const gapMs = (1000 * clients.length) / rate;
        return this.#sendAtRate(client, { count, firstMs: startMs + (at * 1000) / rate, gapMs });
      }),
    );
    this.elapsedMs = performance.now() - startMs;
  }

  /**
   * Sends each message at its scheduled time, or as soon afterwards as possible. Latency is measured from the scheduled time, so
   * it includes the time that a message waited during a stall. This avoids coordinated omission.
   */
  async #sendAtRate(
    client: Sender,
    { count, firstMs, gapMs }: { count: number; firstMs: number; gapMs: number },
  ): Promise<void> {
    const { signal } = this.#plan;
    const inFlight = new Set<Promise<void>>();
    let started = 0;
    while (started < count && !signal.aborted) {
      for (; started < count && firstMs + started * gapMs <= performance.now(); started++) {
        const dueMs = firstMs + started * gapMs;
        const sent = this.#sendOne(client, dueMs).finally(() => inFlight.delete(sent));
        inFlight.add(sent);
      }
      await setTimeout(tickMs);
    }
    await Promise.all(inFlight);
  }

  async #sendUnthrottled(client: Sender, startMs: number): Promise<void> {
    const { durationMs, signal } = this.#plan;
    const sendLoop = async (): Promise<void> => {
      while (performance.now() < startMs + durationMs && !signal.aborted)
        await this.#sendOne(client, performance.now());
    };
    await Promise.all(Array.from({ length: windowMax }, sendLoop));
  }

  async #sendOne(client: Sender, dueMs: number): Promise<void> {
    const { topic, sizeBytes, timeoutMs } = this.#plan;
    const body = Buffer.alloc(Math.max(sizeBytes, bodyHeader.bytes));
    this.#run.copy(body);
    body.writeDoubleLE(dueMs, bodyHeader.dueAt);
    try {
      await client.send(topic, body, { timeoutMs });
      this.latencies.add(performance.now() - dueMs);
    } catch (error) {
      this.failed += 1;
      this.failure ??= toError(error);
    }
  }

  /** Returns the scheduled send time of a received message, or undefined if the message belongs to another benchmark run. */
  dueOf(body: Buffer): number | undefined {
    const isOurs = body.length >= bodyHeader.bytes && this.#run.equals(body.subarray(0, bodyHeader.runBytes));
    return isOurs ? body.readDoubleLE(bodyHeader.dueAt) : undefined;
  }
}
