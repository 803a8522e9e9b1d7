import { Rejected } from './rejected.ts';
import { wireType } from '../../bytes/protobuf.ts';
import { fieldLimits } from '../../bytes/request-reader.ts';

export function malformed(what: string): Rejected {
  return new Rejected('malformed', `malformed message: ${what}`);
}

/**
 * Reads protobuf bytes in place, without copying or allocating. Every read is checked against `end`, so malformed input throws
 * `Rejected` and never causes a read outside the message.
 */
export class WireReader {
  buffer: Buffer = Buffer.alloc(0);
  at = 0;
  /** The upper 32 bits of the most recently read varint. */
  high = 0;
  /** The number of fields that were read since `reset`. */
  fields = 0;
  readonly #fieldsMax: number;

  constructor(fieldsMax: number = fieldLimits.message) {
    this.#fieldsMax = fieldsMax;
  }

  reset(buffer: Buffer, at: number): void {
    this.buffer = buffer;
    this.at = at;
    this.fields = 0;
  }

  /** Reads a varint and returns its lower 32 bits, unsigned. The upper 32 bits are stored in the field `high`. */
  varint(end: number): number {
    const first = this.buffer[this.at] ?? 0x80;
    if (first >= 0x80 || this.at >= end) return this.#longVarint(end);
    this.at += 1;
    this.high = 0;
    return first;
  }

  #longVarint(end: number): number {
    let low = 0;
    let high = 0;
    for (let index = 0; index < 10; index += 1) {
      if (this.at >= end) throw malformed('a number is truncated');
      const byte = this.buffer[this.at] ?? 0;
      this.at += 1;
      const bits = byte & 0x7f;
      if (index < 4) low |= bits << (7 * index);
      else if (index === 4) {
        low |= bits << 28;
        high = bits >>> 4;
      } else high |= bits << (7 * index - 32);
      if (byte < 0x80) {
        this.high = high >>> 0;
        return low >>> 0;
      }
    }
    throw malformed('a number is longer than 10 bytes');
  }

  /**
   * Reads a 32-bit varint. A valid encoding has at most 5 bytes, or exactly 10 bytes for a negative number. Encodings of 6 to 9
   * bytes are rejected, because some decoders assume 10 bytes and then misread the rest of the message.
   */
  varint32(end: number): number {
    const start = this.at;
    const value = this.varint(end);
    const bytes = this.at - start;
    if (bytes > 5 && bytes < 10) throw malformed('a 32-bit varint is encoded with too many bytes');
    return value;
  }

  /** Reads a varint that encodes a field tag or a length, and rejects it if it has more than 5 bytes. */
  #short(end: number): number {
    const start = this.at;
    const value = this.varint(end);
    if (this.at - start > 5) throw malformed('a 32-bit varint is encoded with too many bytes');
    return value;
  }

  /**
   * Returns the most recently read varint as a signed 64-bit integer. `low` is the value that `varint` returned. The result is
   * inexact above 2^53.
   */
  signed(low: number): number {
    return (this.high | 0) * 2 ** 32 + low;
  }

  /** Reads a protobuf field tag, which is `fieldNumber * 8 + wireType`. */
  tag(end: number): number {
    if (++this.fields > this.#fieldsMax) throw malformed(`it has more than ${this.#fieldsMax} fields`);
    const tag = this.#short(end);
    if (this.high !== 0 || tag < 8) throw malformed('bad field number');
    return tag;
  }

  /**
   * Reads the length of a length-delimited field, and checks that the field's contents end before or at `end`. Afterwards, `at`
   * is the start of the contents.
   */
  length(end: number): number {
    const length = this.#short(end);
    if (this.high !== 0 || length > end - this.at) throw malformed('a field is truncated');
    return length;
  }

  /** Skips an unknown field. */
  skip(tag: number, end: number): void {
    const type = tag & 7;
    if (type === wireType.varint) this.varint(end);
    else if (type === wireType.bytes) {
      const length = this.length(end);
      this.at += length;
    } else if (type === wireType.fixed64) this.at += 8;
    else if (type === wireType.fixed32) this.at += 4;
    else throw malformed('unknown wire type');
    if (this.at > end) throw malformed('a field is truncated');
  }
}
