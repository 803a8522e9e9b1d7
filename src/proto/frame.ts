import type { MethodDefinition } from '@grpc/grpc-js';

import { Reader, Writer, varintBytes, writeVarint } from '../bytes/bytes.ts';
import { skipField } from '../bytes/protobuf.ts';

/**
 * This file is a custom codec for the protobuf type `message Frame { bytes payload = 1; }`. Servers exchange Frames on their gRPC
 * streams to each other. The output is valid protobuf, but the codec copies a payload only once when sending and never when
 * receiving.
 */
const payloadTag = 0x0a; // field 1, length-delimited
const headroom = 6; // tag, and a varint of up to 5 bytes

/** Returns a writer with space reserved for the Frame header, so that `finishFrame` need not copy the payload. */
export function frameWriter(capacity = 4096): Writer {
  return new Writer({ headroom, capacity });
}

/**
 * Writes the Frame header in front of the payload in `writer`, and returns the encoded Frame. The caller must have created the
 * writer with `frameWriter`, and must not use it afterwards.
 */
export function finishFrame(writer: Writer): Buffer {
  const payload = writer.length;
  const start = headroom - 1 - varintBytes(payload);
  const buffer = writer.finish();
  buffer[start] = payloadTag;
  writeVarint(buffer, start + 1, payload);
  return buffer.subarray(start);
}

/** Encodes a Frame whose payload is the concatenated parts. */
export function encodeFrame(parts: readonly Uint8Array[]): Buffer {
  const writer = frameWriter(parts.reduce((bytes, part) => bytes + part.length, 0));
  for (const part of parts) writer.raw(part);
  return finishFrame(writer);
}

/** Returns the bytes that precede a Frame's payload of this size, for a caller that sends the payload without copying it. */
export function frameHeader(payloadBytes: number): Buffer {
  const header = Buffer.allocUnsafe(1 + varintBytes(payloadBytes));
  header[0] = payloadTag;
  writeVarint(header, 1, payloadBytes);
  return header;
}

/** Returns a Frame's payload, which shares memory with `message`. Skips unknown fields. Throws `DecodeError` on malformed input. */
export function decodeFrame(message: Buffer): Buffer {
  const reader = new Reader(message);
  let payload = message.subarray(0, 0);
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === payloadTag) payload = reader.bytes();
    else skipField(reader, tag);
  }
  return payload;
}

/** A serializer that passes bytes through unchanged. */
export function identity(message: Buffer): Buffer {
  return message;
}

/** Defines a gRPC method whose requests and responses are raw message bytes. `path` is `/package.Service/Method`. */
export function rawMethod(
  path: string,
  streams: { requestStream: boolean; responseStream: boolean },
): MethodDefinition<Buffer, Buffer> {
  return {
    path,
    requestStream: streams.requestStream,
    responseStream: streams.responseStream,
    requestSerialize: identity,
    requestDeserialize: identity,
    responseSerialize: identity,
    responseDeserialize: identity,
  };
}
