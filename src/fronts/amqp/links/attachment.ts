import type { Destination } from '../../destinations/contracts.ts';
import { descriptors } from '../codec/descriptors.ts';
import * as encode from '../codec/encode.ts';
import { settleModes, type Attach, type Flow, type Transfer } from '../codec/performatives.ts';
import type { Described } from '../codec/values.ts';
import { AmqpError, recoverable, valueOf } from '../errors.ts';
import { limits } from '../limits.ts';
import type { Channel } from './channel.ts';
import { ConsumerLink } from './consumer-link.ts';
import { CoordinatorLink, coordinatorTarget } from './coordinator-link.ts';
import type { Leftovers, Link, LinkHost } from './link.ts';
import { transactionIdOf } from './outcomes.ts';
import { ProducerLink } from './producer-link.ts';
import {
  consumerOptions,
  destinationOf,
  encodeSource,
  encodeTemporaryTarget,
  isDynamic,
  kindOf,
  subscriptionName,
} from './terminus.ts';

/** The lifecycle of one link handle, from the client's `attach` until both sides have detached. */
export class Attachment implements LinkHost {
  readonly channel: Channel;
  readonly handle: number;
  #link: Link | undefined;
  /** The temporary destination that this link created, and that ends with it. */
  #temporary: Destination | undefined;
  #state: 'attaching' | 'attached' | 'stopped' = 'attaching';
  /** The error that the client has yet to receive. */
  #error: AmqpError | undefined;
  #detached: Promise<void> | undefined;

  constructor(channel: Channel, handle: number) {
    this.channel = channel;
    this.handle = handle;
  }

