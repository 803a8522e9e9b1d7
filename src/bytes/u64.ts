import { InvariantError } from '../errors/flotilla-error.ts';

/**
 * On disk and between brokers, a 64-bit number is two little-endian u32 values, low word first. Only safe integers are allowed,
 * which avoids the cost of BigInt.
 */
const two32 = 0x1_0000_0000;
const highEnd = 0x20_0000;

export function readU64(bytes: Buffer, at: number): number {
  const high = bytes.readUInt32LE(at + 4);
  if (high >= highEnd) throw new InvariantError(`stored number is out of range (high word ${high})`);
  return high * two32 + bytes.readUInt32LE(at);
}

export function writeU64(bytes: Buffer, at: number, value: number): void {
  bytes.writeUInt32LE(value >>> 0, at);
  bytes.writeUInt32LE(Math.floor(value / two32), at + 4);
}

/** Returns whether the 64-bit number at offset `at` is a safe integer, so that `readU64` can read it without throwing. */
export function isSafeU64(bytes: Buffer, at: number): boolean {
  return bytes.readUInt32LE(at + 4) < highEnd;
}
