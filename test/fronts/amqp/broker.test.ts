/** rhea and clients of the other protocols against a real broker. */
import { connect } from 'node:net';
import test from 'ava';
import { connectAsync } from 'mqtt';
import rhea, { type Connection, type EventContext } from 'rhea';
import { SimpleConsumer } from 'rocketmq-client-nodejs';
import { ClassicClient } from '../../../src/classic-client/client.ts';
import { pullMessages } from '../../../src/classic-client/requests/consume.ts';
import { sendMessage } from '../../../src/classic-client/requests/produce.ts';
import { string } from '../../../src/fronts/amqp/codec/encode.ts';
import { splitAddress } from '../../../src/net/address.ts';
import { sharedBroker } from '../broker.ts';
import { textOf } from '../remoting/support.ts';
import * as raw from './peer.ts';
import { closed, conditionOf, event, Inbox, open, send } from './rhea-client.ts';

const broker = sharedBroker({ amqp: true, mqtt: true, sets: ['createTopicsOnUse=true'] });

async function browse(connection: Connection, address: string): Promise<unknown[]> {
  return (
    await Inbox.open(connection, { source: { address, distribution_mode: 'copy' }, credit_window: 0 })
  ).drain();
}

test('a queue delivers more messages than the credit in order, and bodies of up to 4 MiB', async (t) => {
  const connection = open(t, (await broker()).amqpAddress);
  const bodies = [...Array.from({ length: 2500 }, (_, index) => String(index)), '', 'x'.repeat(4 << 20)];
  t.deepEqual(
    new Set(await send(connection, 'shop.orders', ...bodies.map((body) => ({ body })))),
    new Set(['accepted']),
  );
  t.notDeepEqual(await send(connection, 'shop.orders', { body: 'x'.repeat((4 << 20) + 1) }), ['accepted']);
  const inbox = await Inbox.open(connection, 'shop.orders');
  t.true((await inbox.bodies(bodies.length)).every((body, index) => body === bodies[index]));
  await inbox.end('close');
  t.deepEqual(await browse(connection, 'shop.orders'), []);
});

test('only a failed delivery counts as an attempt, and a rejected one becomes a dead letter', async (t) => {
  const connection = open(t, (await broker()).amqpAddress);
  await send(connection, 'retries', { body: { n: 1 }, ttl: 3_600_000 });
  const prefetcher = await Inbox.open(connection, { source: 'retries', autoaccept: false });
  await prefetcher.next();
  await prefetcher.end('close');
  const inbox = await Inbox.open(connection, { source: 'retries', autoaccept: false });
  (await inbox.next())?.delivery?.release();
  (await inbox.next())?.delivery?.modified({ delivery_failed: true });
  const last = await inbox.next();
  t.is(last?.message?.delivery_count, 1);
  last?.delivery?.reject({ condition: 'app:invalid', description: `no total\n${'€'.repeat(9000)}` });
  const deadLetter = await (await Inbox.open(connection, '%DLQ%queue-retries')).next();
  t.like(deadLetter?.message, {
    body: { n: 1 },
    ttl: undefined,
    application_properties: {
      DLQ_GROUP: 'queue-retries',
      DLQ_ERROR: 'app:invalid: no total\n'.padEnd(500, '€'),
    },
  });
});

test('messages that a consumer keeps releasing become dead letters after their last attempt', async (t) => {
  const { amqpAddress, flotilla } = await broker();
  const connection = open(t, amqpAddress);
  const retry = { kind: 'list', delaysMs: [10, 10, 3_600_000] } as const;
  await flotilla.admin.updateGroup({ name: 'queue-released', maxAttempts: 3, retry });
  await send(connection, 'released', { body: 'a' }, { body: 'b' });
  const counts: number[] = [];
  connection
    .open_receiver({ source: 'released', autoaccept: false })
    .on('message', ({ message, delivery }: EventContext) => {
      if (message?.body === 'a') counts.push(message.delivery_count ?? 0);
      delivery?.release();
    });
  const deadLetters = await Inbox.open(connection, '%DLQ%queue-released');
  for (const letter of [await deadLetters.next(), await deadLetters.next()])
    t.like(letter?.message?.application_properties, {
      DLQ_ERROR: 'the consumer released the message repeatedly',
    });
  t.deepEqual(counts, [0, 0, 1, 2]);
});

