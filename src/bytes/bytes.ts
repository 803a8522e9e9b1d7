import { isSame, largeBytes, sampleOf } from './shared-bytes.ts';

/** Thrown when bytes cannot be decoded. This error always means that the input is malformed, never that an invariant is broken. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

const twoTo32 = 0x1_0000_0000;
/** The number of bytes that `Writer.lengthRoom` reserves for a varint length prefix. Four bytes hold any length below 2^28. */
const lengthRoomBytes = 4;
/** Up to this length, a loop copies an ASCII string faster than the calls into Node.js that measure and encode it. */
const shortChars = 64;
/** Starts a back-reference in place of a length prefix. No value has this length. */
const referenceMark = 0xffff_ffff;

/**
 * Serializes values into a buffer that grows as needed. Fixed-size integers are little-endian, and `varint` is LEB128 as in
 * protobuf. 64-bit numbers must be safe integers. The writer leaves `headroom` bytes free before the payload, so that the caller
 * can add a header after the payload is complete.
 */
export class Writer {
  #buffer: Buffer;
  #length: number;
  /** The large values that `sharedBytes` has written, by their sample. It is undefined until `allowReferences` is called. */
  #shared: Map<string, { readonly value: Buffer; readonly at: number }> | undefined;
  readonly headroom: number;

  constructor(options: { headroom?: number; capacity?: number } = {}) {
    this.headroom = options.headroom ?? 0;
    this.#length = this.headroom;
    this.#buffer = Buffer.allocUnsafe(this.headroom + (options.capacity ?? 256));
  }

  /** The number of bytes written so far, not counting the headroom reserved for a header. */
  get length(): number {
    return this.#length - this.headroom;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#length = this.#buffer.writeUInt8(value, this.#length);
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    this.#length = this.#buffer.writeUInt32LE(value, this.#length);
    return this;
  }

  u64(value: number): this {
    this.#reserve(8);
    checkSafe(value);
    this.#buffer.writeUInt32LE(value % twoTo32, this.#length);
    this.#length = this.#buffer.writeUInt32LE(Math.floor(value / twoTo32), this.#length + 4);
    return this;
  }

  varint(value: number): this {
    this.#reserve(8);
    this.#length = writeVarint(this.#buffer, this.#length, value);
    return this;
  }

  /** Writes each value as a varint, without a count. */
  varints(values: readonly number[]): this {
    this.#reserve(8 * values.length);
    const buffer = this.#buffer;
    let at = this.#length;
    for (let i = 0; i < values.length; i++) at = writeVarint(buffer, at, values[i] ?? 0);
    this.#length = at;
    return this;
  }

  string(value: string): this {
    // A UTF-16 code unit takes at most three bytes in UTF-8.
    this.#reserve(8 + (value.length <= shortChars ? 3 * value.length : Buffer.byteLength(value)));
    this.#length = writeString(this.#buffer, this.#length, value);
    return this;
  }

  /** Writes the bytes with a varint length prefix. */
  bytes(value: Uint8Array): this {
    return this.varint(value.length).raw(value);
  }

  /** Lets `sharedBytes` write back-references. The caller must not move or truncate the written bytes afterwards. */
  allowReferences(): this {
    this.#shared ??= new Map();
    return this;
  }

  /** Like `bytes`, but writes a repeated large value as `referenceMark`, its length and the distance back to its first copy. */
  sharedBytes(value: Buffer): this {
    const at = this.positionOf(value);
    const start = this.length;
    if (at !== undefined)
      return this.varint(referenceMark)
        .varint(value.length)
        .varint(start - at);
    this.varint(value.length);
    if (value.length >= largeBytes) this.#shared?.set(sampleOf(value), { value, at: this.length });
    return this.raw(value);
  }

  /** Returns the payload position of an earlier copy to which `sharedBytes` would refer. */
  positionOf(value: Buffer): number | undefined {
    const known = value.length < largeBytes ? undefined : this.#shared?.get(sampleOf(value));
    return known !== undefined && isSame(known.value, value) ? known.at : undefined;
  }

