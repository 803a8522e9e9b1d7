import test from 'ava';
import protobuf from 'protobufjs';
import { Reader } from '../../src/bytes/bytes.ts';
import { adminMessages } from '../../src/proto/gen/admin-schema.ts';
import { decodeMessage, encodeAdminRequest, encodeMessage } from '../../src/proto/admin-codec.ts';
import { asset } from '../../src/proto/loader.ts';
import * as fc from '../support/fast-check.ts';

const schemas = new protobuf.Root();
schemas.resolvePath = (_origin, target) => asset(`proto/${target}`);
schemas.loadSync('flotilla/v1/admin.proto').resolveAll();

const scalars: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  string: fc.string({ unit: 'binary' }),
  bytes: fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  bool: fc.boolean(),
  uint32: fc.nat(),
  uint64: fc.maxSafeNat(),
  double: fc.double({ noNaN: true }),
};

/** Generates messages of a type, in the form that the SDK uses. */
function messagesOf(type: protobuf.Type): fc.Arbitrary<object> {
  return fc.record(
    Object.fromEntries(
      type.fieldsArray.map((field) => {
        const { resolvedType } = field;
        const one = resolvedType instanceof protobuf.Type ? messagesOf(resolvedType) : scalars[field.type];
        if (one === undefined) throw new Error(`no values of type ${field.type}`);
        return [field.name, field.repeated ? fc.array(one, { maxLength: 3 }) : one];
      }),
    ),
    { requiredKeys: [] },
  );
}

const options = { longs: Number, enums: String, defaults: true };

test('admin API messages are encoded and decoded according to their schemas', (t) => {
  for (const name of Object.keys(adminMessages)) {
    const type = schemas.lookupType(`flotilla.v1.${name}`);
    const isEquivalent = fc.property(messagesOf(type), (message) => {
      const bytes = Buffer.from(type.encode(type.fromObject(message)).finish());
      const expected = type.toObject(type.decode(bytes), options);
      t.deepEqual({ ...decodeMessage(name, new Reader(bytes)) }, expected, name);
      t.deepEqual(type.toObject(type.decode(encodeMessage(name, message)), options), expected, name);
    });
    fc.assert(isEquivalent, { numRuns: 50 });
  }
});

test('a value of the wrong type is refused before it is sent', (t) => {
  for (const queues of [-1, 1.5, '8', Number.NaN])
    // @ts-expect-error A JavaScript caller can pass any type.
    t.throws(() => encodeAdminRequest('CreateTopic', { topic: { name: 'orders', queues } }), {
      code: 'INVALID_ARGUMENT',
      message: `queues: ${queues} is not of type uint32`,
    });
  // @ts-expect-error A JavaScript caller can pass any type.
  t.throws(() => encodeAdminRequest('DeleteTopic', { name: 7 }), {
    message: 'name: 7 is not of type string',
  });
});
