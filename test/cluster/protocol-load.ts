import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { messageIdOf } from '../../chaos/client/messages.ts';
import type { LocalBroker, LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { within } from '../support/wait.ts';
import { protocolClients, type OpenClient } from './protocol-clients.ts';

/** The pause between a client's sends, and before it reconnects. */
const pauseMs = 200;
/** The pause between a client's sends while `progress` is not waiting for its protocol. */
const idlePauseMs = 1600;
/** The number of messages that a connection must both send and receive to have made progress. */
const progressMessages = 3;
const waitMs = 90_000;

/** One client of one protocol. The counts are those of its current connection. */
interface Worker {
  readonly topic: string;
  readonly index: number;
  counts?: { readonly broker: LocalBroker; sent: number; received: number };
  lastError?: string;
}

/** Produces and consumes continuously, with one client of every protocol at every broker. */
export class ProtocolLoad implements AsyncDisposable {
  readonly #t: ExecutionContext;
  readonly #brokers: LocalBroker[];
  readonly #workers: Worker[] = [];
  readonly #running: Promise<void>[] = [];
  /** The acknowledged and the delivered messages, each as `TOPIC ID`. */
  readonly #acked: string[] = [];
  readonly #delivered = new Set<string>();
  #stalled: readonly Worker[] = [];
  #next = 0;
  #isStopped = false;

  private constructor(t: ExecutionContext, brokers: readonly LocalBroker[]) {
    this.#t = t;
    this.#brokers = [...brokers];
  }

  /** The cluster must serve MQTT, AMQP and STOMP. */
  static async start(t: ExecutionContext, cluster: LocalCluster): Promise<ProtocolLoad> {
    const { brokers } = cluster;
    const protocols = Object.entries(protocolClients).map(([name, open]) => ({ topic: `via-${name}`, open }));
    for (const { topic } of protocols)
      await cluster.createTopic({ name: topic, type: 'MIXED', queues: brokers.length });
    const load = new ProtocolLoad(t, brokers);
    for (const { topic, open } of protocols)
      for (const index of brokers.keys()) load.#running.push(load.#work({ topic, index }, open));
    return load;
  }

  /** Moves every client to the next broker. */
  rotate(): void {
    this.#brokers.push(...this.#brokers.splice(0, 1));
  }

  /** Waits until every client has sent and received more messages at its broker, with no error in between. */
  async progress(phase: string): Promise<void> {
    for (const { counts } of this.#workers) if (counts !== undefined) counts.sent = counts.received = 0;
    const countsOf = ({ index, counts }: Worker): { sent: number; received: number } =>
      counts !== undefined && counts.broker === this.#brokers[index] ? counts : { sent: 0, received: 0 };
    const isStalled = (worker: Worker): boolean =>
      Math.min(countsOf(worker).sent, countsOf(worker).received) < progressMessages;
    const describe = (worker: Worker): string => {
      const { topic, index, lastError = 'none' } = worker;
      const { sent, received } = countsOf(worker);
      return `${topic} at ${this.#brokers[index]?.name} sent ${sent} and received ${received} (last error: ${lastError})`;
    };
    await within(
      waitMs,
      () => (this.#stalled = this.#workers.filter(isStalled)).length === 0,
      () => `progress with ${phase}: ${this.#stalled.map(describe).join('; ')}`,
    );
  }

  /** Waits until every message that has been acknowledged so far is delivered, and returns their number. */
  async delivered(phase: string): Promise<number> {
    const acked = [...this.#acked];
    const missing = (): readonly string[] => acked.filter((message) => !this.#delivered.has(message));
    await within(
      waitMs,
      () => missing().length === 0,
      () => `delivery with ${phase}: ${missing().join(', ')}`,
    );
    return acked.length;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
  }

  async #work(worker: Worker, open: OpenClient): Promise<void> {
    this.#workers.push(worker);
    while (!this.#isStopped) {
      await this.#runConnection(worker, open).catch((error: unknown) => (worker.lastError = String(error)));
      await sleep(pauseMs);
    }
  }

  async #pause(topic: string): Promise<void> {
    for (let pausedMs = 0; pausedMs < idlePauseMs && !this.#isStopped; pausedMs += pauseMs) {
      await sleep(pauseMs);
      if (this.#stalled.some((worker) => worker.topic === topic)) return;
    }
  }

  async #runConnection(worker: Worker, open: OpenClient): Promise<void> {
    const { topic, index } = worker;
    const broker = this.#brokers[index];
    if (broker === undefined) throw new Error(`no broker ${index}`);
    const counts = { broker, sent: 0, received: 0 };
    const onMessage = (id: string): void => {
      this.#delivered.add(`${topic} ${id}`);
      counts.received += 1;
    };
    const isReconnecting = worker.counts !== undefined;
    const client = await open({ t: this.#t, broker, topic, index, isReconnecting, onMessage });
    worker.counts = counts;
    try {
      while (!this.#isStopped && this.#brokers[index] === broker) {
        const id = messageIdOf('m', this.#next++);
        await client.send(id);
        this.#acked.push(`${topic} ${id}`);
        counts.sent += 1;
        await client.poll?.();
        await this.#pause(topic);
      }
    } finally {
      await client.close();
    }
  }
}
