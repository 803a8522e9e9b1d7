import protobuf from 'protobufjs';
import { asset } from '../../../src/proto/loader.ts';
import * as fc from '../../support/fast-check.ts';

const root = new protobuf.Root();
root.resolvePath = (_origin, target) => asset(`proto/${target}`);
root.loadSync([
  'apache/rocketmq/v2/service.proto',
  'flotilla/v1/admin.proto',
  'flotilla/v1/namesrv.proto',
  'flotilla/v1/produce.proto',
  'flotilla/v1/consume.proto',
  'flotilla/v1/read.proto',
  'flotilla/v1/request.proto',
]);
root.resolveAll();

export interface Rpc {
  readonly path: string;
  readonly name: string;
  readonly request: protobuf.Type;
  readonly response: protobuf.Type;
  readonly streamsRequests: boolean;
}

/** The RPCs of a service, e.g. `apache.rocketmq.v2.MessagingService`. */
export function rpcsOf(service: string): Rpc[] {
  return root.lookupService(service).methodsArray.map((method) => {
    method.resolve();
    const { resolvedRequestType: request, resolvedResponseType: response } = method;
    if (request === null || response === null) throw new Error(`${method.name} has no types`);
    const path = `/${service}/${method.name}`;
    return { path, name: method.name, request, response, streamsRequests: method.requestStream === true };
  });
}

type Fields = Record<string, unknown>;

const huge = 'x'.repeat(70_000);
const texts = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.constantFrom(
      ...'orders fifo later billing ns * a a,b % | g0:1 1.g0.0.0.1.zzzzzzzz 1.b3JkZXJzAGlk ../.. -1 NaN'.split(
        ' ',
      ),
      ...'%DLQ%billing ns%orders é🚀 __proto__ constructor NORMAL READ_WRITE'.split(' '),
      '',
      ' ',
      'a\u0000b',
      'a > 1 AND',
      'x'.repeat(128),
    ),
  },
  { weight: 1, arbitrary: fc.string({ unit: 'binary', maxLength: 20 }) },
  { weight: 1, arbitrary: fc.constantFrom('|'.repeat(120), '%'.repeat(126), huge) },
);
const i32 = fc.constantFrom(0, 1, -1, 2, 31, 100_000, 2 ** 31 - 1, -(2 ** 31));
const u32 = fc.constantFrom(0, 1, 2, 1024, 2 ** 31, 2 ** 32 - 1);
const i64 = fc.constantFrom(
  0,
  1,
  -1,
  10,
  2 ** 31,
  2 ** 53 - 1,
  2 ** 53,
  -(2 ** 53),
  2 ** 63 - 1024,
  -(2 ** 63),
);
const u64 = fc.constantFrom(0, 1, 10, 2 ** 53 - 1, 2 ** 53, 2 ** 63, 2 ** 64 - 2048);
const scalars: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  string: texts,
  bytes: fc.oneof(
    fc.uint8Array({ maxLength: 40 }),
    fc.constantFrom(100_000, 4 * 1024 * 1024 + 1).map((bytes) => Buffer.alloc(bytes, 1)),
  ),
  bool: fc.boolean(),
  int32: i32,
  sint32: i32,
  uint32: u32,
  int64: i64,
  sint64: i64,
  uint64: u64,
  float: fc.constantFrom(0, -1, NaN, Infinity, -Infinity, 1e38),
  double: fc.constantFrom(0, -1, NaN, Infinity, -Infinity, 1e308),
};

/** The maximum length of a list, unless its entries are large. */
const entriesMax = 10_000;
const listBytes = 4 * 1024 * 1024;

/** Estimates the encoded size of a value. Map keys may be huge too. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length + 8;
  if (typeof value !== 'object' || value === null) return 8;
  return Object.entries(value).reduce((sum, [key, each]) => sum + key.length + sizeOf(each), 8);
}

function manyOf(each: unknown): unknown[] {
  const count = Math.min(entriesMax, Math.floor(listBytes / sizeOf(each)));
  return Array.from({ length: count }, () => each);
}

function valueOf(field: protobuf.Field, depth: number): fc.Arbitrary<unknown> {
  const type = field.resolvedType;
  if (type instanceof protobuf.Type) return depth === 0 ? fc.constant({}) : anything(type, depth - 1);
  if (type instanceof protobuf.Enum)
    return fc.constantFrom(...Object.values(type.values), 99, -1, 2 ** 31 - 1, -(2 ** 31));
  const scalar = scalars[field.type];
  if (scalar === undefined) throw new Error(`no values of type ${field.type}`);
  return scalar;
}

function contentOf(field: protobuf.Field, depth: number): fc.Arbitrary<unknown> {
  const one = valueOf(field, depth);
  if (field instanceof protobuf.MapField)
    return fc.array(fc.tuple(texts, one), { maxLength: 3 }).map((entries) => Object.fromEntries(entries));
  if (!field.repeated) return one;
  return fc.oneof(
    { weight: 9, arbitrary: fc.array(one, { maxLength: 3 }) },
    { weight: 1, arbitrary: one.map(manyOf) },
  );
}

/** Generates messages of the type with arbitrary field values. In a oneof, the last field wins. */
export function anything(type: protobuf.Type, depth = 3): fc.Arbitrary<Fields> {
  const fields = type.fieldsArray.map((field) => [field.name, contentOf(field, depth)] as const);
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] });
}

