// Minimal AMQP 1.0 clients, because a full library would use more CPU than the servers under test.
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { inspect } from 'node:util';
import { descriptors } from '../../src/fronts/amqp/codec/descriptors.ts';
import * as encode from '../../src/fronts/amqp/codec/encode.ts';
import type { Described } from '../../src/fronts/amqp/codec/values.ts';
import { frame, openLink, sessionWindow, type WireListener } from './wire.ts';

const bodyBytes = 1024;
/** The limit on a sender's unsettled messages, and a receiver's credit. It is Qpid JMS's default prefetch. */
const linkWindow = 1000;
const placeholder = 0xff_ff_ff_ff;
const placeholderBytes = Buffer.alloc(4, 0xff);
/** An unsettled transfer of a durable message. The last four bytes of the body are for a sequence number. */
const transfer = frame(
  'transfer',
  [
    encode.uint(0),
    encode.uint(placeholder),
    encode.binary(placeholderBytes),
    encode.uint(0),
    encode.boolean(false),
  ],
  encode.composite(descriptors.header, [encode.boolean(true)]),
  encode.described(descriptors.data, encode.binary(randomBytes(bodyBytes))),
);
const idAt = transfer.indexOf(placeholderBytes);
const tagAt = transfer.indexOf(placeholderBytes, idAt + 4);
const accepted = encode.composite(descriptors.accepted);

export interface Queue {
  /** The server's `HOST:PORT`. */
  readonly server: string;
  readonly address: string;
}

type LinkListener = Omit<WireListener, 'onFrame'>;

export function attach({ address }: Pick<Queue, 'address'>, role: 'sender' | 'receiver'): Buffer {
  const isReceiver = role === 'receiver';
  const settleModes = [encode.ubyte(0), encode.ubyte(0)];
  const source = encode.composite(descriptors.source, [encode.string(isReceiver ? address : role)]);
  const target = encode.composite(descriptors.target, [encode.string(isReceiver ? role : address)]);
  const deliveryCount = encode.uint(isReceiver ? undefined : 0);
  return frame('attach', [
    encode.string(role),
    encode.uint(0),
    encode.boolean(isReceiver),
    ...settleModes,
    source,
    target,
    encode.none,
    encode.none,
    deliveryCount,
  ]);
}

export class Sender implements Disposable {
  /** The number of messages that the server has accepted. */
  accepted = 0;
  readonly #socket: Socket;
  #sent = 0;
  #linkLimit = 0;
  #sessionLimit = 0;

  constructor(queue: Queue, listener: LinkListener) {
    this.#socket = openLink(queue.server, attach(queue, 'sender'), {
      ...listener,
      onFrame: (performative) => this.#onFrame(performative),
    });
  }

  /** Sends up to `max` messages in one write, numbered from `firstSequence`. Returns how many flow control allowed. */
  send(firstSequence: number, max: number): number {
    const count =
      Math.min(this.#sent + max, this.#linkLimit, this.#sessionLimit, this.accepted + linkWindow) -
      this.#sent;
    if (count <= 0) return 0;
    const bytes = Buffer.alloc(count * transfer.length, transfer);
    for (let n = 0, at = 0; n < count; n++, at += transfer.length) {
      bytes.writeUInt32BE(this.#sent + n, at + idAt);
      bytes.writeUInt32BE(this.#sent + n, at + tagAt);
      bytes.writeUInt32BE(firstSequence + n, at + transfer.length - 4);
    }
    this.#sent += count;
    this.#socket.write(bytes);
    return count;
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #onFrame(performative: Described): void {
    const uint = (field: number): number => performative.uint(field) ?? 0;
    if (performative.code === descriptors.flow) {
      this.#sessionLimit = uint(0) + uint(1);
      if (performative.uint(4) !== undefined) this.#linkLimit = uint(5) + uint(6);
    } else if (performative.code === descriptors.disposition) {
      const outcome = performative.described(4);
      if (outcome?.code !== descriptors.accepted)
        throw new Error(`a message was not accepted: ${inspect(outcome, { depth: 4 })}`);
      this.accepted += (performative.uint(2) ?? uint(1)) - uint(1) + 1;
    }
  }
}

/** Accepts all messages of one read from the socket with one disposition. */
export class Receiver implements Disposable {
  readonly #socket: Socket;
  readonly #onMessage: (sequence: number) => void;
  #firstTransferId = 0;
  #firstDeliveryCount = 0;
  #lastDeliveryId = 0;
  #received = 0;
  #settled = 0;
  #receivedAtFlow = 0;

  constructor(queue: Queue, listener: LinkListener, onMessage: (sequence: number) => void) {
    this.#onMessage = onMessage;
    this.#socket = openLink(queue.server, attach(queue, 'receiver'), {
      ...listener,
      onFrame: (performative, bytes, end) => this.#onFrame(performative, bytes, end),
      onRead: () => {
        this.#settle();
        listener.onRead();
      },
    });
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #onFrame(performative: Described, bytes: Buffer, end: number): void {
    if (performative.code === descriptors.transfer) {
      if (end - performative.end < bodyBytes) throw new Error('a message is truncated');
      this.#lastDeliveryId = performative.uint(1) ?? 0;
      this.#received++;
      this.#onMessage(bytes.readUInt32BE(end - 4));
    } else if (performative.code === descriptors.begin) this.#firstTransferId = performative.uint(1) ?? 0;
    else if (performative.code === descriptors.attach) {
      this.#firstDeliveryCount = performative.uint(9) ?? 0;
      this.#grantCredit();
    }
  }

  #settle(): void {
    const count = this.#received - this.#settled;
    if (count === 0) return;
    this.#settled = this.#received;
    const range = [(this.#lastDeliveryId - count + 1) >>> 0, this.#lastDeliveryId].map(encode.uint);
    this.#socket.write(
      frame('disposition', [encode.boolean(true), ...range, encode.boolean(true), accepted]),
    );
    if (this.#received - this.#receivedAtFlow >= linkWindow / 2) this.#grantCredit();
  }

  #grantCredit(): void {
    this.#receivedAtFlow = this.#received;
    const session = [(this.#firstTransferId + this.#received) >>> 0, sessionWindow, 0, sessionWindow];
    const link = [0, (this.#firstDeliveryCount + this.#received) >>> 0, linkWindow];
    this.#socket.write(frame('flow', [...session, ...link].map(encode.uint)));
  }
}
