import type { Duplex } from 'node:stream';
import { Metadata, status, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import { pin, unpin } from '../bytes/slabs.ts';
import { sizeOf } from '../bytes/shared-bytes.ts';
import { outboxOf, prefixOf, streamBelow } from './joined-messages.ts';
import { LaneStream, type CallOutbox } from './streams.ts';

/** Below this size, copying the parts of a message into one buffer is cheaper than writing them separately. */
const copyBytesMax = 4096;

/**
 * Writes one gRPC message that consists of several buffers. This function bypasses grpc-js, which would copy the message. The
 * response headers must have been sent or received, and all messages of the call must be written with this function to keep them in
 * order.
 * @param onWritten called when the message has left this process. It is not called if the write fails.
 */
export function writeParts(
  call: { write(message: Buffer, onWritten: () => void): unknown },
  parts: readonly Buffer[],
  onWritten: () => void = () => undefined,
): void {
  if (call instanceof LaneStream) return void call.writeParts(parts, onWritten);
  const stream = streamBelow(call);
  if (stream === undefined) {
    call.write(Buffer.concat(parts), onWritten);
    return;
  }
  writeMessage(stream, parts, onWritten);
}

/** Ends a unary call with a response that consists of several buffers. This function bypasses grpc-js, which would copy them. */
export function respondWithParts<Req>(
  call: ServerUnaryCall<Req, Buffer>,
  parts: readonly Buffer[],
  callback: sendUnaryData<Buffer>,
): void {
  const outbox = outboxOfCall(call);
  if (outbox === undefined) {
    callback(null, Buffer.concat(parts));
    return;
  }
  call.sendMetadata(new Metadata());
  outbox.add(withPrefix(parts));
  // Given a status instead of a response, grpc-js sends only the trailers.
  outbox.finish(() => callback({ code: status.OK, details: 'OK' }));
}

/** Returns an outbox for a server's call, or undefined if grpc-js does not expose the call's HTTP/2 stream. */
export function outboxOfCall(call: object): CallOutbox | undefined {
  if (call instanceof LaneStream) return call.output.outbox;
  const stream = streamBelow(call);
  return stream && outboxOf(stream);
}

/** Returns the chunks of the gRPC message that consists of these parts. */
export function withPrefix(parts: readonly Buffer[]): Buffer[] {
  const bytes = sizeOf(parts);
  const chunks = [prefixOf(bytes), ...parts];
  return bytes < copyBytesMax ? [Buffer.concat(chunks)] : chunks;
}

function writeMessage(stream: Duplex, parts: readonly Buffer[], onWritten: () => void): void {
  if (!stream.writable) return;
  const pieces = withPrefix(parts);
  for (const piece of pieces) pin(piece);
  stream.cork();
  for (const piece of pieces.slice(0, -1)) stream.write(piece);
  stream.write(pieces.at(-1), (error) => {
    if (error !== undefined && error !== null) return;
    // A destroyed stream also reports success for a write that its connection is still sending.
    if (!stream.destroyed) for (const piece of pieces) unpin(piece);
    onWritten();
  });
  stream.uncork();
}