test('a durable subscription keeps its selection across a detach, and a close deletes it', async (t) => {
  const connection = open(t, (await broker()).amqpAddress);
  const source = {
    address: 'prices',
    capabilities: ['topic'],
    durable: 2,
    filter: rhea.filter.selector('n > 1'),
  };
  await (await Inbox.open(connection, { name: 'high', source })).end('detach');
  const live = await Inbox.open(connection, '/topic/prices');
  await send(connection, '/topic/prices', ...[1, 2].map((n) => ({ body: n, application_properties: { n } })));
  t.deepEqual(await live.bodies(2), [1, 2]);
  const resumed = await Inbox.open(connection, { name: 'high|2' });
  t.is(resumed.link.source.address, 'prices');
  t.deepEqual(await resumed.bodies(1), [2]);
  t.is(await resumed.end('close'), undefined);
  t.is(await closed(connection.open_receiver({ name: 'high|3' })), 'amqp:not-found');
});

test('the members of a global shared subscription divide its messages', async (t) => {
  const { amqpAddress } = await broker();
  const options = {
    name: 'workers|global',
    source: { address: 'jobs', capabilities: ['topic', 'shared', 'global'] },
    credit_window: 0,
  };
  const members = [
    await Inbox.open(open(t, amqpAddress), options),
    await Inbox.open(open(t, amqpAddress), options),
  ];
  await send(open(t, amqpAddress), '/topic/jobs', { body: 0 }, { body: 1 });
  for (const [index, member] of members.entries()) {
    member.link.add_credit(1);
    t.deepEqual(await member.bodies(1), [index]);
  }
});

test('a reply reaches a dynamic node through the anonymous relay, and the node ends with its link', async (t) => {
  const { amqpAddress } = await broker();
  const replies = await Inbox.open(open(t, amqpAddress), { source: { address: '', dynamic: true } });
  const to = replies.link.source.address;
  t.deepEqual(await send(open(t, amqpAddress), undefined, { body: 'lost' }, { to, body: 'reply' }), [
    'amqp:invalid-field',
    'accepted',
  ]);
  t.deepEqual(await replies.bodies(1), ['reply']);
  await replies.end('close');
  t.is(await closed(open(t, amqpAddress).open_sender(to)), 'amqp:not-found');
});

test('delayed and expired messages are not delivered', async (t) => {
  const connection = open(t, (await broker()).amqpAddress);
  const delayed = { body: 'later', message_annotations: { 'x-opt-delivery-time': Date.now() + 3_600_000 } };
  const outcomes = await send(
    connection,
    'timed',
    delayed,
    { body: 'old', absolute_expiry_time: new Date(1) },
    { body: 'now' },
  );
  t.deepEqual(outcomes, ['accepted', 'accepted', 'accepted']);
  t.deepEqual(await (await Inbox.open(connection, { source: 'timed', credit_window: 0 })).drain(), ['now']);
});

