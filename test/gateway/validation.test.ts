import type { Metadata } from '@grpc/grpc-js';
import test from 'ava';
import type { Code__Output } from '../../src/proto/gen/apache/rocketmq/v2/Code.ts';
import type { Message } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { message } from '../support/messages.ts';
import { call, headers, receive, startGateway } from './harness.ts';

const system = (systemProperties: object): Message => message('orders', { systemProperties });
const soon = Math.floor(Date.now() / 1000) + 60;

/** Messages whose type does not fit, with the code that the protocol demands; for the other rules see message-rules. */
const badMessages: Record<string, [Code__Output, Message]> = {
  'priority message without a priority': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    { ...system({ messageType: 'PRIORITY' }), topic: { name: 'priority' } },
  ],
  'priority below 0': [
    'BAD_REQUEST',
    { ...system({ messageType: 'PRIORITY', priority: -1 }), topic: { name: 'priority' } },
  ],
  'lite message': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    system({ messageType: 'LITE', liteTopic: 'chat-1' }),
  ],
  'fifo message to a normal topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    system({ messageType: 'FIFO', messageGroup: 'g' }),
  ],
  'delayed message to a normal topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    system({ messageType: 'DELAY', deliveryTimestamp: { seconds: soon } }),
  ],
  'transactional message to a normal topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    system({ messageType: 'TRANSACTION' }),
  ],
  'priority message to a normal topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    system({ messageType: 'PRIORITY', priority: 1 }),
  ],
  'normal message to a fifo topic': ['MESSAGE_PROPERTY_CONFLICT_WITH_TYPE', message('fifo')],
  'normal message with a message group': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    system({ messageGroup: 'g' }),
  ],
  'fifo message without a message group': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    { ...system({ messageType: 'FIFO' }), topic: { name: 'fifo' } },
  ],
  'delayed message to a fifo topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    { ...system({ messageType: 'DELAY', deliveryTimestamp: { seconds: soon } }), topic: { name: 'fifo' } },
  ],
  'delayed message of a message group to a fifo topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    {
      ...system({ messageType: 'FIFO', messageGroup: 'g', deliveryTimestamp: { seconds: soon } }),
      topic: { name: 'fifo' },
    },
  ],
  'fifo message to a delay topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    { ...system({ messageType: 'FIFO', messageGroup: 'g' }), topic: { name: 'delay' } },
  ],
  'delayed message to a transaction topic': [
    'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
    {
      ...system({ messageType: 'TRANSACTION', deliveryTimestamp: { seconds: soon } }),
      topic: { name: 'transaction' },
    },
  ],
};

for (const [title, [code, bad]] of Object.entries(badMessages))
  test(`send refuses: ${title}`, async (t) => {
    await using gateway = await startGateway();
    gateway.backend.addTopic('orders');
    gateway.backend.addTopic('fifo', { type: 'FIFO' });
    gateway.backend.addTopic('delay', { type: 'DELAY' });
    gateway.backend.addTopic('transaction', { type: 'TRANSACTION' });
    gateway.backend.addTopic('priority', { type: 'PRIORITY' });
    const alone = await call(gateway, 'SendMessage', { messages: [bad] });
    t.is(alone.status?.code, code);
    t.deepEqual(
      alone.entries.map((entry) => entry.status?.code),
      [alone.status?.code],
    );
    // Nothing of a request is stored when one of its messages is bad.
    const together = await call(gateway, 'SendMessage', { messages: [message('orders'), bad] });
    t.not(together.status?.code, 'OK');
    t.is(together.entries.length, 2);
    t.is(gateway.backend.stored.size, 0);
    t.deepEqual(gateway.errors, []);
  });

const goodMessages: Record<string, Message> = {
  'priority of a normal message, which means nothing there': system({ priority: 1 }),
  'normal message to a priority topic': { ...system({}), topic: { name: 'priority' } },
  'priority message': { ...system({ messageType: 'PRIORITY', priority: 0 }), topic: { name: 'priority' } },
  'message of no type with a priority': {
    ...system({ messageType: 'MESSAGE_TYPE_UNSPECIFIED', priority: 2 ** 31 - 1 }),
    topic: { name: 'priority' },
  },
};
for (const [title, good] of Object.entries(goodMessages))
  test(`send accepts: ${title}`, async (t) => {
    await using gateway = await startGateway();
    gateway.backend.addTopic('orders');
    gateway.backend.addTopic('priority', { type: 'PRIORITY' });
    const response = await call(gateway, 'SendMessage', { messages: [good] });
    t.is(response.status?.code, 'OK', response.status?.message);
  });

