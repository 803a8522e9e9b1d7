import type { Reader, Writer } from '../../bytes/bytes.ts';

/**
 * The version of a setting that is synced between broker groups: when the change was accepted, and by which broker group. In a
 * conflict, every broker group keeps the value with the higher version.
 */
export interface RecordVersion {
  /**
   * When the leader accepted the change, in ms since 1970. If the stored record already has an equal or later timestamp, the
   * leader uses a higher value instead, so that the new change wins.
   */
  readonly ms: number;
  readonly brokerGroup: string;
}

/** The version of values written before data format 3. */
export const unversioned: RecordVersion = { ms: 0, brokerGroup: '' };

export interface Versioned<T> {
  readonly stamp: RecordVersion;
  readonly value: T;
}

export function compareVersions(a: RecordVersion, b: RecordVersion): number {
  if (a.ms !== b.ms) return a.ms - b.ms;
  return a.brokerGroup < b.brokerGroup ? -1 : Number(a.brokerGroup > b.brokerGroup);
}

/**
 * Returns whichever of two values has the higher version. Two different values can tie if both are unversioned. A tie goes to the
 * value whose encoded bytes sort first. For example, a disabled user wins a tie against an administrator.
 */
export function later<T extends { readonly stamp: RecordVersion }>(
  a: T,
  b: T,
  bytesOf: (one: T) => Buffer,
): T {
  const order = compareVersions(a.stamp, b.stamp);
  if (order !== 0) return order > 0 ? a : b;
  return Buffer.compare(bytesOf(a), bytesOf(b)) <= 0 ? a : b;
}

export function writeVersion(writer: Writer, { ms, brokerGroup }: RecordVersion): void {
  writer.varint(ms).string(brokerGroup);
}

export function readVersion(reader: Reader): RecordVersion {
  return { ms: reader.varint(), brokerGroup: reader.string() };
}
