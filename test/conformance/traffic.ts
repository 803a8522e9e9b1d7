import { setTimeout as pause } from 'node:timers/promises';
import { status as grpcStatus } from '@grpc/grpc-js';
import type { Message, Message__Output } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { RawClient, receiveOf } from '../support/raw/client.ts';

/** What one test sends and receives. */
export interface Plan {
  readonly topic: string;
  readonly addresses: readonly string[];
  /** Senders, each of which sends its messages in order. */
  readonly senders: number;
  /** Message `number` of a sender; its body is `<sender> <number>`. */
  readonly make: (sender: number, number: number) => Message;
}

const group = 'over-failover';
const leaseMs = 15_000;
/** The call timeout. A call that hits a dead broker or an election is retried with the same ids, as official clients do. */
const callMs = 3000;
const retryTimeoutMs = 30_000;
/** Every nth message is sent again to another broker. */
const resendEvery = 10;
/** A consumer holds its messages this long before it acknowledges them. */
const workMs = 3;

/**
 * Senders and consumers that use all brokers and retry failed calls. `faults` lists violations: redelivery of an acknowledged
 * message, and handles that expire too early.
 */
export class FailoverTraffic {
  /** Bodies whose sends were acknowledged. */
  readonly stored = new Set<string>();
  /** Bodies of all deliveries, in order. */
  readonly deliveries: string[] = [];
  /** Bodies whose acknowledgement was requested. */
  readonly acking = new Set<string>();
  /** Bodies whose acknowledgement was answered OK. */
  readonly handled = new Set<string>();
  readonly faults: string[] = [];
  /** Called with the messages of each response before they are acknowledged. */
  onResponse: (messages: readonly Message__Output[]) => void = () => undefined;
  readonly #plan: Plan;
  readonly #clients: RawClient[];
  readonly #stopSending = new AbortController();
  readonly #senders: Promise<void>[];
  readonly #consumers: Promise<void>[];

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#clients = plan.addresses.map((address, at) => new RawClient(address, `${plan.topic}-${at}`));
    this.#senders = Array.from({ length: plan.senders }, (_, sender) => this.#send(sender));
    this.#consumers = this.#clients.map((_, at) => this.#consume(at));
  }

  /** Stops sending, then stops consuming once all stored messages have arrived. */
  async finish(): Promise<void> {
    this.#stopSending.abort();
    try {
      await Promise.all(this.#senders);
      await Promise.all(this.#consumers);
    } finally {
      for (const client of this.#clients) client[Symbol.dispose]();
    }
  }

  async #send(sender: number): Promise<void> {
    for (let number = 0; !this.#stopSending.signal.aborted; number += 1) {
      const message = this.#plan.make(sender, number);
      const send = async (client: RawClient): Promise<boolean> => {
        const { status } = await client.call('SendMessage', { messages: [message] }, { deadlineMs: callMs });
        return status?.code === 'OK';
      };
      await this.#retry(sender, send);
      // Retry as if the response had been lost.
      if (number % resendEvery === 0) await this.#retry(sender + 1, send);
      this.stored.add(`${sender} ${number}`);
    }
  }

  get #missing(): boolean {
    return [...this.stored].some((body) => !this.handled.has(body));
  }

  async #consume(at: number): Promise<void> {
    for (
      let attempt = 0, endMs = Infinity;
      !this.#stopSending.signal.aborted || this.#missing;
      attempt += 1
    ) {
      if (this.#stopSending.signal.aborted && endMs === Infinity) endMs = performance.now() + 3 * leaseMs;
      if (performance.now() > endMs) return;
      const attemptId = `${this.#plan.topic}-${at}-${attempt}`;
      let messages: readonly Message__Output[] = [];
      await this.#retry(at, async (client) => {
        const poll = client.receive(
          receiveOf(this.#plan.topic, group, {
            invisibleDuration: { seconds: leaseMs / 1000 },
            longPollingTimeout: { seconds: 1 },
            attemptId,
          }),
          { deadlineMs: callMs },
        );
        if ((await poll.status).code !== grpcStatus.OK) return false;
        ({ messages } = poll);
        return true;
      });
      this.onResponse(messages);
      await this.#handle(at, messages);
    }
  }

  async #handle(at: number, messages: readonly Message__Output[]): Promise<void> {
    const startMs = performance.now();
    for (const { body } of messages) {
      this.deliveries.push(body.toString());
      if (this.handled.has(body.toString()))
        this.faults.push(`${body.toString()} was redelivered after its ack`);
    }
    if (messages.length === 0) return;
    await pause(workMs);
    for (const { body } of messages) this.acking.add(body.toString());
    const request = {
      topic: { name: this.#plan.topic },
      group: { name: group },
      entries: messages.map(({ systemProperties }) => ({
        messageId: systemProperties?.messageId ?? '',
        receiptHandle: systemProperties?.receiptHandle ?? '',
      })),
    };
    await this.#retry(at, async (client) => {
      const { entries } = await client.call('AckMessage', request, { deadlineMs: callMs });
      const isDead = entries.some(({ status }) => status?.code === 'INVALID_RECEIPT_HANDLE');
      if (isDead && performance.now() - startMs < leaseMs - callMs)
        this.faults.push('a handle expired early');
      for (const [place, { status }] of entries.entries())
        if (status?.code === 'OK') this.handled.add(messages[place]?.body.toString() ?? '');
      return isDead || entries.every(({ status }) => status?.code === 'OK');
    });
  }

  /** Calls the brokers in turn, starting with the given one, until `attempt` reports success. */
  async #retry(from: number, attempt: (client: RawClient) => Promise<boolean>): Promise<void> {
    const endMs = performance.now() + retryTimeoutMs;
    for (let turn = from; ; turn += 1) {
      const client = this.#clients[turn % this.#clients.length];
      if (client !== undefined && (await attempt(client).catch(() => false))) return;
      if (performance.now() > endMs) throw new Error(`no success within ${retryTimeoutMs} ms`);
      await pause(20);
    }
  }
}
