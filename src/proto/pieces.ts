import type { Metadata } from '@grpc/grpc-js';
import { pin, unpin } from '../bytes/slabs.ts';
import { DecodeError, Reader, varintBytes, writeVarint } from '../bytes/bytes.ts';
import { messageBytesMax } from '../net/channel.ts';
import { decodeFrame, encodeFrame } from './frame.ts';

/** The size of the pieces into which a large frame is split for sending. A 1 Mbit/s link transfers one piece per second. */
const pieceBytes = 128 * 1024;
/** The size up to which a frame is sent whole, because splitting copies the payload twice. */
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
  const payload = decodeFrame(frame);
  let start = 0;
  for (; payload.length - start > pieceBytes; start += pieceBytes) {
    const head = Buffer.alloc(1 + varintBytes(pieceBytes), pieceTag);
    writeVarint(head, 1, pieceBytes);
    yield Buffer.concat([head, payload.subarray(start, start + pieceBytes)]);
  }
  yield encodeFrame([payload.subarray(start)]);
}

/** Reassembles the frames that the sender of one gRPC stream has split into pieces with `piecesOf`. */
export class PieceJoiner {
  #pieces: Buffer[] = [];
  #bytes = 0;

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
    const frame = encodeFrame([...this.#pieces, decodeFrame(message)]);
    for (const piece of this.#pieces) unpin(piece);
    this.#pieces = [];
    this.#bytes = 0;
    return frame;
  }
}
