// Each function returns the encoding of one AMQP value, and encodes undefined as null.

export const none: Buffer = Buffer.of(0x40);
const yes = Buffer.of(0x41);
const no = Buffer.of(0x42);

export function boolean(value: boolean): Buffer {
  return value ? yes : no;
}

export function byte(value: number): Buffer {
  return unsigned(0x51, 1, value & 0xff);
}

export function ubyte(value: number | undefined): Buffer {
  return unsigned(0x50, 1, value);
}

export function ushort(value: number): Buffer {
  return unsigned(0x60, 2, value);
}

export function uint(value: number | undefined): Buffer {
  return unsigned(0x70, 4, value);
}

export function ulong(value: number | bigint): Buffer {
  return value < 256 ? unsigned(0x53, 1, Number(value)) : wide(0x80, value);
}

export function timestamp(ms: number | undefined): Buffer {
  return ms === undefined ? none : wide(0x83, ms);
}

export function uuid(text: string): Buffer {
  return Buffer.from(`98${text.replaceAll('-', '')}`, 'hex');
}

export function binary(value: Buffer): Buffer {
  return sized(0xa0, value);
}

/** Encodes the bytes that precede the content of a binary value. */
export function binaryHead(length: number): Buffer {
  return sizedHead(0xa0, length);
}

export function string(value: string | undefined): Buffer {
  return value === undefined ? none : sized(0xa1, Buffer.from(value));
}

export function symbol(value: string | undefined): Buffer {
  return value === undefined ? none : sized(0xa3, Buffer.from(value));
}

/** Encodes an array of symbols, each of which must be shorter than 256 bytes. */
export function symbols(values: readonly string[]): Buffer {
  return compound(0xf0, values.length, [
    Buffer.of(0xa3),
    ...values.map((value) => symbol(value).subarray(1)),
  ]);
}

export function list(items: readonly Buffer[]): Buffer {
  return items.length === 0 ? Buffer.of(0x45) : compound(0xd0, items.length, items);
}

export function map(entries: readonly (readonly [Buffer, Buffer])[]): Buffer {
  return compound(0xd1, 2 * entries.length, entries.flat());
}

export function described(code: number, value: Buffer): Buffer {
  return Buffer.concat([allocate(0x00, 0), ulong(code), value]);
}

/** Encodes a described list without its trailing nulls. */
export function composite(code: number, fields: readonly Buffer[] = []): Buffer {
  return described(code, list(fields.slice(0, fields.findLastIndex((field) => field !== none) + 1)));
}

function allocate(format: number, width: number): Buffer {
  const bytes = Buffer.allocUnsafe(1 + width);
  bytes[0] = format;
  return bytes;
}

function unsigned(format: number, width: number, value: number | undefined): Buffer {
  if (value === undefined) return none;
  const bytes = allocate(format, width);
  bytes.writeUIntBE(value, 1, width);
  return bytes;
}

function wide(format: number, value: number | bigint): Buffer {
  const bytes = allocate(format, 8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)), 1);
  return bytes;
}

function sized(shortFormat: number, content: Buffer): Buffer {
  return Buffer.concat([sizedHead(shortFormat, content.length), content]);
}

function sizedHead(shortFormat: number, length: number): Buffer {
  return length < 256 ? unsigned(shortFormat, 1, length) : unsigned(shortFormat + 0x10, 4, length);
}

function compound(format: number, count: number, parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([allocate(format, 8), ...parts]);
  bytes.writeUInt32BE(bytes.length - 5, 1);
  bytes.writeUInt32BE(count, 5);
  return bytes;
}
