import test from 'ava';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { json, topic, type Flotilla } from '../../src/client/index.ts';
import { startBroker } from '../fronts/remoting/support.ts';
import { quiet } from '../support/official/program.ts';
import { brokerWith } from './support.ts';

async function valuesIn(flotilla: Flotilla, name: string): Promise<readonly string[]> {
  const values: string[] = [];
  for await (const { value } of flotilla.reader(name)) values.push(value.toString());
  return values.toSorted();
}

test('one producer sends normal, delayed and transactional messages to a MIXED topic', async (t) => {
  const { flotilla } = await brokerWith(t, { name: 'all', type: 'MIXED' });
  await using transactions = flotilla.transactions(topic('all', json<number>()), () => 'unknown');
  const [first, , second, recalled] = await Promise.all([
    flotilla.send('all', 'first'),
    flotilla.send('all', 'later', { delayMs: 60_000 }),
    flotilla.send('all', 'second'),
    flotilla.send('all', 'recalled', { delayMs: 60_000 }),
    transactions.run(1, () => Promise.resolve()),
    t.throwsAsync(transactions.run(2, () => Promise.reject(new Error('rolled back')))),
  ]);
  t.is(first.messageId.slice(0, -8), second.messageId.slice(0, -8), 'normal messages have the ids of a pack');
  await flotilla.recall(recalled);
  t.deepEqual(await valuesIn(flotilla, 'all'), ['1', 'first', 'second']);
  t.like(await flotilla.admin.topic('all'), { config: { type: 'MIXED' }, pending: 1 });
  flotilla.pass(60_000);
  for await (const { value } of flotilla.reader('all', { follow: true }))
    if (value.toString() === 'later') break;
  t.deepEqual(await valuesIn(flotilla, 'all'), ['1', 'first', 'later', 'second']);
});

test('a MIXED topic refuses FIFO and priority messages, and a batch of several types', async (t) => {
  const { flotilla } = await brokerWith(t, { name: 'all', type: 'MIXED' });
  const code = 'TOPIC_TYPE_MISMATCH';
  await t.throwsAsync(flotilla.send('all', 'a', { messageGroup: 'g' }), { code });
  await t.throwsAsync(flotilla.send('all', 'a', { priority: 1 }), { code });
  await t.throwsAsync(flotilla.sendBatch('all', [{ value: 'a' }, { value: 'b', delayMs: 60_000 }]), {
    code,
    message: /same type/,
  });
  t.like(await flotilla.admin.topic('all'), { pending: 0 });
  t.deepEqual(await valuesIn(flotilla, 'all'), []);
});

test('a MIXED_FIFO topic keeps a message group in order among other messages', async (t) => {
  t.timeout(120_000);
  const { flotilla } = await brokerWith(t, { name: 'all', type: 'MIXED_FIFO', queues: 1 });
  await using consumer = flotilla.consumer('all', { group: 'g' });
  await flotilla.send('all', 'first', { messageGroup: 'a' });
  const [first] = await consumer.receive();
  await flotilla.send('all', 'second', { messageGroup: 'a' });
  await flotilla.send('all', 'later', { delayMs: 60_000 });
  await flotilla.send('all', 'normal');
  const received = async (): Promise<string> =>
    (await consumer.receive()).map(({ value }) => value.toString()).join();
  t.is(await received(), 'normal');
  await first?.ack();
  t.is(await received(), 'second');
  t.like(await flotilla.admin.topic('all'), { config: { type: 'MIXED_FIFO' }, pending: 1 });
});

test('the error for a delayed message in a NORMAL topic recommends a conversion that works', async (t) => {
  const { flotilla } = await brokerWith(t, { name: 'orders', type: 'NORMAL' });
  await t.throwsAsync(flotilla.send('orders', 'a', { delayMs: 60_000 }), { message: /--type MIXED/ });
  t.like(await flotilla.admin.updateTopic({ name: 'orders', type: 'MIXED' }), { type: 'MIXED' });
  t.truthy((await flotilla.send('orders', 'a', { delayMs: 60_000 })).recallHandle);
  await t.throwsAsync(flotilla.admin.updateTopic({ name: 'orders', type: 'NORMAL' }), {
    code: 'INVALID_ARGUMENT',
  });
});

test("the official client sends all three types, and the SDK's check resolves its open transaction", async (t) => {
  t.timeout(120_000);
  const { flotilla, address } = await startBroker(
    {
      sets: ['transactions.firstCheck=1s', 'transactions.checkInterval=1s'],
    },
    t,
  );
  const common = { endpoints: address, namespace: '', logger: quiet };
  const checker = { check: () => Promise.resolve(0) };
  const producer = new Producer({ ...common, topics: ['ready'], checker });
  const consumer = new SimpleConsumer({
    ...common,
    consumerGroup: 'g',
    subscriptions: new Map([['ready', '*']]),
    awaitDuration: 1000,
  });
  t.teardown(() => Promise.allSettled([producer.shutdown(), consumer.shutdown()]).then(() => undefined));
  await Promise.all([producer.startup(), consumer.startup()]);
  const message = (body: string): { topic: string; body: Buffer } => ({
    topic: 'ready',
    body: Buffer.from(body),
  });
  await producer.send(message('1'));
  await producer.send({ ...message('2'), deliveryTimestamp: new Date(Date.now() + 500) });
  const committed = producer.beginTransaction();
  await producer.send(message('3'), committed);
  await committed.commit();
  await producer.send(message('4'), producer.beginTransaction());
  await using transactions = flotilla.transactions(topic('ready', json<number>()), () => 'commit');
  await transactions.run(5, () => Promise.resolve());
  const bodies: string[] = [];
  while (bodies.length < 5)
    bodies.push(...(await consumer.receive(10, 60_000)).map(({ body }) => body.toString()));
  t.deepEqual(bodies.toSorted(), ['1', '2', '3', '4', '5']);
});
