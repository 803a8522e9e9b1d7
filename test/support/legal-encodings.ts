import * as fc from './fast-check.ts';
import protobuf from 'protobufjs';

/** Picks a number from 0 to `below - 1`. The encoder makes all of its choices with this function. */
type Choose = (below: number) => number;

/** A source of choices that fast-check can shrink. When its numbers run out, it always picks the simplest option. */
export const choices: fc.Arbitrary<Choose> = fc.array(fc.nat(), { maxLength: 200 }).map((numbers) => {
  let at = 0;
  return (below) => (numbers[at++] ?? 0) % below;
});

/** A field value. Enums are numbers. */
type Value = number | string | Uint8Array | readonly Value[] | Fields;
interface Fields {
  readonly [name: string]: Value;
}
const isList = (value: Value): value is readonly Value[] => Array.isArray(value);
const isFields = (value: Value): value is Fields =>
  typeof value === 'object' && !isList(value) && !(value instanceof Uint8Array);

/** No schema uses field numbers above this one. */
const unknownNumber = 200;
/** The maximum padded length of tags, lengths and 32-bit numbers. */
const shortBytes = 5;

/**
 * Encodes a message in one of the many ways that protobuf allows: fields in any order, padded varints, overwritten values, split
 * embedded messages, packed or unpacked repeated numbers, and interleaved unknown fields.
 */
export function encodeSomehow(type: protobuf.Type, message: Fields, choose: Choose): Buffer {
  /** One queue per field, because a field's pieces must keep their order. */
  let queues = Object.entries(message).map(([name, value]) => {
    const field = type.fields[name];
    if (field === undefined) throw new Error(`${type.name} has no field ${name}`);
    return encodeField(field.resolve(), value, choose);
  });
  for (let more = choose(3); more > 0; more -= 1) queues.push([unknownField(unknownNumber + more, choose)]);
  const pieces: Buffer[] = [];
  while (queues.length > 0) {
    pieces.push(queues[choose(queues.length)]?.shift() ?? Buffer.alloc(0));
    queues = queues.filter((queue) => queue.length > 0);
  }
  return Buffer.concat(pieces);
}

function encodeField(field: protobuf.Field, value: Value, choose: Choose): Buffer[] {
  const { id, resolvedType } = field;
  if (field.map && isFields(value))
    return Object.entries(value).map(([key, text]) => delimited(id, mapEntry(key, text, choose), choose));
  const values = isList(value) ? value : [value];
  if (resolvedType instanceof protobuf.Type)
    return (isFields(value) ? partsOf(value, choose) : values.filter(isFields)).map((part) =>
      delimited(id, encodeSomehow(resolvedType, part, choose), choose),
    );
  if (field.repeated && values.every((each) => typeof each === 'number')) return packed(id, values, choose);
  const bytesMax = field.type === 'int64' ? 10 : shortBytes;
  return (field.repeated ? values : superseded(value, choose)).map((each) =>
    scalar(id, each, choose, bytesMax),
  );
}

function scalar(id: number, value: Value, choose: Choose, bytesMax = shortBytes): Buffer {
  if (typeof value === 'number')
    return Buffer.concat([varint(id * 8, choose), varint(value, choose, bytesMax)]);
  if (typeof value === 'string' || value instanceof Uint8Array)
    return delimited(id, Buffer.from(value), choose);
  throw new Error('not a scalar');
}

function delimited(id: number, payload: Buffer, choose: Choose): Buffer {
  return Buffer.concat([varint(id * 8 + 2, choose), varint(payload.length, choose), payload]);
}

/** Encodes a varint, possibly with redundant padding bytes. */
function varint(value: number, choose: Choose, bytesMax = shortBytes): Buffer {
  const bytes: number[] = [];
  for (let rest = BigInt.asUintN(64, BigInt(value)); rest > 0n || bytes.length === 0; rest >>= 7n)
    bytes.push(Number(rest & 0x7fn) | 0x80);
  for (let more = choose(bytesMax); more > 0 && bytes.length < bytesMax; more -= 1) bytes.push(0x80);
  const last = bytes.pop() ?? 0;
  return Buffer.from([...bytes, last & 0x7f]);
}

function mapEntry(key: string, value: Value, choose: Choose): Buffer {
  const fields = [key, value].map((each, index) =>
    Buffer.concat(superseded(each, choose).map((one) => scalar(index + 1, one, choose))),
  );
  return Buffer.concat(choose(2) === 1 ? fields.toReversed() : fields);
}

/** Returns the value, possibly preceded by another value that it overwrites. */
function superseded(value: Value, choose: Choose): readonly Value[] {
  if (choose(4) !== 1) return [value];
  if (typeof value === 'number') return [1, value];
  return typeof value === 'string' ? [['|', ' ', '\n'][choose(3)] ?? '', value] : [Buffer.alloc(3), value];
}

/** Encodes repeated numbers as a mix of packed and unpacked fields. */
function packed(id: number, values: readonly number[], choose: Choose): Buffer[] {
  const pieces: Buffer[] = [];
  for (let at = 0; at < values.length;) {
    const some = values.slice(at, at + 1 + choose(3));
    at += some.length;
    if (choose(2) === 0) pieces.push(...some.map((each) => scalar(id, each, choose)));
    else pieces.push(delimited(id, Buffer.concat(some.map((each) => varint(each, choose))), choose));
  }
  return pieces;
}

/** Splits a message into up to three parts that merge back into the original. */
function partsOf(message: Fields, choose: Choose): Fields[] {
  const parts: [string, Value][][] = [[], [], []].slice(0, 1 + choose(3));
  for (const entry of Object.entries(message)) parts[choose(parts.length)]?.push(entry);
  return parts.map((part) => Object.fromEntries(part));
}

/** Encodes an unknown field with one of the four wire types. */
function unknownField(id: number, choose: Choose): Buffer {
  const wire = choose(4);
  if (wire === 0) return scalar(id, choose(1000), choose, 10);
  if (wire === 1) return delimited(id, Buffer.alloc(choose(20), 1), choose);
  const isWide = wire === 2;
  return Buffer.concat([varint(id * 8 + (isWide ? 1 : 5), choose), Buffer.alloc(isWide ? 8 : 4, 7)]);
}
