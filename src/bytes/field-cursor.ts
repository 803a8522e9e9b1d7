import { wireType } from './protobuf.ts';

const none: Buffer = Buffer.alloc(0);

/**
 * Iterates over the fields of a protobuf message in place, without allocating. The cursor performs no checks, so the caller must
 * pass only bytes that the gateway has validated.
 */
export class FieldCursor {
  /** The protobuf tag of the current field, which is the field number times 8 plus the wire type. */
  tag = 0;
  /** The buffer offset at which the current field's value starts, after its tag and any length prefix. */
  start = 0;
  /** The buffer offset just past the end of the current field. */
  end = 0;
  #data = none;
  #limit = 0;
  #at = 0;

  reset(data: Buffer, from: number, to: number): this {
    this.#data = data;
    this.end = from;
    this.#limit = to;
    return this;
  }

  /** Moves to the next field. If there is none, returns false and drops the reference to the buffer. */
  next(): boolean {
    if (this.end >= this.#limit) {
      this.#data = none;
      return false;
    }
    this.#at = this.end;
    this.tag = this.#varint();
    const type = this.tag & 7;
    const length = type === wireType.bytes ? this.#varint() : 0;
    this.start = this.#at;
    if (type === wireType.varint) this.#varint();
    this.end = this.#at + length + (type === wireType.fixed64 ? 8 : type === wireType.fixed32 ? 4 : 0);
    return true;
  }

  /** The value of the current varint field as an int32. */
  int32(): number {
    this.#at = this.start;
    return this.#varint() | 0;
  }

  /** Returns the value of the current varint field as an int64. Any negative value is returned as -1. */
  int64(): number {
    let value = 0;
    for (let i = 0, scale = 1; i < 9; i++, scale *= 0x80) {
      const byte = this.#data[this.start + i] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    return (this.#data[this.start + 9] ?? 0) === 0 ? value : -1;
  }

  /** Reads a varint and returns its lower 32 bits. */
  #varint(): number {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#data[this.#at++] ?? 0;
      if (shift < 32) value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }
  }
}
