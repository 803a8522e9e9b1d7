import { Duplex } from 'node:stream';
import { Metadata, type ServerWritableStream } from '@grpc/grpc-js';

/**
 * Small gRPC messages are joined into writes of about this many bytes. If a client stops reading, the server buffers at most one
 * of these writes for the call.
 */
const pieceBytesMax = 256 * 1024;
/** The size of the prefix of each gRPC message, which holds a compression flag and the message length. */
const prefixBytes = 5;

/**
 * Writes serialized gRPC messages to a server stream, as fast as the client reads them. This function bypasses grpc-js and joins
 * the messages into large writes. grpc-js would spend one event loop turn and one socket write on each message, which costs more
 * than encoding the message.
 * @returns true if all messages were written, or false if the signal was aborted or the connection broke
 */
export async function writeMessages<Req>(
  call: ServerWritableStream<Req, Buffer>,
  messages: Iterable<Buffer>,
  signal: AbortSignal,
): Promise<boolean> {
  const stream = streamBelow(call);
  if (stream !== undefined) call.sendMetadata(new Metadata());
  for (const piece of stream === undefined ? messages : joined(messages)) {
    if (signal.aborted || !(await written(stream ?? call, piece, signal))) return false;
  }
  return !signal.aborted;
}

/** Returns a call's HTTP/2 stream from a private field of grpc-js, or undefined if the installed version lacks that field. */
export function streamBelow(call: object): Duplex | undefined {
  const inner: unknown = Reflect.get(call, 'call');
  const stream: unknown =
    typeof inner === 'object' && inner !== null ? Reflect.get(inner, 'stream') : undefined;
  return stream instanceof Duplex ? stream : undefined;
}

function* joined(messages: Iterable<Buffer>): Generator<Buffer, void> {
  let waiting: Buffer[] = [];
  let bytes = 0;
  for (const message of messages) {
    if (bytes > 0 && bytes + message.length > pieceBytesMax) {
      yield join(waiting, bytes);
      waiting = [];
      bytes = 0;
    }
    waiting.push(message);
    bytes += prefixBytes + message.length;
  }
  if (bytes > 0) yield join(waiting, bytes);
}

function join(messages: readonly Buffer[], bytes: number): Buffer {
  const piece = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const message of messages) {
    piece[at] = 0;
    piece.writeUInt32BE(message.length, at + 1);
    at += prefixBytes + message.copy(piece, at + prefixBytes);
  }
  return piece;
}

/**
 * Writes a buffer and waits until it has left this process, not merely until the stream has queued it. Returns false if the write
 * fails or the signal is aborted.
 */
function written(stream: Pick<Duplex, 'write'>, piece: Buffer, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const gone = (): void => resolve(false);
    signal.addEventListener('abort', gone, { once: true });
    stream.write(piece, (error) => {
      signal.removeEventListener('abort', gone);
      resolve(error === undefined || error === null);
    });
  });
}
