import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import test from 'ava';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { z } from 'zod';
import { message } from '../support/messages.ts';
import { call, startGateway, type TestGateway } from './harness.ts';
import { eventually } from './wait.ts';

const Report = z.array(z.object({ body: z.string(), attempt: z.number() }));

async function nextReport(consumer: ChildProcess): Promise<unknown> {
  const reports: unknown[] = await once(consumer, 'message', { signal: AbortSignal.timeout(20_000) });
  return reports[0];
}

const silent = { info() {}, warn() {}, error() {}, debug() {} };

const common = (gateway: TestGateway): { endpoints: string; namespace: string; logger: typeof silent } => ({
  endpoints: gateway.address,
  namespace: '',
  logger: silent,
});

test('the official producer and simple consumer work unmodified', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const producer = new Producer({ ...common(gateway), topics: ['orders'], maxAttempts: 1 });
  const consumer = new SimpleConsumer({
    ...common(gateway),
    consumerGroup: 'billing',
    subscriptions: new Map([['orders', 'created']]),
    awaitDuration: 1000,
  });
  try {
    await producer.startup();
    await consumer.startup();
    const receipt = await producer.send({
      topic: 'orders',
      tag: 'created',
      keys: ['order-1'],
      properties: new Map([['region', 'eu']]),
      body: Buffer.from('first'),
    });
    await producer.send({ topic: 'orders', tag: 'deleted', body: Buffer.from('second') });
    const [first, ...others] = await consumer.receive(10, 15_000);
    t.is(others.length, 0);
    if (first === undefined) return t.fail('a message is expected');
    t.is(first.body.toString(), 'first');
    t.is(first.messageId, receipt.messageId);
    t.is(first.tag, 'created');
    t.deepEqual(first.keys, ['order-1']);
    t.is(first.properties.get('region'), 'eu');
    t.is(first.deliveryAttempt, 1);
    t.falsy(first.corrupted);
    await consumer.changeInvisibleDuration(first, 10_000);
    await consumer.ack(first);
    t.deepEqual(await consumer.receive(10, 15_000), []);
  } finally {
    await Promise.allSettled([producer.shutdown(), consumer.shutdown()]);
  }
  return t.deepEqual(gateway.errors, []);
});

test('the official push consumer gets messages and acknowledges them', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  const bodies = Array.from({ length: 20 }, (_, index) => `body ${index}`);
  const messages = bodies.map((body) => message('orders', { body: Buffer.from(body) }));
  const consumer = fork(new URL('official-push.js', import.meta.url), [
    gateway.address,
    String(bodies.length),
  ]);
  try {
    await call(gateway, 'SendMessage', { messages: messages.slice(0, 10) });
    for (const each of messages.slice(10)) await call(gateway, 'SendMessage', { messages: [each] });
    const consumed = Report.parse(await nextReport(consumer));
    t.deepEqual(
      consumed.toSorted((one, other) => Number(one.body.slice(5)) - Number(other.body.slice(5))),
      bodies.map((body) => ({ body, attempt: 1 })),
    );
    await eventually(() => gateway.backend.unacked('billing', 'orders') === 0);
    t.true(gateway.backend.received.every(({ autoRenew }) => autoRenew));
  } finally {
    consumer.disconnect();
    await once(consumer, 'exit');
  }
  t.deepEqual(gateway.errors, []);
});

test('the official producer sends to a priority topic, and consumers see the priority', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('alerts', { type: 'PRIORITY' });
  const producer = new Producer({ ...common(gateway), topics: ['alerts'], maxAttempts: 1 });
  const consumer = new SimpleConsumer({
    ...common(gateway),
    consumerGroup: 'pagers',
    subscriptions: new Map([['alerts', '*']]),
    awaitDuration: 1000,
  });
  try {
    await producer.startup();
    await consumer.startup();
    await producer.send({ topic: 'alerts', body: Buffer.from('fire'), priority: 7 });
    await t.throwsAsync(producer.send({ topic: 'alerts', body: Buffer.from('fifo'), messageGroup: 'g' }));
    const [got, ...others] = await consumer.receive(10, 15_000);
    t.is(others.length, 0);
    t.is(got?.priority, 7);
    await t.notThrowsAsync(producer.send({ topic: 'alerts', body: Buffer.from('no priority') }));
  } finally {
    await Promise.allSettled([producer.shutdown(), consumer.shutdown()]);
  }
  t.deepEqual(gateway.errors, []);
});

test('official clients in a namespace exchange messages that are invisible outside it', async (t) => {
  await using gateway = await startGateway();
  for (const topic of ['orders', 'tenant%orders']) gateway.backend.addTopic(topic);
  const inTenant = { ...common(gateway), namespace: 'tenant' };
  const producer = new Producer({ ...inTenant, topics: ['orders'], maxAttempts: 1 });
  const consumer = new SimpleConsumer({
    ...inTenant,
    consumerGroup: 'shipping',
    subscriptions: new Map([['orders', '*']]),
    awaitDuration: 1000,
  });
  const pushing = fork(new URL('official-push.js', import.meta.url), [gateway.address, '1', 'tenant']);
  try {
    await producer.startup();
    await consumer.startup();
    const { messageId } = await producer.send({ topic: 'orders', body: Buffer.from('one') });
    const [got] = await consumer.receive(1, 15_000);
    if (got === undefined) return t.fail('a message is expected');
    t.is(got.messageId, messageId);
    await consumer.changeInvisibleDuration(got, 10_000);
    await consumer.ack(got);
    t.deepEqual(Report.parse(await nextReport(pushing)), [{ body: 'one', attempt: 1 }]);
    for (const group of ['tenant%shipping', 'tenant%billing'])
      await eventually(() => gateway.backend.unacked(group, 'tenant%orders') === 0);
  } finally {
    await Promise.allSettled([producer.shutdown(), consumer.shutdown()]);
    pushing.disconnect();
    await once(pushing, 'exit');
  }
  t.is(gateway.backend.storedIn('orders').length, 0);
  t.true(
    gateway.backend.received.every(({ topic, group }) => `${topic}${group}`.split('tenant%').length === 3),
  );
  return t.deepEqual(gateway.errors, []);
});

test('the official producer fails to start for an unknown topic', async (t) => {
  await using gateway = await startGateway();
  const producer = new Producer({ ...common(gateway), topics: ['nowhere'] });
  await t.throwsAsync(producer.startup(), { message: /topic routes/ });
  await producer.shutdown().catch(() => undefined);
});
