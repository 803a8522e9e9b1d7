import { Duplex, type Writable } from 'node:stream';
import { Metadata, type ServerWritableStream } from '@grpc/grpc-js';

/**
 * Small gRPC messages are joined into writes of about this many bytes. If a client stops reading, the server buffers at most one
 * of these writes for the call.
 */
const pieceBytesMax = 256 * 1024;
/** The size of the prefix of each gRPC message, which holds a compression flag and the message length. */
export const prefixBytes = 5;

/** A gRPC message that can serialize itself into a larger buffer. A Buffer implements this interface. */
export interface Serializable {
  readonly length: number;
  copy(into: Buffer, at: number): unknown;
}

export function serialize(message: Serializable): Buffer {
  const bytes = Buffer.allocUnsafe(message.length);
  message.copy(bytes, 0);
  return bytes;
}

/** Writes gRPC messages to a server stream of grpc-js. If possible, it bypasses grpc-js and works like `writeJoined`. */
export function writeMessages<Req>(
  call: ServerWritableStream<Req, Buffer>,
  messages: Iterable<Serializable>,
): Promise<boolean> {
  if (call.cancelled) return Promise.resolve(false);
  const stream = streamBelow(call);
  if (stream === undefined) return writeEach(call, serialized(messages));
  call.sendMetadata(new Metadata());
  return writeJoined(stream, messages);
}

/**
 * Writes gRPC messages to an HTTP/2 stream, as fast as the client reads them. The messages are joined into large writes, because
 * one event loop turn and one socket write for each message would cost more than encoding the message.
 * @returns true if all messages were written, or false if the call was canceled or the connection broke
 */
export function writeJoined(stream: Writable, messages: Iterable<Serializable>): Promise<boolean> {
  return writeEach(stream, joined(messages));
}

/** The private fields of grpc-js that lead to the HTTP/2 stream of a server's call and of a client's call. */
const streamPaths = [
  ['call', 'stream'],
  ['call', 'call', 'child', 'underlyingCalls', 0, 'call', 'child', 'http2Stream'],
];

function field(owner: unknown, key: string | number): unknown {
  return typeof owner === 'object' && owner !== null ? Reflect.get(owner, key) : undefined;
}

/**
 * Returns a call's HTTP/2 stream, or undefined if the installed version of grpc-js keeps it elsewhere. A client's call has a
 * stream once it has received the response headers.
 */
export function streamBelow(call: object): Duplex | undefined {
  for (const path of streamPaths) {
    const stream = path.reduce<unknown>(field, call);
    if (stream instanceof Duplex) return stream;
  }
  return undefined;
}

/** Serializes gRPC messages with their prefixes into one buffer. `bytes` is the total size, including the prefixes. */
export function join(messages: readonly Serializable[], bytes: number): Buffer {
  const piece = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const message of messages) {
    piece[at] = 0;
    piece.writeUInt32BE(message.length, at + 1);
    message.copy(piece, at + prefixBytes);
    at += prefixBytes + message.length;
  }
  return piece;
}

function* serialized(messages: Iterable<Serializable>): Generator<Buffer, void> {
  for (const message of messages) yield serialize(message);
}

function* joined(messages: Iterable<Serializable>): Generator<Buffer, void> {
  let waiting: Serializable[] = [];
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

async function writeEach(stream: Writable, pieces: Iterable<Buffer>): Promise<boolean> {
  for (const piece of pieces) if (!isOpen(stream) || !(await written(stream, piece))) return false;
  return isOpen(stream);
}

function isOpen(stream: Writable): boolean {
  return !stream.destroyed && !stream.closed && !stream.writableEnded;
}

/**
 * Writes a buffer and waits until it has left this process, not merely until the stream has queued it. Returns false if the write
 * fails or the stream closes.
 */
function written(stream: Writable, piece: Buffer): Promise<boolean> {
  return new Promise((resolve) => {
    const gone = (): void => resolve(false);
    stream.on('close', gone);
    stream.write(piece, (error) => {
      stream.off('close', gone);
      resolve(error === undefined || error === null);
    });
  });
}