  /** Writes the bytes without a length prefix. */
  raw(value: Uint8Array): this {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
    return this;
  }

  /** Overwrites the u32 at payload position `at`, for example with a length that was not known earlier. */
  patchU32(at: number, value: number): this {
    this.#buffer.writeUInt32LE(value, this.headroom + at);
    return this;
  }

  /** Reserves space for a length prefix. Returns the payload position to pass to `patchLength`. */
  lengthRoom(): number {
    this.#reserve(lengthRoomBytes);
    this.#length += lengthRoomBytes;
    return this.length;
  }

  /**
   * Fills in a length prefix that `lengthRoom` reserved. The length is the number of bytes written since that call. The varint is
   * padded to 4 bytes, which protobuf allows.
   * @param start the value that `lengthRoom` returned
   * @param extraBytes the size of any further content that the caller sends after these bytes, without writing it here
   */
  patchLength(start: number, extraBytes = 0): this {
    let rest = this.length - start + extraBytes;
    for (let at = this.headroom + start - lengthRoomBytes; at < this.headroom + start - 1; at += 1) {
      this.#buffer[at] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.#buffer[this.headroom + start - 1] = rest;
    return this;
  }

  /**
   * Starts a value with a varint length prefix, for content that is usually shorter than 128 bytes. Unlike `lengthRoom`, it yields
   * the same bytes as `bytes`. Returns the payload position to pass to `endPrefixed`.
   */
  startPrefixed(): number {
    return this.u8(0).length;
  }

  /** Writes the length of the value that `startPrefixed` began. Moves the content if the length needs more than one byte. */
  endPrefixed(start: number): this {
    const at = this.headroom + start;
    const bytes = this.#length - at;
    const extraBytes = varintBytes(bytes) - 1;
    if (extraBytes > 0) {
      this.#reserve(extraBytes);
      this.#buffer.copyWithin(at + extraBytes, at, this.#length);
      this.#length += extraBytes;
    }
    writeVarint(this.#buffer, at - 1, bytes);
    return this;
  }

  /** Discards everything from payload position `at` onward. */
  truncate(at: number): this {
    this.#length = this.headroom + at;
    return this;
  }

  /** Returns the written bytes, preceded by the headroom reserved for a header. The caller must not use the writer afterwards. */
  finish(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#buffer.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.#buffer.length * 2));
    grown.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = grown;
  }
}

/**
 * Decodes values in the format that `Writer` produces. Reading past the end throws `DecodeError`. The methods `bytes` and `raw`
 * return views of the buffer, not copies.
 */
export class Reader {
  readonly #buffer: Buffer;
  #position: number;
  readonly #end: number;

  constructor(buffer: Buffer, start = 0, end = buffer.length) {
    this.#buffer = buffer;
    this.#position = start;
    this.#end = end;
  }

  get position(): number {
    return this.#position;
  }

  get remaining(): number {
    return this.#end - this.#position;
  }

  u8(): number {
    return this.#buffer.readUInt8(this.#take(1));
  }

  u32(): number {
    return this.#buffer.readUInt32LE(this.#take(4));
  }

  u64(): number {
    const at = this.#take(8);
    const value = this.#buffer.readUInt32LE(at) + this.#buffer.readUInt32LE(at + 4) * twoTo32;
    return decodedSafe(value);
  }

  varint(): number {
    // Values of up to four bytes are by far the most common, and need only integer arithmetic.
    let small = 0;
    for (let at = this.#position, shift = 0; shift < 28 && at < this.#end; at++, shift += 7) {
      const byte = this.#buffer[at] ?? 0x80;
      small |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      this.#position = at + 1;
      return small;
    }
    return this.#largeVarint();
  }

  #largeVarint(): number {
    let value = 0;
    for (let factor = 1; factor <= 2 ** 49; factor *= 128) {
      const byte = this.u8();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return decodedSafe(value);
    }
    throw new DecodeError('varint longer than a safe integer');
  }

  string(): string {
    const bytes = this.varint();
    const at = this.#take(bytes);
    return bytes === 0 ? '' : this.#buffer.toString('utf8', at, at + bytes);
  }

  bytes(): Buffer {
    return this.raw(this.varint());
  }

  /** Reads a value that `Writer.sharedBytes` wrote. */
  sharedBytes(): Buffer {
    const start = this.#position;
    const prefix = this.varint();
    if (prefix !== referenceMark) return this.raw(prefix);
    const [length, distance] = [this.varint(), this.varint()];
    if (distance > start || length > distance) throw new DecodeError('back-reference out of range');
    return this.#buffer.subarray(start - distance, start - distance + length);
  }

  raw(bytes: number): Buffer {
    const at = this.#take(bytes);
    return this.#buffer.subarray(at, at + bytes);
  }

  skip(bytes: number): void {
    this.#take(bytes);
  }

  /** Consumes the next bytes if they equal `prefix`, and returns whether they did. */
  accept(prefix: Buffer): boolean {
    const end = this.#position + prefix.length;
    if (end > this.#end || prefix.compare(this.#buffer, this.#position, end) !== 0) return false;
    this.#position = end;
    return true;
  }

  /** Consumes the next `bytes` bytes, and returns a reader that is limited to them. */
  sub(bytes: number): Reader {
    const at = this.#take(bytes);
    return new Reader(this.#buffer, at, at + bytes);
  }

  /**
   * Reads the length prefix of a list, and returns the number of items.
   * @param itemBytes the minimum size of one item
   * @throws DecodeError if the rest of the input is too short to hold that many items
   */
  count(itemBytes: number): number {
    const count = this.varint();
    if (count * itemBytes > this.remaining) throw new DecodeError(`count ${count} exceeds the payload`);
    return count;
  }

  /** Checks that the whole input has been read, and throws `DecodeError` if any bytes are left. */
  end(): void {
    if (this.remaining !== 0) throw new DecodeError(`${this.remaining} bytes left over`);
  }

  #take(bytes: number): number {
    const at = this.#position;
    if (bytes > this.#end - at) throw new DecodeError(`payload ends ${bytes - (this.#end - at)} bytes early`);
    this.#position = at + bytes;
    return at;
  }
}

/** Decodes an enum by returning `values[code]`. Throws `DecodeError` if `code` is out of range. */
export function pick<T>(values: readonly T[], code: number): T {
  const value = values[code];
  if (value === undefined) throw new DecodeError(`unknown value ${code}`);
  return value;
}

/** Returns the number of bytes needed to encode `value` as a varint. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 128; rest = Math.floor(rest / 128)) bytes += 1;
  return bytes;
}

/** Writes a varint at `at`, and returns the position after it. */
export function writeVarint(buffer: Buffer, at: number, value: number): number {
  checkSafe(value);
  let position = at;
  let rest = value;
  for (; rest >= 128; rest = rest <= 0x7fff_ffff ? rest >> 7 : Math.floor(rest / 128)) {
    buffer[position] = (rest & 0x7f) | 0x80;
    position += 1;
  }
  buffer[position] = rest;
  return position + 1;
}

/** Writes a string as UTF-8 with a varint length prefix at `at`, and returns the position after it. The string must fit. */
export function writeString(buffer: Buffer, at: number, value: string): number {
  const { length } = value;
  let index = 0;
  if (length <= shortChars)
    for (; index < length; index += 1) {
      const code = value.charCodeAt(index);
      if (code >= 0x80) break;
      buffer[at + 1 + index] = code;
    }
  if (index === length) {
    buffer[at] = length;
    return at + 1 + length;
  }
  const bytes = Buffer.byteLength(value);
  const start = writeVarint(buffer, at, bytes);
  return start + buffer.write(value, start, bytes, 'utf8');
}

function checkSafe(value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a safe natural number: ${value}`);
}

function decodedSafe(value: number): number {
  if (!Number.isSafeInteger(value)) throw new DecodeError('number above 2^53 - 1');
  return value;
}
