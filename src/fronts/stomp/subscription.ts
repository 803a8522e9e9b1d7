import type { Consumer, Delivery, Settlement, Transaction } from '../destinations/contracts.ts';
import { encodeFrame, type Version } from './frame.ts';
import { toHeaders } from './message.ts';
import type { SubscribeRequest } from './subscribe.ts';

/** Tracks one subscription's unacknowledged messages, and keeps their number within the prefetch limit. */
export class StompSubscription {
  readonly request: SubscribeRequest;
  readonly consumer: Consumer;
  /** The `ack` header is the message id with this suffix, because two subscriptions can receive the same message. */
  readonly ackSuffix: string;
  /** In the order of delivery. A message appears twice if it was redelivered before its acknowledgement. */
  readonly #unacknowledged: Delivery[] = [];

  /** @param number unique within the connection */
  constructor(request: SubscribeRequest, consumer: Consumer, number: number) {
    this.request = request;
    this.consumer = consumer;
    this.ackSuffix = `@${number}`;
  }

  get isBrowser(): boolean {
    return this.request.consumer.isBrowser === true;
  }

  /** Delivers a queue's messages as fast as the client reads them, and then passes ActiveMQ's end marker to `write`. */
  browse(version: Version, write: (frame: Buffer[]) => void): void {
    const { id, address } = this.request;
    const headers = {
      destination: address,
      subscription: id,
      'message-id': 'end',
      ack: `end${this.ackSuffix}`,
      browser: 'end',
    };
    this.consumer.setCredit(Infinity);
    this.consumer.drain(() =>
      write(encodeFrame(version, 'MESSAGE', Object.entries(headers), Buffer.alloc(0))),
    );
  }

  /** Records a delivery, and returns its MESSAGE frame. */
  deliver(delivery: Delivery, version: Version): Buffer[] {
    const { id, address, ack } = this.request;
    const headers = toHeaders(delivery).set('destination', address).set('subscription', id);
    if (this.isBrowser) headers.delete('browser');
    if (ack !== 'auto' && version === '1.2') headers.set('ack', delivery.id + this.ackSuffix);
    const frame = encodeFrame(version, 'MESSAGE', headers, delivery.message.body);
    if (ack === 'auto' || this.isBrowser) this.consumer.settle(delivery, 'accepted');
    else this.#unacknowledged.push(delivery);
    return frame;
  }

  grantCredit(): void {
    if (this.isBrowser) return;
    this.consumer.setCredit(Math.max(0, this.request.prefetch - this.#unacknowledged.length));
  }

  /**
   * Settles a message, and in `client` mode all earlier ones. Returns false if the message is not awaiting an acknowledgement.
   * @param reference the message's `ack` or `message-id` header
   */
  settle(reference: string, settlement: Settlement, transaction: Transaction | undefined): boolean {
    const id = reference.endsWith(this.ackSuffix) ? reference.slice(0, -this.ackSuffix.length) : reference;
    const last = this.#unacknowledged.findIndex((delivery) => delivery.id === id);
    if (last === -1) return false;
    const first = this.request.ack === 'client' ? 0 : last;
    for (const delivery of this.#unacknowledged.splice(first, last - first + 1))
      this.consumer.settle(delivery, settlement, transaction);
    this.grantCredit();
    return true;
  }
}
