import type { Duplex } from 'node:stream';
import { Metadata, status, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import { prefixBytes, streamBelow } from './joined-messages.ts';

/** Below this size, copying the parts of a message into one buffer is cheaper than writing them separately. */
const copyBytesMax = 4096;

export function sizeOf(parts: readonly Buffer[]): number {
  return parts.reduce((bytes, part) => bytes + part.length, 0);
}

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
  const stream = streamBelow(call);
  if (stream === undefined) {
    callback(null, Buffer.concat(parts));
    return;
  }
  call.sendMetadata(new Metadata());
  writeMessage(stream, parts, () => undefined);
  // Given a status instead of a response, grpc-js sends only the trailers.
  callback({ code: status.OK, details: 'OK' });
}

function writeMessage(stream: Duplex, parts: readonly Buffer[], onWritten: () => void): void {
  if (!stream.writable) return;
  const bytes = sizeOf(parts);
  const prefix = Buffer.allocUnsafe(prefixBytes);
  prefix[0] = 0;
  prefix.writeUInt32BE(bytes, 1);
  const pieces = bytes < copyBytesMax ? [Buffer.concat([prefix, ...parts])] : [prefix, ...parts];
  const last = pieces.pop();
  stream.cork();
  for (const piece of pieces) stream.write(piece);
  stream.write(last, (error) => {
    if (error === undefined || error === null) onWritten();
  });
  stream.uncork();
}
