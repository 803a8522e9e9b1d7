import test from 'ava';
import type { Code__Output } from '../../src/proto/gen/apache/rocketmq/v2/Code.ts';
import { refused, unknown } from '../../src/errors/outcome.ts';
import { message } from '../support/messages.ts';
import { call, startGateway, type TestGateway } from './harness.ts';

/** A request and its response, followed by the code in the RocketMQ 5 proxy's source if that differs. */
type Row = readonly [
  what: string,
  invoke: (gateway: TestGateway) => Promise<{ status: { code: Code__Output } | null }>,
  code: Code__Output,
  reference?: Code__Output,
];

const topic = { name: 'orders' };
const group = { name: 'billing' };
const none = { name: 'other' };
/** A transaction id as returned by a send to `orders`. */
const transactionId = `1.${Buffer.from('orders\0m').toString('base64url')}`;

const rows: readonly Row[] = [
  ['a route of no topic', (to) => call(to, 'QueryRoute', {}), 'ILLEGAL_TOPIC'],
  ['a route of an unknown topic', (to) => call(to, 'QueryRoute', { topic: none }), 'TOPIC_NOT_FOUND'],
  ['a route without endpoints', (to) => call(to, 'QueryRoute', { topic }), 'OK'],
  ['an assignment of nothing', (to) => call(to, 'QueryAssignment', {}), 'ILLEGAL_TOPIC'],
  ['an assignment of no group', (to) => call(to, 'QueryAssignment', { topic }), 'ILLEGAL_CONSUMER_GROUP'],
  [
    'an assignment of an unknown topic',
    (to) => call(to, 'QueryAssignment', { topic: none, group }),
    'TOPIC_NOT_FOUND',
  ],
  ['an assignment without endpoints', (to) => call(to, 'QueryAssignment', { topic, group }), 'OK'],
  ['a heartbeat from an unknown client', (to) => call(to, 'Heartbeat', {}), 'OK', 'UNRECOGNIZED_CLIENT_TYPE'],
  [
    'a heartbeat of a consumer of no group',
    (to) => call(to, 'Heartbeat', { clientType: 'PUSH_CONSUMER' }),
    'ILLEGAL_CONSUMER_GROUP',
  ],
  [
    'a termination notice from an unknown client',
    (to) => call(to, 'NotifyClientTermination', {}),
    'OK',
    'UNRECOGNIZED_CLIENT_TYPE',
  ],
  ['the end of a transaction of no topic', (to) => call(to, 'EndTransaction', {}), 'ILLEGAL_TOPIC'],
  [
    'the end of no transaction',
    (to) => call(to, 'EndTransaction', { topic, transactionId: ' ' }),
    'INVALID_TRANSACTION_ID',
  ],
  [
    'the end of an unknown transaction',
    (to) => call(to, 'EndTransaction', { topic, transactionId: 't', resolution: 'COMMIT' }),
    'INVALID_TRANSACTION_ID',
    'INTERNAL_SERVER_ERROR',
  ],
  [
    'the end of the transaction of another message',
    (to) => call(to, 'EndTransaction', { topic, transactionId, messageId: 'n', resolution: 'COMMIT' }),
    'INVALID_TRANSACTION_ID',
    'OK',
  ],
  ['an outcome that is not known', (to) => call(to, 'EndTransaction', { topic, transactionId }), 'OK'],
  [
    'a recall of no topic',
    (to) => call(to, 'RecallMessage', { recallHandle: transactionId }),
    'ILLEGAL_TOPIC',
  ],
  [
    'a recall of nothing',
    (to) => call(to, 'RecallMessage', { topic }),
    'BAD_REQUEST',
    'INTERNAL_SERVER_ERROR',
  ],
  ['a send of nothing', (to) => call(to, 'SendMessage', {}), 'MESSAGE_CORRUPTED'],
];

test('bad and missing parameters are handled as in the RocketMQ proxy, or differ for a reason', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  for (const [what, invoke, code] of rows) t.is((await invoke(gateway)).status?.code, code, what);
  t.deepEqual(gateway.errors, []);
});

test('if programs see only the error text, it names the code, as in the RocketMQ proxy', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const send = async (): Promise<unknown> =>
    (await call(gateway, 'SendMessage', { messages: [message('orders')] })).status;
  const failures = [
    [refused('NO_LEADER', 'why'), 'HA_NOT_AVAILABLE', 'HA_NOT_AVAILABLE: NO_LEADER: why'],
    [unknown('why'), 'MASTER_PERSISTENCE_TIMEOUT', 'MASTER_PERSISTENCE_TIMEOUT: why'],
    [refused('DISK_FULL', 'why'), 'TOO_MANY_REQUESTS', 'DISK_FULL: why'],
  ] as const;
  for (const [failure, code, text] of failures) {
    gateway.backend.failures.set('send', failure);
    t.deepEqual(await send(), { code, message: text });
  }
  gateway.backend.failures.set('ack', unknown('why'));
  const entries = [{ messageId: 'm', receiptHandle: 'h' }];
  const { status } = await call(gateway, 'AckMessage', { topic, group, entries });
  t.deepEqual(status as unknown, {
    code: 'INTERNAL_SERVER_ERROR',
    message: 'INTERNAL_SERVER_ERROR: why',
  });
});

test('pull consumer RPCs are not served, as in the RocketMQ proxy', async (t) => {
  await using gateway = await startGateway();
  for (const rpc of ['GetOffset', 'QueryOffset', 'UpdateOffset'] as const)
    await t.throwsAsync(call(gateway, rpc, {}), { message: /UNIMPLEMENTED/ });
});
