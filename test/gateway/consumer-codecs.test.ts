import test from 'ava';
import { assert } from '../../src/errors/flotilla-error.ts';
import { decodeAckRequest, decodeReceiveRequest } from '../../src/fronts/rocketmq5/receive/requests.ts';
import { Rejected } from '../../src/gateway/validate/rejected.ts';
import { loadService } from '../../src/proto/loader.ts';
import * as fc from '../support/fast-check.ts';

const service = loadService('apache/rocketmq/v2/service.proto', 'apache.rocketmq.v2.MessagingService');
const { AckMessage, ReceiveMessage } = service;
assert(AckMessage !== undefined && ReceiveMessage !== undefined, 'the schema has the RPCs');

const some = (fields: Record<string, fc.Arbitrary<unknown>>): fc.Arbitrary<object> =>
  fc.record(fields, { requiredKeys: [] });
const text = fc.string({ unit: 'grapheme' });
const resource = some({ resourceNamespace: text, name: text });
const duration = some({ seconds: fc.maxSafeInteger(), nanos: fc.integer() });

/** Each request is a concatenation of encoded requests, which a decoder must merge. */
function encoded(part: fc.Arbitrary<object>, serialize: (value: object) => Buffer): fc.Arbitrary<Buffer> {
  return fc.array(part, { maxLength: 3 }).map((parts) => Buffer.concat(parts.map(serialize)));
}

const receives = encoded(
  some({
    group: resource,
    messageQueue: some({ topic: resource, id: fc.integer(), broker: some({ name: text }) }),
    filterExpression: some({ type: fc.nat(3), expression: text }),
    batchSize: fc.integer(),
    invisibleDuration: duration,
    autoRenew: fc.boolean(),
    longPollingTimeout: duration,
    attemptId: text,
  }),
  ReceiveMessage.requestSerialize,
);
const acks = encoded(
  some({
    group: resource,
    topic: resource,
    entries: fc.array(some({ messageId: text, receiptHandle: text, liteTopic: text })),
  }),
  AckMessage.requestSerialize,
);

function field(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (outer, name) => (typeof outer === 'object' && outer !== null ? Reflect.get(outer, name) : null),
    value,
  );
}

test('a receive request is decoded as the schema specifies', (t) => {
  fc.assert(
    fc.property(receives, (bytes) => {
      const expected: unknown = ReceiveMessage.requestDeserialize(bytes);
      t.deepEqual<unknown, unknown>(decodeReceiveRequest(bytes), {
        group: field(expected, 'group'),
        topic: field(expected, 'messageQueue', 'topic'),
        filter: {
          kind: field(expected, 'filterExpression', 'type') === 'SQL' ? 'sql' : 'tag',
          expression: field(expected, 'filterExpression', 'expression') ?? '',
        },
        batchSize: field(expected, 'batchSize'),
        invisibleDuration: field(expected, 'invisibleDuration') ?? null,
        autoRenew: field(expected, 'autoRenew'),
        longPollingTimeout: field(expected, 'longPollingTimeout') ?? null,
        attemptId: field(expected, 'attemptId') ?? '',
      });
    }),
  );
});

test('an ack request is decoded as the schema specifies', (t) => {
  fc.assert(
    fc.property(acks, (bytes) => {
      const expected: unknown = AckMessage.requestDeserialize(bytes);
      const entries = field(expected, 'entries');
      assert(Array.isArray(entries), 'the entries are a list');
      t.deepEqual<unknown, unknown>(decodeAckRequest(bytes), {
        group: field(expected, 'group'),
        topic: field(expected, 'topic'),
        entries: entries.map((entry) => ({
          handle: field(entry, 'receiptHandle'),
          messageId: field(entry, 'messageId'),
        })),
      });
    }),
  );
});

test('a request whose last byte is missing is rejected', (t) => {
  for (const [requests, decode] of [
    [receives, decodeReceiveRequest],
    [acks, decodeAckRequest],
  ] as const)
    for (const bytes of fc.sample(requests, 100).filter(({ length }) => length > 0))
      t.throws(() => decode(bytes.subarray(0, -1)), { instanceOf: Rejected });
});