  /** A transfer that crossed the broker's `detach` is discarded, so its transaction must not commit. */
  transfer(transfer: Transfer): void {
    if (this.#state === 'attached') return this.#link?.transfer(transfer);
    const { transactions, metrics } = this.channel.connection;
    const transaction = transactions.find(transactionIdOf(transfer.state));
    if (transaction !== undefined) transaction.failure ??= 'one of its messages was sent on a detached link';
    if (!transfer.hasMore) metrics.refused.send += 1;
  }

  flow(flow: Flow): Promise<void> | undefined {
    return this.#state === 'attached' ? this.#link?.flow(flow) : undefined;
  }

  /** A refusal is an `attach` without the broker's terminus, followed by a `detach` with the error. */
  async attach(attach: Attach): Promise<void> {
    let terminus = encode.none;
    try {
      this.#check(attach);
      terminus = await (attach.isClientReceiver ? this.#openSource(attach) : this.#openTarget(attach));
    } catch (error) {
      this.#error = recoverable(error);
      this.channel.connection.metrics.refused[attach.isClientReceiver ? 'subscribe' : 'send'] += 1;
    }
    if (this.#state === 'stopped') return;
    this.channel.send(descriptors.attach, responseTo(attach, terminus));
    this.#state = 'attached';
    if (this.#error === undefined) this.#link?.start?.();
    else this.fail(this.#error);
  }

  fail(reason: AmqpError): void {
    const { connection } = this.channel;
    if (reason.isFatal) return connection.fail(reason);
    this.#error ??= reason;
    if (this.#state !== 'attached') return;
    this.#detached = this.#release('failed', false)
      .then(() => this.#sendDetach(true))
      .catch(connection.fail);
  }

  /** Responds to the client's `detach` once the link's messages and settlements are stored, unless the broker detached first. */
  detach(leftovers: Leftovers, isClosed: boolean): Promise<void> {
    this.#detached ??= this.#release(leftovers, isClosed).then(() => this.#sendDetach(isClosed));
    return this.#detached;
  }

  /** Stops the link because its session is ending, and resolves with an error that the client has not received. */
  async stop(): Promise<AmqpError | undefined> {
    this.#state = 'stopped';
    await this.#link?.stop();
    return this.#error;
  }

  /** Ends the link without a `detach`, and resolves with an error that the client has not received. */
  async close(leftovers: Leftovers): Promise<AmqpError | undefined> {
    await (this.#detached ?? this.#release(leftovers, false));
    return this.#error;
  }

  #check({ isResuming, isClientReceiver, receiverMode }: Attach): void {
    if (this.channel.connection.handles > limits.links)
      throw new AmqpError(
        'amqp:resource-limit-exceeded',
        `a connection may have at most ${limits.links} links; close unused producers and consumers`,
      );
    if (isResuming)
      throw new AmqpError(
        'amqp:not-implemented',
        'link recovery is not supported; attach without unsettled deliveries',
      );
    if (isClientReceiver && receiverMode !== settleModes.first)
      throw new AmqpError(
        'amqp:not-implemented',
        'the receiver settle mode "second" is not supported; use "first" and a transaction',
      );
  }

  async #openTarget(attach: Attach): Promise<Buffer> {
    const { target } = attach;
    if (target?.code === descriptors.coordinator) {
      this.#link = new CoordinatorLink(this, attach);
      return coordinatorTarget;
    }
    if (target?.code !== descriptors.target)
      throw new AmqpError('amqp:invalid-field', 'a sending link needs a target', 'target');
    const destination = await this.#resolve(target);
    if (destination !== undefined && this.#temporary === undefined)
      valueOf(await this.channel.connection.client.openProducer(destination));
    this.#link = new ProducerLink(this, attach, destination);
    return this.#temporary === undefined ? attach.targetBytes : encodeTemporaryTarget(this.#temporary);
  }

  async #openSource(attach: Attach): Promise<Buffer> {
    const { source } = attach;
    if (source === undefined) return this.#findSubscription(attach);
    const destination = source.code === descriptors.source ? await this.#resolve(source) : undefined;
    if (destination === undefined)
      throw new AmqpError('amqp:invalid-field', 'a receiving link needs a source address', 'source');
    const options = consumerOptions(attach.name, source, destination);
    const link = new ConsumerLink(this, attach, options);
    await link.open();
    this.#link = link;
    return this.#temporary === undefined ? attach.sourceBytes : encodeSource(options);
  }

  /** An `attach` without a source names a durable subscription, usually to delete it, so its consumer opens only on demand. */
  async #findSubscription(attach: Attach): Promise<Buffer> {
    const name = subscriptionName(attach.name, attach.desiredCapabilities);
    const options = valueOf(await this.channel.connection.client.findSubscription(name));
    if (options === undefined)
      throw new AmqpError('amqp:not-found', `the durable subscription ${name.name} does not exist`);
    this.#link = new ConsumerLink(this, attach, options);
    return encodeSource(options);
  }

  async #resolve(terminus: Described): Promise<Destination | undefined> {
    if (!isDynamic(terminus)) return destinationOf(terminus);
    this.#temporary = valueOf(
      await this.channel.connection.client.createTemporary(kindOf(terminus) ?? 'queue'),
    );
    return this.#temporary;
  }

  async #release(leftovers: Leftovers, isDeleted: boolean): Promise<void> {
    await this.stop();
    try {
      await this.#link?.close(leftovers, isDeleted);
      if (this.#temporary !== undefined)
        valueOf(await this.channel.connection.client.deleteTemporary(this.#temporary));
    } catch (error) {
      const refusal = recoverable(error);
      this.#error ??= refusal;
    }
  }

  #sendDetach(isClosed: boolean): void {
    const { writer, isClosing } = this.channel.connection;
    // After an unknown outcome, a detach would make the client treat the link's unsettled sends as failed.
    if (isClosing) return;
    this.channel.send(descriptors.detach, [
      encode.uint(this.handle),
      encode.boolean(isClosed),
      writer.error(this.#error),
    ]);
    this.#error = undefined;
  }
}

function responseTo(attach: Attach, terminus: Buffer): Buffer[] {
  const { isClientReceiver } = attach;
  return [
    encode.string(attach.name),
    encode.uint(attach.handle),
    encode.boolean(!isClientReceiver),
    encode.ubyte(attach.senderMode),
    encode.ubyte(settleModes.first),
    isClientReceiver ? terminus : attach.sourceBytes,
    isClientReceiver ? attach.targetBytes : terminus,
    encode.none, // unsettled
    encode.none, // incomplete-unsettled
    isClientReceiver ? encode.uint(0) : encode.none, // initial-delivery-count
    isClientReceiver ? encode.none : encode.ulong(limits.messageBytes),
  ];
}
