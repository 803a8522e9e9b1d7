import { sizeOf } from '../../../bytes/shared-bytes.ts';
import type { Failure } from '../../../errors/outcome.ts';
import type {
  Consumer,
  ConsumerListener,
  ConsumerOptions,
  Delivery,
  Settlement,
  Transaction,
} from '../../destinations/contracts.ts';
import { remainingOf, settleModes, type Attach, type Flow } from '../codec/performatives.ts';
import { AmqpError, errorOf, recoverable, valueOf } from '../errors.ts';
import { toAmqp } from '../message/to-amqp.ts';
import type { Channel, Sender } from './channel.ts';
import type { Leftovers, Link, LinkHost } from './link.ts';
import { Releases } from './releases.ts';
import { defaultSettlement } from './terminus.ts';

interface Encoded {
  readonly delivery: Delivery;
  readonly payload: readonly Buffer[];
}

/** A link on which the client receives. It passes the client's credit to a consumer, and the consumer's deliveries to the client. */
export class ConsumerLink implements Link, Sender, ConsumerListener {
  readonly handle: number;
  readonly isPresettled: boolean;
  readonly #host: LinkHost;
  readonly #channel: Channel;
  readonly #options: ConsumerOptions;
  readonly #defaultSettlement: Settlement;
  readonly #messageBytes: number;
  /** The deliveries that wait for the socket, the session window or credit. The consumer pauses while there are any. */
  readonly #queue: Encoded[] = [];
  readonly #releases = new Releases();
  #consumer: Consumer | undefined;
  #deliveryCount = 0;
  #credit = 0;
  #wantsDrain = false;
  /** A drain is `outdated` if a flow arrived while it ran, and `finished` until the client has received its messages. */
  #drain: 'none' | 'running' | 'outdated' | 'finished' = 'none';
  #isPumping = false;
  #isStopped = false;

  constructor(host: LinkHost, attach: Attach, options: ConsumerOptions) {
    this.handle = host.handle;
    this.isPresettled = attach.senderMode === settleModes.settled;
    this.#host = host;
    this.#channel = host.channel;
    this.#options = options;
    this.#defaultSettlement = defaultSettlement(attach.source);
    this.#messageBytes = attach.messageBytes > 0 ? attach.messageBytes : Infinity;
  }

  get canSend(): boolean {
    return this.#channel.canSend;
  }

  async open(): Promise<void> {
    this.#consumer = valueOf(await this.#channel.connection.client.openConsumer(this.#options, this));
  }

  transfer(): never {
    throw new AmqpError('amqp:illegal-state', 'the client sent a message on a receiving link');
  }

  flow(flow: Flow): Promise<void> | undefined {
    if (flow.isTransactional)
      this.#host.fail(
        new AmqpError(
          'amqp:not-implemented',
          'transactional acquisition is not supported; accept messages in the transaction',
        ),
      );
    else if (this.#consumer !== undefined || (flow.credit ?? 0) === 0) this.#applyFlow(flow);
    else
      return this.open().then(
        () => this.#applyFlow(flow),
        (error: unknown) => this.#host.fail(recoverable(error)),
      );
    return undefined;
  }

