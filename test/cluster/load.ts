import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { MessageStamp, messageIdOf } from '../../chaos/client/messages.ts';
import { within } from '../support/wait.ts';
import { MessagingClient } from '../../chaos/client/messaging-client.ts';
import { readDiskLog } from '../../chaos/live/drain/disk-log.ts';
import { waitForConvergence } from '../../chaos/live/watch/convergence.ts';
import { Probe } from '../../chaos/live/watch/probe.ts';
import type { LocalBroker, LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { statusCode } from '../../src/fronts/rocketmq5/status.ts';

const attemptMs = 3000;
const workers = 8;
/** The pause between a worker's sends under the full load, which saturates a core, and under the light load. */
const pauseMs = { full: 4, light: 400 };
/** How long the full load outlasts `more`, so that a fault that the test injects next interrupts sends in flight. */
const lingerMs = 500;

export interface LoadOptions {
  /** The body size of each message. @default 512 */
  readonly bodyBytes?: number;
  /** The send timeout. Raise it in tests that remove the majority until a process has started. @default 10000 */
  readonly sendMs?: number;
}

/**
 * Sends continuously to the listed brokers. Like a real client, it retries a failed send at the next broker with the same id.
 * Records the acknowledged messages, retries and failures. The load is light, except in `more` and `during`.
 */
export class Load {
  readonly acked = new Set<string>();
  /** Sends that no broker acknowledged before their timeout. */
  readonly failed: string[] = [];
  /** The most retries that any send needed. */
  retriesMax = 0;
  /** The duration of the longest send, including retries. */
  longestMs = 0;
  /** Why attempts failed. */
  readonly reasons = new Set<string>();
  readonly #topic: string;
  readonly #stamp: MessageStamp;
  readonly #sendMs: number;
  readonly #clients = new Map<string, MessagingClient>();
  #brokers: readonly string[] = [];
  #next = 0;
  #running: readonly Promise<void>[] = [];
  #stopped = false;
  #fullUntil = 0;

  constructor(
    topic: string,
    brokers: readonly LocalBroker[],
    { bodyBytes = 512, sendMs = 10_000 }: LoadOptions = {},
  ) {
    this.#topic = topic;
    this.#stamp = new MessageStamp(topic, bodyBytes);
    this.#sendMs = sendMs;
    this.use(brokers);
  }

  static start(
    t: Pick<ExecutionContext, 'teardown'>,
    topic: string,
    cluster: LocalCluster,
    options: LoadOptions = {},
  ): Load {
    const load = new Load(topic, cluster.brokers, options);
    load.#running = Array.from({ length: workers }, async () => load.#work());
    t.teardown(async () => load.stop());
    return load;
  }

  /** Replaces the list of brokers that the senders use. */
  use(brokers: readonly LocalBroker[]): void {
    this.#brokers = brokers.map(({ clientAddress }) => clientAddress);
  }

  /** Resolves when `count` more sends are acknowledged. @throws if no send is acknowledged for a minute */
  async more(count: number): Promise<void> {
    await this.during(() => Promise.resolve(), count);
  }

  /** Runs the action under the full load, once `count` more sends are acknowledged. */
  async during<T>(action: () => Promise<T>, count = 50): Promise<T> {
    this.#fullUntil = Infinity;
    const target = this.acked.size + count;
    while (this.acked.size < target) {
      const before = this.acked.size;
      await within(60_000, () => this.acked.size > before, `another one to ${this.#topic}`);
    }
    return action().finally(() => (this.#fullUntil = performance.now() + lingerMs));
  }

  /** Stops sending and waits for the outcome of every send. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#running);
    for (const client of this.#clients.values()) client[Symbol.dispose]();
    this.#clients.clear();
  }

  async #work(): Promise<void> {
    while (!this.#stopped) {
      await this.#send(this.#next++);
      await sleep(performance.now() < this.#fullUntil ? pauseMs.full : pauseMs.light);
    }
  }

  async #send(number: number): Promise<void> {
    const id = messageIdOf('m', number);
    const startedAt = performance.now();
    for (let attempt = 0; performance.now() - startedAt < this.#sendMs; attempt++) {
      const address = this.#brokers[(number + attempt) % this.#brokers.length] ?? '';
      const end = await this.#client(address).send(this.#stamp.request([id]), attemptMs);
      if ('response' in end && end.response.status.code === statusCode.OK) {
        this.acked.add(id);
        this.retriesMax = Math.max(this.retriesMax, attempt);
        this.longestMs = Math.max(this.longestMs, performance.now() - startedAt);
        return;
      }
      this.reasons.add('response' in end ? end.response.status.message : end.error.details);
      await sleep(Math.min(20 * (attempt + 1), 200));
    }
    this.failed.push(id);
  }

  #client(address: string): MessagingClient {
    const known = this.#clients.get(address);
    if (known !== undefined) return known;
    const client = new MessagingClient(address, `load@${address}`);
    this.#clients.set(address, client);
    return client;
  }
}

/**
 * Stops the cluster, which must keep its data, and checks the replicas of these brokers. Reports acknowledged messages that are
 * missing or duplicated, gaps in offsets, and bytes that differ between replicas.
 */
export async function findDamage(
  cluster: LocalCluster,
  members: readonly LocalBroker[],
  { topic, acked }: { topic: string; acked: ReadonlySet<string> },
): Promise<readonly string[]> {
  using probe = new Probe(members);
  const upTo = await waitForConvergence(probe, 30_000);
  await cluster.stop();
  const damage: string[] = [];
  const digests = new Set<string>();
  for (const { name, dataDir } of members) {
    const log = await readDiskLog(dataDir, { upTo });
    digests.add(`${log.bytes} ${log.digest}`);
    const stored = log.messages.filter((message) => message.topic === topic);
    const ids = new Set(stored.map((message) => message.value));
    for (const id of acked) if (!ids.has(id)) damage.push(`${name} lost ${id}`);
    if (ids.size !== stored.length) damage.push(`${name} holds ${stored.length - ids.size} messages twice`);
    const next = new Map<number, number>();
    for (const { queueId, queueOffset } of stored) {
      const expected = next.get(queueId) ?? 0;
      if (queueOffset !== expected)
        damage.push(`${name} has offset ${queueOffset}, not ${expected}, in ${queueId}`);
      next.set(queueId, queueOffset + 1);
    }
  }
  if (digests.size !== 1) damage.push(`logs differ: ${[...digests].join('; ')}`);
  return damage.slice(0, 20);
}