const goodReceive = {
  group: { name: 'billing' },
  messageQueue: { topic: { name: 'orders' }, id: -1 },
  batchSize: 1,
  invisibleDuration: { seconds: 10 },
  longPollingTimeout: { seconds: 0 },
};

test('an ack returns one result per entry, even if it is refused', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const names = { group: { name: 'billing' }, topic: { name: 'orders' } };
  const entries = [
    { messageId: 'a', receiptHandle: 'h1' },
    { messageId: 'b', receiptHandle: 'h2' },
  ];
  const badGroup = await call(gateway, 'AckMessage', { ...names, group: null, entries });
  t.is(badGroup.status?.code, 'ILLEGAL_CONSUMER_GROUP');
  t.deepEqual(
    badGroup.entries.map((entry) => [entry.messageId, entry.receiptHandle, entry.status?.code]),
    [
      ['a', 'h1', 'ILLEGAL_CONSUMER_GROUP'],
      ['b', 'h2', 'ILLEGAL_CONSUMER_GROUP'],
    ],
  );
  const none = await call(gateway, 'AckMessage', { ...names, entries: [] });
  t.is(none.status?.code, 'BAD_REQUEST');
});

test('every request keeps its client alive', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const topic = { name: 'orders' };
  const group = { name: 'billing' };
  const requests: Record<string, (metadata: Metadata) => Promise<unknown>> = {
    route: (metadata) => call(gateway, 'QueryRoute', { topic }, { metadata }),
    assignment: (metadata) => call(gateway, 'QueryAssignment', { topic, group }, { metadata }),
    heartbeat: (metadata) => call(gateway, 'Heartbeat', {}, { metadata }),
    send: (metadata) => call(gateway, 'SendMessage', { messages: [message('orders')] }, { metadata }),
    receive: (metadata) => receive(gateway, goodReceive, { metadata }),
    ack: (metadata) => call(gateway, 'AckMessage', { topic, group }, { metadata }),
    change: (metadata) => call(gateway, 'ChangeInvisibleDuration', { topic, group }, { metadata }),
  };
  for (const [clientId, request] of Object.entries(requests))
    await request(headers({ 'x-mq-client-id': clientId }));
  t.deepEqual(gateway.backend.alive, Object.keys(requests));
});

test('a termination with an illegal group name is refused and changes nothing', async (t) => {
  await using gateway = await startGateway();
  for (const name of [' ', 'g'.repeat(121), 'DEFAULT_CONSUMER']) {
    const response = await call(gateway, 'NotifyClientTermination', { group: { name } });
    t.is(response.status?.code, 'ILLEGAL_CONSUMER_GROUP');
  }
  t.deepEqual(gateway.backend.gone, []);
  for (const group of [null, { name: '' }, { name: 'billing' }])
    t.is((await call(gateway, 'NotifyClientTermination', { group })).status?.code, 'OK');
  t.is(gateway.backend.gone.length, 3);
});

test('every RPC demands a client id, and takes the first of a repeated header', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const metadata = headers({ 'x-mq-client-id': '' });
  const topic = { name: 'orders' };
  const group = { name: 'billing' };
  const codes = [
    await call(gateway, 'QueryRoute', { topic }, { metadata }),
    await call(gateway, 'QueryAssignment', { topic, group }, { metadata }),
    await call(gateway, 'Heartbeat', {}, { metadata }),
    await call(gateway, 'NotifyClientTermination', {}, { metadata }),
    await call(gateway, 'SendMessage', { messages: [message('orders')] }, { metadata }),
    await call(gateway, 'AckMessage', { topic, group }, { metadata }),
    await call(gateway, 'ChangeInvisibleDuration', { topic, group }, { metadata }),
    await call(gateway, 'ForwardMessageToDeadLetterQueue', { topic, group }, { metadata }),
    await call(gateway, 'RecallMessage', { topic }, { metadata }),
    ...(await receive(gateway, goodReceive, { metadata })).slice(0, 1),
  ].map((response) => response.status);
  for (const status of codes)
    t.deepEqual(status, { code: 'CLIENT_ID_REQUIRED', message: 'client id cannot be empty' });
  const repeated = headers({ 'x-mq-client-id': 'twice' });
  repeated.add('x-mq-client-id', 'twice');
  await call(gateway, 'Heartbeat', {}, { metadata: repeated });
  t.deepEqual(gateway.backend.alive, ['twice']);
});