  isFull(): boolean {
    if (this.#isStopped) return true;
    if (this.canSend) return this.#queue.length > 0;
    this.#channel.connection.blockedSenders.add(this);
    return true;
  }

  deliver(deliveries: readonly Delivery[]): void {
    const { account } = this.#channel.connection.writer;
    if (this.#isStopped) return;
    for (const delivery of deliveries)
      this.#queue.push({ delivery, payload: toAmqp(delivery).map((part) => account.share(part)) });
    this.#pump();
  }

  failed(failure: Failure): void {
    this.#host.fail(errorOf(failure));
  }

  resume(): void {
    this.#pump();
    if (!this.isFull()) this.#consumer?.resume();
  }

  settle(delivery: Delivery, settlement: Settlement | undefined, transaction?: Transaction): void {
    const outcome = settlement ?? this.#defaultSettlement;
    if (outcome === 'accepted') this.#releases.delete(delivery.id);
    // A client that has drained the link is returning its prefetch.
    const isLooping =
      outcome === 'released' &&
      !this.#wantsDrain &&
      this.#releases.add(delivery.id, this.#channel.connection.transactions.rollbacks);
    this.#consumer?.settle(delivery, isLooping ? 'delayed' : outcome, transaction);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#channel.connection.blockedSenders.delete(this);
    this.#channel.forget(this);
    this.#consumer?.setCredit(0);
    for (const unsent of this.#queue.splice(0)) {
      this.#discard(unsent.payload);
      this.#consumer?.settle(unsent.delivery, 'released');
    }
    return Promise.resolve();
  }

  async close(leftovers: Leftovers, isDeleted: boolean): Promise<void> {
    if (this.#consumer !== undefined) valueOf(await this.#consumer.close(leftovers));
    const { subscription } = this.#options;
    if (isDeleted && subscription?.isDurable === true)
      valueOf(await this.#channel.connection.client.unsubscribe(subscription));
  }

  #applyFlow({ credit, deliveryCount = 0, drain, echo }: Flow): void {
    if (credit !== undefined) this.#credit = remainingOf(credit, deliveryCount, this.#deliveryCount);
    this.#wantsDrain = drain;
    if (this.#drain === 'running' || this.#drain === 'outdated') this.#drain = 'outdated';
    else this.#request();
    this.resume();
    if (echo) this.#sendFlow();
  }

  /** Passes the client's latest credit and drain flag to the consumer. */
  #request(): void {
    if (this.#isStopped) return;
    const credit = Math.max(0, this.#credit - this.#queue.length);
    this.#drain = this.#wantsDrain ? 'running' : 'none';
    this.#consumer?.setCredit(credit);
    if (!this.#wantsDrain) return;
    if (credit === 0) this.#onDrained();
    else this.#consumer?.drain(() => this.#onDrained());
  }

  #onDrained(): void {
    if (this.#drain === 'outdated') return this.#request();
    this.#drain = 'finished';
    this.#pump();
  }

  #pump(): void {
    // Settling a presettled delivery can make the consumer deliver again.
    if (this.#isPumping) return;
    this.#isPumping = true;
    while (!this.#isStopped && this.#credit > 0 && this.canSend) {
      const next = this.#queue.shift();
      if (next === undefined) break;
      this.#send(next);
    }
    this.#isPumping = false;
    if (this.#isStopped) return;
    if (!this.canSend) this.#channel.connection.blockedSenders.add(this);
    if (this.#drain === 'finished') this.#reportDrain();
  }

  #send({ delivery, payload }: Encoded): void {
    if (sizeOf(payload) > this.#messageBytes) {
      this.#discard(payload);
      const text = `a message of ${sizeOf(payload)} bytes exceeds the receiver's max-message-size`;
      return this.#host.fail(new AmqpError('amqp:link:message-size-exceeded', text));
    }
    this.#credit -= 1;
    this.#deliveryCount = (this.#deliveryCount + 1) >>> 0;
    this.#channel.connection.metrics.sent += 1;
    this.#channel.deliver(this, delivery, payload);
  }

  #discard(payload: readonly Buffer[]): void {
    for (const part of payload) this.#channel.connection.writer.account.release(part);
  }

  /** Uses up the remaining credit once the drained messages have been written. */
  #reportDrain(): void {
    if ((this.#queue.length > 0 && this.#credit > 0) || this.#channel.isSending(this)) return;
    this.#drain = 'none';
    this.#deliveryCount = (this.#deliveryCount + this.#credit) >>> 0;
    this.#credit = 0;
    this.#sendFlow();
  }

  #sendFlow(): void {
    this.#channel.sendFlow({
      handle: this.handle,
      deliveryCount: this.#deliveryCount,
      credit: this.#credit,
      drain: this.#wantsDrain,
    });
  }
}