test('receive, send and commit take effect together, and not at all after a rollback', async (t) => {
  const { amqpAddress } = await broker();
  const connection = open(t, amqpAddress);
  await send(connection, 'input', { body: 'order' });
  const socket = connect(splitAddress(amqpAddress));
  t.teardown(() => void socket.destroy());
  const peer = new raw.Peer(socket);
  socket.on('data', (chunk: Buffer) => peer.receive(chunk));
  peer.send(
    raw.opening(),
    raw.sender(0, raw.type('target', string('output'))),
    raw.sender(1, raw.type('coordinator')),
    raw.receiver(2, 'input'),
    raw.flow(2, 5),
  );
  for (const [round, expected] of [
    [['order'], []],
    [[], ['invoice 1']],
  ].entries()) {
    await peer.nth('transfer', round);
    peer.send(
      raw.transfer(1, 3 * round, raw.declare),
      raw.disposition(round, round, raw.enlisted(round + 1, raw.type('accepted'))),
      raw.transfer(0, 3 * round + 1, raw.text(`invoice ${round}`), { state: raw.enlisted(round + 1) }),
      raw.transfer(1, 3 * round + 2, raw.discharge(round + 1, round === 0)),
    );
    t.is(await peer.outcome(3 * round + 2), 'accepted');
    t.deepEqual([await browse(connection, 'input'), await browse(connection, 'output')], expected);
  }
});

test('unsupported links are refused one by one', async (t) => {
  const connection = open(t, (await broker()).amqpAddress);
  const filtered = (filter: object): Promise<unknown> =>
    closed(connection.open_receiver({ source: { address: 'refusals', filter } }));
  t.is(await filtered(rhea.filter.selector('n >')), 'amqp:invalid-field');
  t.is(await filtered({ offset: rhea.types.wrap_described(1, 'other:filter') }), 'amqp:not-implemented');
  t.is(
    await closed(connection.open_receiver({ source: 'refusals', rcv_settle_mode: 1 })),
    'amqp:not-implemented',
  );
  t.is(await closed(connection.open_sender('a.*')), 'amqp:invalid-field');
  await send(connection, 'refusals', { body: 'x'.repeat(200) });
  t.is(
    await closed(connection.open_receiver({ source: 'refusals', max_message_size: 100 })),
    'amqp:link:message-size-exceeded',
  );
  t.is((await browse(connection, 'refusals')).length, 1);
});

test('a second exclusive connection with the same client id is refused as Qpid JMS expects', async (t) => {
  const { amqpAddress } = await broker();
  const options = { container_id: 'only', desired_capabilities: ['sole-connection-for-container'] };
  await event(open(t, amqpAddress, options), 'connection_open');
  const second = open(t, amqpAddress, options);
  await event(second, 'connection_close');
  t.like(second.properties, { 'amqp:connection-establishment-failed': true });
  t.is(conditionOf(second.error), 'amqp:invalid-field');
  t.like(second.error, { info: { 'invalid-field': 'container-id' } });
});

test('messages cross between AMQP, the SDK and RocketMQ clients', async (t) => {
  const { amqpAddress, clientAddress, flotilla } = await broker();
  const connection = open(t, amqpAddress);
  await send(connection, 'mixed', {
    body: 'amqp',
    subject: 'paid',
    correlation_id: 'o-1',
    application_properties: { n: 5 },
  });
  await using sdk = flotilla.consumer('mixed', { group: 'sdk' });
  t.like((await sdk.receive())[0], {
    body: Buffer.from('amqp'),
    tag: 'paid',
    keys: ['o-1'],
    properties: { n: '5' },
  });

  const logger = { info() {}, warn() {}, error() {}, debug() {} };
  const official = new SimpleConsumer({
    endpoints: clientAddress,
    namespace: '',
    logger,
    consumerGroup: 'official',
    subscriptions: new Map([['mixed', 'paid']]),
  });
  await official.startup();
  t.teardown(() => official.shutdown());
  t.like((await official.receive(1, 60_000))[0], { body: Buffer.from('amqp'), keys: ['o-1'] });

  const classic = new ClassicClient({ timeoutMs: 30_000 });
  t.teardown(() => classic.close());
  const queue = { topic: 'mixed', queueId: 0 };
  t.deepEqual(
    (await classic.call(clientAddress, pullMessages('classic', queue, { offset: 0 }))).messages.map(textOf),
    ['amqp'],
  );

  const body = Buffer.alloc(10_000, 'sdk');
  await flotilla.send('mixed', body, {
    compress: true,
    tag: 'new',
    properties: { contentType: 'text/plain', by: 'sdk' },
  });
  await classic.call(
    clientAddress,
    sendMessage(
      { producerGroup: 'p', ...queue },
      { body: Buffer.from('classic'), properties: [['KEYS', 'o-2']] },
    ),
  );
  const inbox = await Inbox.open(connection, 'mixed');
  t.like((await inbox.next())?.message, { body: 'amqp', application_properties: { n: 5 } });
  t.like((await inbox.next())?.message, {
    body: { content: body },
    subject: 'new',
    content_type: 'text/plain',
    application_properties: { by: 'sdk' },
  });
  t.like((await inbox.next())?.message, { body: { content: Buffer.from('classic') }, correlation_id: 'o-2' });
});

