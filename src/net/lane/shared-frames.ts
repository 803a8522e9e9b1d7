// The wire format of a shared lane, whose one stream carries the frames of many calls. See docs/internals/lanes.md.
import { setImmediate } from 'node:timers';
import { DecodeError } from '../../bytes/bytes.ts';
import { sizeOf } from '../../bytes/shared-bytes.ts';
import { prefixBytes } from '../joined-messages.ts';
import type { LaneStream } from '../streams.ts';
import { controlBytesMax, frameTypes } from './frames.ts';
import type { Frame } from './lane-input.ts';

export const sharedLanePath = '/flotilla.v1.Lane/Share';
/** The type of the frame that cancels one call. Other lanes have no such frame, because the client closes them instead. */
export const cancelFrameType = 6;
/** The number of concurrent calls that a client may start on one shared lane. */
export const sharedCallsMax = 16_384;

const idBytes = 6;
/** Smaller frames are copied into one message, until that message has `messageBytes`. */
const copyBytesMax = 4096;
const messageBytes = 16 << 10;
/** The receiver handles a message in one turn, so it has at most half as many frames as this. */
const messageChunks = 128;

/** @throws DecodeError if the message is malformed */
export function readSharedFrames(message: Buffer, onFrame: (id: number, frame: Frame) => void): void {
  for (let at = 0, end; at < message.length; at = end) {
    const start = at + idBytes + prefixBytes;
    end = start > message.length ? Infinity : start + message.readUInt32BE(at + idBytes + 1);
    if (end > message.length) throw new DecodeError('a frame on a shared lane is truncated');
    const type = message.readUInt8(at + idBytes);
    if (type !== frameTypes.data && end - start > controlBytesMax)
      throw new DecodeError('a control frame on a shared lane is too large');
    onFrame(message.readUIntBE(at, idBytes), { type, payload: message.subarray(start, end) });
  }
}

/** Writes the frames of a shared lane's calls in order. The small frames of one event loop turn share a message. */
export class SharedFrameWriter {
  readonly #stream: LaneStream;
  readonly #onWritten: (() => void) | undefined;
  #chunks: Buffer[] = [];
  #callbacks: (() => void)[] = [];
  #bytes = 0;

  /** @param onWritten called whenever a message has left this process */
  constructor(stream: LaneStream, onWritten?: () => void) {
    this.#stream = stream;
    this.#onWritten = onWritten;
  }

  /** @param chunks one whole frame. A small frame must not be in a slab, because it is not pinned while it waits. */
  write(id: number, chunks: readonly Buffer[], onWritten?: () => void): void {
    const bytes = sizeOf(chunks);
    const isLarge = bytes >= copyBytesMax;
    if (isLarge) this.flush();
    else if (this.#bytes === 0) setImmediate(this.flush);
    const head = Buffer.allocUnsafe(idBytes);
    head.writeUIntBE(id, 0, idBytes);
    this.#chunks.push(head, ...chunks);
    this.#bytes += idBytes + bytes;
    if (onWritten !== undefined) this.#callbacks.push(onWritten);
    if (isLarge) this.#send(this.#chunks);
    else if (this.#bytes >= messageBytes || this.#chunks.length >= messageChunks) this.flush();
  }

  readonly flush = (): void => {
    if (this.#bytes > 0) this.#send([Buffer.concat(this.#chunks, this.#bytes)]);
  };

  #send(parts: readonly Buffer[]): void {
    const callbacks = this.#callbacks;
    this.#chunks = [];
    this.#callbacks = [];
    this.#bytes = 0;
    this.#stream.writeParts(parts, () => {
      for (const callback of callbacks) callback();
      this.#onWritten?.();
    });
  }
}
