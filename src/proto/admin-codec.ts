import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { assert, FlotillaError } from '../errors/flotilla-error.ts';
import { Reader, Writer } from '../bytes/bytes.ts';
import { rawMethod } from './frame.ts';
import { readPacked, skipField } from '../bytes/protobuf.ts';
import { adminMessages, adminMethods } from './gen/admin-schema.ts';
import type { AdminDefinition } from './gen/flotilla/v1/Admin.ts';

/**
 * The name of a method of `flotilla.v1.Admin`. Clients encode and decode the service's messages using a generated schema table,
 * because loading the .proto files would take longer than an Admin call.
 */
export type AdminMethodName = keyof typeof adminMethods;

/** A deeply read-only form of a generated message type, in which any field may be undefined. */
export type Encodable<Message> = Message extends Uint8Array | string | number | boolean | null | undefined
  ? Message
  : Message extends readonly (infer Item)[]
    ? readonly Encodable<Item>[]
    : { readonly [Key in keyof Message]?: Encodable<Message[Key]> | undefined };

/**
 * The request of an Admin method. The encoder ignores unknown fields, so write a request as a literal argument or with
 * `satisfies`, where the compiler rejects a misspelled field.
 */
export type AdminRequest<Name extends AdminMethodName> = AdminRequests[Name];

type AdminRequests = {
  [Name in AdminMethodName]: Encodable<Parameters<AdminDefinition[Name]['requestSerialize']>[0]>;
};

/** The decoded response of an Admin method. */
export type AdminResponse<Name extends AdminMethodName> = ReturnType<
  AdminDefinition[Name]['responseDeserialize']
>;

interface Field {
  readonly name: string;
  readonly number: number;
  /** The field's type: a protobuf scalar type such as `uint32`, or the name of a message type. */
  readonly type: string;
  readonly label: 'single' | 'optional' | 'repeated';
}

const schema: ReadonlyMap<string, readonly Field[]> = new Map(Object.entries(adminMessages));
const wireType = { fixed64: 1, bytes: 2 } as const;
const wholeNumbers: ReadonlySet<string> = new Set(['uint32', 'uint64']);

/** Encodes the request of an Admin method. @throws FlotillaError INVALID_ARGUMENT, naming a field that has the wrong type */
export function encodeAdminRequest<Name extends AdminMethodName>(
  method: Name,
  request: AdminRequest<Name>,
): Buffer {
  return encodeMessage(adminMethods[method][0], request);
}

/** Whether the request is encoded as a dry run, which requires that the method has a `dryRun` field. */
export function isDryRun<Name extends AdminMethodName>(method: Name, request: AdminRequest<Name>): boolean {
  return (
    Reflect.get(request, 'dryRun') === true &&
    fieldsOf(adminMethods[method][0]).some(({ name }) => name === 'dryRun')
  );
}

/**
 * Returns the gRPC definition of an Admin method. The definition decodes responses, but the caller must encode the request first.
 * @typeParam Res the generated `__Output` type of the method's response
 */
export function adminMethod<Res>(name: AdminMethodName): MethodDefinition<Buffer, Res> {
  const method: MethodDefinition<Buffer, Res> | undefined = service[name];
  assert(method !== undefined, `no method ${name}`);
  return method;
}

const service: ServiceDefinition = Object.fromEntries(
  Object.entries(adminMethods).map(([name, [, response]]) => {
    const streams = { requestStream: false, responseStream: false };
    const responseDeserialize = (bytes: Buffer): object => decodeMessage(response, new Reader(bytes));
    return [name, { ...rawMethod(`/flotilla.v1.Admin/${name}`, streams), responseDeserialize }];
  }),
);

function fieldsOf(type: string): readonly Field[] {
  const fields = schema.get(type);
  assert(fields !== undefined, `no message ${type}`);
  return fields;
}

/** Encodes a message, omitting undefined and null fields. */
export function encodeMessage(type: string, message: object): Buffer {
  const writer = new Writer();
  for (const field of fieldsOf(type)) {
    const given: unknown = Reflect.get(message, field.name);
    if (given === undefined || given === null) continue;
    const values: readonly unknown[] = field.label === 'repeated' && Array.isArray(given) ? given : [given];
    for (const value of values)
      if (!writeValue(writer, field, value))
        throw new FlotillaError(
          'INVALID_ARGUMENT',
          `${field.name}: ${String(value)} is not of type ${field.type}`,
        );
  }
  return writer.finish();
}

/** Writes a field. Returns false if the value does not have the field's type. */
function writeValue(writer: Writer, { number, type }: Field, value: unknown): boolean {
  const tag = number * 8;
  if (typeof value === 'number') return writeNumber(writer, { tag, type }, value);
  if (typeof value === 'string' && type === 'string') writer.varint(tag + wireType.bytes).string(value);
  else if (typeof value === 'boolean' && type === 'bool') writer.varint(tag).varint(value ? 1 : 0);
  else if (value instanceof Uint8Array && type === 'bytes') writer.varint(tag + wireType.bytes).bytes(value);
  else if (typeof value === 'object' && value !== null && schema.has(type))
    writer.varint(tag + wireType.bytes).bytes(encodeMessage(type, value));
  else return false;
  return true;
}

function writeNumber(
  writer: Writer,
  { tag, type }: { readonly tag: number; readonly type: string },
  value: number,
): boolean {
  if (type === 'double') writer.varint(tag + wireType.fixed64).raw(doubleBytes(value));
  else if (wholeNumbers.has(type) && Number.isSafeInteger(value) && value >= 0)
    writer.varint(tag).varint(value);
  else return false;
  return true;
}

function doubleBytes(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeDoubleLE(value);
  return bytes;
}

/**
 * Decodes a message. An absent scalar gets its default, an absent embedded message is null, and an absent optional field is
 * undefined.
 */
export function decodeMessage(type: string, reader: Reader): object {
  const fields = fieldsOf(type);
  const message: Record<string, unknown> = {};
  const lists = new Map<string, unknown[]>();
  for (const { name, type: kind, label } of fields) {
    if (label === 'repeated') lists.set(name, []);
    else if (label === 'single') message[name] = defaults.get(kind) ?? null;
  }
  while (reader.remaining > 0) {
    const tag = reader.varint();
    const field = fields.find(({ number }) => number === Math.floor(tag / 8));
    if (field === undefined) skipField(reader, tag);
    else if (field.label !== 'repeated') message[field.name] = readValue(reader, field.type);
    else if (wholeNumbers.has(field.type) && tag % 8 === wireType.bytes)
      lists.get(field.name)?.push(...packed(reader));
    else lists.get(field.name)?.push(readValue(reader, field.type));
  }
  lists.forEach((list, name) => (message[name] = list));
  return message;
}

const defaults: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['string', ''],
  ['bytes', Buffer.alloc(0)],
  ['bool', false],
  ['uint32', 0],
  ['uint64', 0],
  ['double', 0],
]);

function readValue(reader: Reader, type: string): unknown {
  switch (type) {
    case 'string':
      return reader.string();
    case 'bytes':
      return reader.bytes();
    case 'bool':
      return reader.varint() !== 0;
    case 'uint32':
    case 'uint64':
      return reader.varint();
    case 'double':
      return reader.raw(8).readDoubleLE();
    default:
      return decodeMessage(type, reader.sub(reader.varint()));
  }
}

function packed(reader: Reader): readonly number[] {
  const values: number[] = [];
  readPacked(reader, values);
  return values;
}