test('a message from another protocol carries its send time', async (t) => {
  const { amqpAddress, flotilla } = await broker();
  const inbox = await Inbox.open(open(t, amqpAddress), 'times');
  const beforeMs = Date.now();
  // The broker stores the first message in a pack, and the delayed one in its own record.
  for (const options of [{}, { delayMs: 1 }]) {
    await flotilla.send('times', 'x', options);
    const sentMs = Number((await inbox.next())?.message?.creation_time);
    t.true(beforeMs <= sentMs && sentMs <= Date.now(), String(sentMs));
  }
});

test('a search finds a message by its JMSMessageID', async (t) => {
  const { amqpAddress, flotilla } = await broker();
  await send(open(t, amqpAddress), 'ids', ...['a', 'b'].map((body) => ({ body, message_id: `ID:${body}` })));
  const { messages } = await flotilla.admin.messages({ topic: 'ids', sql: "JMSMessageID = 'ID:b'" });
  t.like(messages, [{ properties: { JMSMessageID: 'ID:b' } }]);
});

test('messages cross between AMQP and MQTT', async (t) => {
  t.timeout(120_000);
  const { amqpAddress, mqttAddress } = await broker();
  const device = await connectAsync(`mqtt://${mqttAddress}`, { reconnectPeriod: 0 });
  t.teardown(() => device.endAsync(true));
  await device.subscribeAsync('door/#', { qos: 1 });
  const connection = open(t, amqpAddress);
  const inbox = await Inbox.open(connection, '/topic/mqtt');
  await device.publishAsync('site/7', '21.5', { qos: 1 });
  t.like((await inbox.next())?.message, { correlation_id: 'site/7', body: { content: Buffer.from('21.5') } });
  const command = new Promise((resolve) =>
    device.once('message', (name, payload) => resolve([name, payload.toString()])),
  );
  await send(connection, '/topic/mqtt', { correlation_id: 'door/7', body: 'open' });
  t.deepEqual(await command, ['door/7', 'open']);
});

test('selectors respect the types of AMQP properties, and SQL filters do not', async (t) => {
  const { amqpAddress, flotilla } = await broker();
  const connection = open(t, amqpAddress);
  const filter = rhea.filter.selector('n BETWEEN 5 AND 10');
  const inboxes = [];
  for (const address of ['/queue/typed', '/topic/typed'])
    inboxes.push(await Inbox.open(connection, { source: { address, filter } }));
  await send(
    connection,
    'typed',
    ...['7', 7].map((n) => ({ body: typeof n, application_properties: { n } })),
  );
  for (const inbox of inboxes) t.deepEqual(await inbox.bodies(1), ['number']);
  await using consumer = flotilla.consumer('typed', { group: 'typed-sql', filter: { sql: 'n > 5' } });
  t.like((await consumer.receive())[0], { body: Buffer.from('string') });
});

test('the capability of a terminus separates a queue from the topic with the same name', async (t) => {
  const connection = open(t, (await broker()).amqpAddress);
  const inbox = await Inbox.open(connection, { source: { address: 'kinds', capabilities: ['queue'] } });
  for (const kind of ['topic', 'queue']) await send(connection, `${kind}://kinds`, { body: kind });
  t.deepEqual(await inbox.bodies(1), ['queue']);
});
