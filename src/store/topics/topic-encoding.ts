import type { Reader, Writer } from '../../bytes/bytes.ts';
import {
  hasInheritance,
  noInheritance,
  readInheritance,
  writeInheritance,
  type Inheritance,
} from './inheritance.ts';

/** The start and end offsets of a topic's queues. */
export interface QueueEnds {
  readonly part?: number;
  readonly start?: number;
  readonly base?: number[];
  readonly max?: number[];
  readonly former?: ReadonlyMap<number, number[]>;
}

/** The flag bits of an encoded topic. */
export const stateFlag = {
  deleted: 1,
  trimmed: 2,
  start: 4,
  implicitGroup: 8,
  inheritance: 16,
  restore: 32,
  history: 64,
  addressUses: 128,
} as const;

interface Offsets {
  readonly start: number;
  readonly base: number[];
  readonly max: number[];
  readonly trimmed: number[];
  readonly historyOffsets: readonly number[];
  readonly inheritance: Inheritance;
}

/** Writes the flags, including those that announce the optional fields, and then the offsets. */
export function writeOffsets(writer: Writer, flags: number, offsets: Offsets): void {
  const { start, base, max, trimmed, historyOffsets, inheritance } = offsets;
  writer.u8(flags + optionalFlags(offsets));
  if (start > 0) writer.varint(start);
  writer.varint(max.length);
  for (let at = 0; at < max.length; at++) writer.varint(base[at] ?? 0).varint(max[at] ?? 0);
  for (const at of trimmed.length > 0 ? max.keys() : []) writer.varint(trimmed[at] ?? 0);
  if (historyOffsets.length > 0) writer.varint(historyOffsets.length).varints(historyOffsets);
  if (hasInheritance(inheritance)) writeInheritance(writer, inheritance);
}

function optionalFlags({ start, trimmed, historyOffsets, inheritance }: Offsets): number {
  return (
    (trimmed.length > 0 ? stateFlag.trimmed : 0) +
    (historyOffsets.length > 0 ? stateFlag.history : 0) +
    (start > 0 ? stateFlag.start : 0) +
    (hasInheritance(inheritance) ? stateFlag.inheritance : 0)
  );
}

export function readOffsets(reader: Reader, flags: number): Offsets {
  const start = (flags & stateFlag.start) === 0 ? 0 : reader.varint();
  const base: number[] = [];
  const max: number[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    base.push(reader.varint());
    max.push(reader.varint());
  }
  const trimmed = (flags & stateFlag.trimmed) === 0 ? [] : max.map(() => reader.varint());
  const length = (flags & stateFlag.history) === 0 ? 0 : reader.varint();
  const historyOffsets = Array.from({ length }, () => reader.varint());
  const inheritance = (flags & stateFlag.inheritance) === 0 ? noInheritance : readInheritance(reader);
  return { start, base, max, trimmed, historyOffsets, inheritance };
}

export function writeParts(writer: Writer, part: number, former: ReadonlyMap<number, number[]>): void {
  writer.varint(part).varint(former.size);
  for (const [other, ends] of former) writer.varint(other).varint(ends.length).varints(ends);
}

export function readParts(reader: Reader): Pick<QueueEnds, 'part' | 'former'> {
  const part = reader.varint();
  const former = new Map<number, number[]>();
  for (let count = reader.varint(); count > 0; count--) {
    const other = reader.varint();
    former.set(
      other,
      Array.from({ length: reader.varint() }, () => reader.varint()),
    );
  }
  return { part, former };
}
