import type { Metadata } from '@grpc/grpc-js';
import { pin, unpin } from '../bytes/slabs.ts';
import { DecodeError, Reader } from '../bytes/bytes.ts';
import { messageBytesMax } from '../net/channel.ts';
import { decodeFrame, frameHeader } from './frame.ts';

/** The size of the pieces into which a large frame is split for sending. A 1 Mbit/s link transfers one piece per second. */
const pieceBytes = 128 * 1024;
/** The size up to which a frame is sent whole, because joining the pieces copies the payload. */
export const wholeBytesMax = 2 * pieceBytes;
const pieceTag = 0x12; // field 2 of Frame, length-delimited
const key = 'flotilla-pieces';

/** Adds a gRPC header that announces support for split frames. The peer may then send a large frame in several pieces. */
export function offerPieces(headers: Metadata): void {
  headers.set(key, '1');
}

export function takesPieces(headers: Metadata): boolean {
  return headers.get(key)[0] === '1';
}

/**
 * Splits a large frame into pieces, and yields each piece as a separate gRPC message. Without splitting, the receiver would see
 * nothing until the whole frame arrived. It could not distinguish a slow link from a connection that has stalled on a corrupt
 * length field.
 */
export function* piecesOf(frame: Buffer): Generator<Buffer> {
  if (frame.length <= wholeBytesMax) {
    yield frame;
    return;
  }
  for (const parts of splitPayload([decodeFrame(frame)])) yield Buffer.concat(parts);
}

/** Like `piecesOf`, but takes a frame's payload in parts, and yields each gRPC message in parts that share its memory. */
export function* splitPayload(payload: readonly Buffer[]): Generator<Buffer[]> {
  let parts: Buffer[] = [];
  let bytes = 0;
  for (const part of payload) {
    for (let at = 0; at < part.length;) {
      if (bytes === pieceBytes) {
        yield [frameHeader(bytes).fill(pieceTag, 0, 1), ...parts];
        [parts, bytes] = [[], 0];
      }
      const taken = part.subarray(at, at + pieceBytes - bytes);
      parts.push(taken);
      at += taken.length;
      bytes += taken.length;
    }
  }
  yield [frameHeader(bytes), ...parts];
}

/** Reassembles the frames that the sender of one gRPC stream has split into pieces with `piecesOf`. */
export class PieceJoiner {
  readonly #allocate: (bytes: number) => Buffer;
  #pieces: Buffer[] = [];
  #bytes = 0;

  /** @param allocate returns the memory for a reassembled frame */
  constructor(allocate = (bytes: number): Buffer => Buffer.allocUnsafe(bytes)) {
    this.#allocate = allocate;
  }

  /**
   * Processes the stream's next gRPC message. Returns a complete frame, or undefined if more pieces of the frame must arrive
   * first. An empty message may arrive between pieces, and is returned as it is.
   * @throws DecodeError
   */
  join(message: Buffer): Buffer | undefined {
    if (message[0] === pieceTag) {
      const reader = new Reader(message.subarray(1));
      const piece = reader.bytes();
      this.#bytes += piece.length;
      if (reader.remaining > 0 || this.#bytes > messageBytesMax)
        throw new DecodeError('malformed piece of a frame');
      pin(piece);
      this.#pieces.push(piece);
      return undefined;
    }
    if (message.length === 0 || this.#pieces.length === 0) return message;
    const last = decodeFrame(message);
    const header = frameHeader(this.#bytes + last.length);
    const frame = this.#allocate(header.length + this.#bytes + last.length);
    let at = 0;
    for (const part of [header, ...this.#pieces, last]) at += part.copy(frame, at);
    for (const piece of this.#pieces) unpin(piece);
    this.#pieces = [];
    this.#bytes = 0;
    return frame;
  }
}
