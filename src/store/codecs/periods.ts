import type { Reader, Writer } from '../../bytes/bytes.ts';

/** Stands for Infinity. It is longer than any valid period. */
const unlimited = 2 ** 48;

/** Writes a retention or an idle expiry. A 0 stands for the default. */
export function writePeriod(writer: Writer, periodMs = 0): Writer {
  return writer.varint(periodMs === Infinity ? unlimited : periodMs);
}

export function readPeriod(reader: Reader): number {
  const value = reader.varint();
  return value === unlimited ? Infinity : value;
}