/** Generates a valid message in which some fields, including nested ones, are replaced or omitted. */
export function nearly(type: protobuf.Type, good: Fields): fc.Arbitrary<Fields> {
  const fields = type.fieldsArray.map((field) => {
    const known = good[field.name];
    const inner = field.resolvedType;
    const kept =
      inner instanceof protobuf.Type && isFields(known) && !(field instanceof protobuf.MapField)
        ? nearly(inner, known)
        : fc.constant(known);
    return [
      field.name,
      fc.oneof(
        { weight: 12, arbitrary: kept },
        { weight: 2, arbitrary: contentOf(field, 2) },
        { weight: 1, arbitrary: fc.constant(undefined) },
      ),
    ] as const;
  });
  return fc.record(Object.fromEntries(fields)).map(present);
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !Buffer.isBuffer(value);
}

function present(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

export function encode(type: protobuf.Type, fields: Fields): Buffer {
  return Buffer.from(type.encode(type.fromObject(fields)).finish());
}

/** Splits protobuf bytes into top-level fields. Returns undefined if they are malformed. */
function fieldsOf(bytes: Buffer): Buffer[] | undefined {
  const reader = protobuf.Reader.create(bytes);
  const fields: Buffer[] = [];
  try {
    while (reader.pos < reader.len) {
      const start = reader.pos;
      reader.skipType(reader.uint32() & 7);
      fields.push(bytes.subarray(start, reader.pos));
    }
  } catch {
    return undefined;
  }
  return fields;
}

type Damage = (bytes: Buffer) => Buffer;

const unknownFields = [
  Buffer.from([0xc2, 0x3e, 3, 1, 2, 3]),
  Buffer.from([0xc0, 0x3e, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01]),
  Buffer.from([0xc5, 0x3e, 1, 2, 3, 4]),
  // A group, unfinished; field number 0; wire type 7.
  Buffer.from([0xc3, 0x3e]),
  Buffer.from([0x02, 0x00]),
  Buffer.from([0x0f]),
];

const damages: fc.Arbitrary<Damage> = fc.oneof(
  fc.array(fc.tuple(fc.nat(), fc.nat(7)), { minLength: 1, maxLength: 8 }).map((flips): Damage => (bytes) => {
    const damaged = Buffer.from(bytes);
    for (const [at, bit] of flips)
      if (damaged.length > 0) damaged[at % damaged.length] = (damaged[at % damaged.length] ?? 0) ^ (1 << bit);
    return damaged;
  }),
  fc.nat().map(
    (at): Damage =>
      (bytes) =>
        bytes.subarray(0, at % (bytes.length + 1)),
  ),
  fc.constant<Damage>((bytes) => Buffer.concat([bytes, bytes])),
  fc.constantFrom(...unknownFields).map(
    (field): Damage =>
      (bytes) =>
        Buffer.concat([field, bytes, field]),
  ),
  fc.nat().map((turn): Damage => (bytes) => {
    const fields = fieldsOf(bytes) ?? [bytes];
    const by = turn % (fields.length + 1);
    return Buffer.concat([...fields.slice(by), ...fields.slice(0, by)]);
  }),
  fc.nat().map((at): Damage => (bytes) => {
    const half = at % (bytes.length + 1);
    // Inserts invalid UTF-8.
    return Buffer.concat([bytes.subarray(0, half), Buffer.from([0xff, 0xfe]), bytes.subarray(half)]);
  }),
);

/** Generates request bytes: random data, arbitrary messages and nearly valid messages, some of them corrupted. */
export function requestBytes(type: protobuf.Type, good: Fields): fc.Arbitrary<Buffer> {
  const messages = fc.oneof(
    { weight: 4, arbitrary: nearly(type, good) },
    { weight: 2, arbitrary: anything(type) },
  );
  const encoded = messages.map((fields) => encode(type, fields));
  const damaged = fc
    .tuple(encoded, fc.array(damages, { minLength: 1, maxLength: 2 }))
    .map(([bytes, list]) => list.reduce((before, damage) => damage(before), bytes));
  return fc.oneof(
    { weight: 5, arbitrary: encoded },
    { weight: 4, arbitrary: damaged },
    { weight: 1, arbitrary: fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)) },
  );
}
