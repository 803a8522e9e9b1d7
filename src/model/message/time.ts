import { varintBytes, writeVarint, type Reader } from '../../bytes/bytes.ts';
import { skipField } from '../../bytes/protobuf.ts';
import { timeTag } from './fields.ts';

/** Returns how many bytes `writeTime` writes for this Timestamp or Duration. The field's tag and length prefix are not included. */
export function timeBytes(ms: number): number {
  return 2 + varintBytes(Math.floor(ms / 1000)) + varintBytes((ms % 1000) * 1_000_000);
}

/**
 * Writes a non-negative number of milliseconds as a protobuf Timestamp or Duration, and returns the offset after it.
 *
 * Seconds and nanos are written even if they are zero, because the message may already contain the same field from the client. A
 * decoder merges both occurrences, so an omitted zero would leave the client's value in effect.
 */
export function writeTime(into: Buffer, offset: number, ms: number): number {
  into[offset] = timeTag.seconds;
  const at = writeVarint(into, offset + 1, Math.floor(ms / 1000));
  into[at] = timeTag.nanos;
  return writeVarint(into, at + 1, (ms % 1000) * 1_000_000);
}

export function encodeTime(ms: number): Buffer {
  const bytes = Buffer.allocUnsafe(timeBytes(ms));
  writeTime(bytes, 0, ms);
  return bytes;
}

/** Reads a protobuf Timestamp or Duration and returns its value in milliseconds. */
export function readTime(reader: Reader): number {
  let seconds = 0;
  let nanos = 0;
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === timeTag.seconds) seconds = reader.varint();
    else if (tag === timeTag.nanos) nanos = reader.varint();
    else skipField(reader, tag);
  }
  return seconds * 1000 + Math.floor(nanos / 1_000_000);
}
