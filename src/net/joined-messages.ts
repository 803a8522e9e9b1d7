import { Duplex, type Writable } from 'node:stream';
import { Metadata, type ServerWritableStream } from '@grpc/grpc-js';
import { largeBytes } from '../bytes/shared-bytes.ts';
import { evictionText } from './memory/account.ts';
import { Outbox } from './memory/outbox.ts';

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
  /** Returns the same bytes in parts that share memory with the stored message. */
  parts?(): readonly Buffer[];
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
  retained?: readonly Buffer[],
): Promise<boolean> {
  if (call.cancelled) return Promise.resolve(false);
  const stream = streamBelow(call);
  if (stream === undefined)
    return writeEach(call, serialized(messages), (message, done) => call.write(message, done));
  call.sendMetadata(new Metadata());
  return writeJoined(stream, messages, retained);
}

/**
 * Writes gRPC messages to an HTTP/2 stream, as fast as the client reads them. The messages are joined into large writes, because
 * one event loop turn and one socket write for each message would cost more than encoding the message.
 * @param retained the buffers from which the messages are encoded, which count against the memory budget meanwhile
 * @returns true if all messages were written, or false if the call was canceled or the connection broke
 */
export function writeJoined(
  stream: Writable,
  messages: Iterable<Serializable>,
  retained: readonly Buffer[] = [],
): Promise<boolean> {
  const outbox = outboxOf(stream);
  for (const buffer of retained) outbox.account.hold(buffer);
  return writeEach(stream, joined(messages), (parts, done) => {
    outbox.add(parts, done);
    outbox.flush();
  });
}

/** Returns an outbox that closes with the HTTP/2 stream. It evicts a client by resetting the stream. */
export function outboxOf(stream: Writable): Outbox {
  const outbox = new Outbox(stream, { evict: () => stream.destroy(new Error(evictionText)) });
  if (stream.destroyed) outbox.close();
  else stream.once('close', () => outbox.close());
  return outbox;
}

export function prefixOf(messageBytes: number): Buffer {
  const prefix = Buffer.allocUnsafe(prefixBytes);
  prefix[0] = 0;
  prefix.writeUInt32BE(messageBytes, 1);
  return prefix;
}

/** The private fields of grpc-js that lead to the HTTP/2 stream of a server's call and of a client's call. */
const streamPaths = [
  ['call', 'stream'],
  ['call', 'call', 'child', 'underlyingCalls', 0, 'call', 'child', 'http2Stream'],
];

export function field(owner: unknown, key: string | number): unknown {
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

function* joined(messages: Iterable<Serializable>): Generator<readonly Buffer[], void> {
  let waiting: Serializable[] = [];
  let bytes = 0;
  for (const message of messages) {
    const parts = message.length < largeBytes ? undefined : message.parts?.();
    if (bytes > 0 && (parts !== undefined || bytes + message.length > pieceBytesMax)) {
      yield [join(waiting, bytes)];
      waiting = [];
      bytes = 0;
    }
    if (parts === undefined) {
      waiting.push(message);
      bytes += prefixBytes + message.length;
    } else yield [prefixOf(message.length), ...parts];
  }
  if (bytes > 0) yield [join(waiting, bytes)];
}

type Write<Piece> = (piece: Piece, done: (error?: Error | null) => void) => void;

async function writeEach<Piece>(
  stream: Writable,
  pieces: Iterable<Piece>,
  write: Write<Piece>,
): Promise<boolean> {
  for (const piece of pieces) if (!isOpen(stream) || !(await written(stream, piece, write))) return false;
  return isOpen(stream);
}

function isOpen(stream: Writable): boolean {
  return !stream.destroyed && !stream.closed && !stream.writableEnded;
}

/**
 * Writes a piece and waits until it has left this process, not merely until the stream has queued it. Returns false if the write
 * fails or the stream closes.
 */
function written<Piece>(stream: Writable, piece: Piece, write: Write<Piece>): Promise<boolean> {
  return new Promise((resolve) => {
    const gone = (): void => resolve(false);
    stream.on('close', gone);
    write(piece, (error) => {
      stream.off('close', gone);
      resolve(error === undefined || error === null);
    });
  });
}
