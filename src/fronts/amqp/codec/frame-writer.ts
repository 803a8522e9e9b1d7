import { sizeOf } from '../../../bytes/shared-bytes.ts';
import type { Account } from '../../../net/memory/account.ts';
import type { Wire } from '../../transport/wire.ts';
import { AmqpError } from '../errors.ts';
import { limits } from '../limits.ts';
import { descriptors } from './descriptors.ts';
import * as encode from './encode.ts';
import { frameTypes, headerBytes } from './frame-reader.ts';

/** A delivery that is being written, in one or more frames. */
export interface OutgoingTransfer {
  readonly handle: number;
  readonly id: number;
  readonly isSettled: boolean;
  /** The bytes that have not been written yet. */
  readonly payload: Buffer[];
}

/** Consecutive deliveries with the same outcome. */
interface Range {
  readonly channel: number;
  readonly state: Buffer;
  readonly first: number;
  last: number;
}

export function encodeFrame(channel: number, body: Buffer, type: number = frameTypes.amqp): Buffer {
  const frame = Buffer.allocUnsafe(headerBytes + body.length);
  frame.writeUInt32BE(frame.length, 0);
  frame[4] = headerBytes / 4;
  frame[5] = type;
  frame.writeUInt16BE(channel, 6);
  frame.set(body, headerBytes);
  return frame;
}

/** A transfer frame whose fields have fixed widths, so that a delivery only has to fill them in at `transferOffsets`. */
const transferTemplate = encodeFrame(
  0,
  encode.composite(descriptors.transfer, [
    encode.uint(0),
    encode.uint(0),
    encode.binary(Buffer.alloc(4)),
    encode.uint(0), // message-format
    encode.boolean(false),
    encode.boolean(false),
  ]),
);
const transferOffsets = { size: 0, channel: 6, handle: 21, id: 26, tag: 32, settled: 41, more: 42 } as const;
const trueFormat = 0x41;
/** Room for everything in a frame with an error, other than the error's description. */
const errorOverheadBytes = 224;
const descriptionBytesMax = 2048;

/** Writes a connection's frames, and merges the outcomes of consecutive deliveries into one disposition. */
export class FrameWriter {
  /** The largest frame that the client accepts. */
  frameBytes: number = limits.frameBytesMin;
  readonly #wire: Wire;
  #range: Range | undefined;
  #backlogBytes = 0;

  constructor(wire: Wire) {
    this.#wire = wire;
  }

  get account(): Account {
    return this.#wire.account;
  }

  /** Whether deliveries must wait until the client has read more. */
  get isFull(): boolean {
    return this.#wire.isFull;
  }

  /** Whether requests must wait too. Deliveries alone never cause this, because a client may write before it reads. */
  get isBacklogged(): boolean {
    return this.#backlogBytes > limits.responseBytes && this.isFull;
  }

  /** @throws AmqpError if the frame is too large for the client */
  send(channel: number, code: number, fields: readonly Buffer[]): void {
    this.flush();
    const frame = encodeFrame(channel, encode.composite(code, fields));
    if (frame.length > this.frameBytes)
      throw new AmqpError(
        'amqp:frame-size-too-small',
        `a response needs a max-frame-size of at least ${frame.length} bytes`,
      );
    this.#backlogBytes = this.isFull ? this.#backlogBytes + frame.length : 0;
    this.#wire.write(frame);
  }

  /** Settles a client's delivery. Deliveries share a disposition only if they pass the same `state` object. */
  settle(channel: number, id: number, state: Buffer): void {
    const range = this.#range;
    if (range?.state === state && range.channel === channel && range.last + 1 === id) {
      range.last = id;
      return;
    }
    this.flush();
    this.#range = { channel, state, first: id, last: id };
    this.#wire.flushSoon();
  }

  /** Writes the next frame of a delivery, and returns whether it was the last. */
  transfer(channel: number, transfer: OutgoingTransfer): boolean {
    const { payload } = transfer;
    const room = this.frameBytes - transferTemplate.length;
    const bytes = sizeOf(payload);
    const isLast = bytes <= room;
    const head = Buffer.from(transferTemplate);
    head.writeUInt32BE(head.length + Math.min(bytes, room), transferOffsets.size);
    head.writeUInt16BE(channel, transferOffsets.channel);
    head.writeUInt32BE(transfer.handle, transferOffsets.handle);
    head.writeUInt32BE(transfer.id, transferOffsets.id);
    head.writeUInt32BE(transfer.id, transferOffsets.tag);
    if (transfer.isSettled) head[transferOffsets.settled] = trueFormat;
    if (!isLast) head[transferOffsets.more] = trueFormat;
    this.#wire.write(head, ...(isLast ? payload : takeBytes(payload, room)));
    return isLast;
  }

  /** Writes the disposition that is being collected. */
  flush(): void {
    if (this.#range === undefined) return;
    const { channel, first, last, state } = this.#range;
    this.#range = undefined;
    const yes = encode.boolean(true);
    this.send(channel, descriptors.disposition, [yes, encode.uint(first), encode.uint(last), yes, state]);
  }

  /** Encodes an error, with its description shortened to fit into a frame. */
  error(error: AmqpError | undefined): Buffer {
    if (error === undefined) return encode.none;
    const room = Math.min(descriptionBytesMax, this.frameBytes - errorOverheadBytes);
    return encode.composite(descriptors.error, [
      encode.symbol(error.condition),
      encode.string(Buffer.from(error.message).toString('utf8', 0, room)),
      error.field === undefined
        ? encode.none
        : encode.map([[encode.symbol('invalid-field'), encode.symbol(error.field)]]),
    ]);
  }
}

/** Removes the first bytes from a list of parts, and returns them. */
function takeBytes(parts: Buffer[], bytes: number): Buffer[] {
  const first = bytes === 0 ? undefined : parts.shift();
  if (first === undefined) return [];
  if (first.length <= bytes) return [first, ...takeBytes(parts, bytes - first.length)];
  parts.unshift(first.subarray(bytes));
  return [first.subarray(0, bytes)];
}
