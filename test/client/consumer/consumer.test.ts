import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { connect, FlotillaError, json, topic, type Flotilla } from '../../../src/client/index.ts';
import type { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { startInProcess } from '../../support/in-process-cluster.ts';
import { warningsOf } from '../support.ts';

let cluster: LocalCluster;
let flotilla: Flotilla;

test.before(async () => {
  cluster = await startInProcess({ brokers: 3, segmentBytes: 16 << 20 });
  flotilla = await connect({ addresses: cluster.brokers.map(({ clientAddress }) => clientAddress) });
});

test.after.always(async () => {
  await flotilla.close();
  await cluster.stop();
});

const numbers = (count: number): number[] => [...Array(count).keys()];

async function fill(name: string, count: number): Promise<void> {
  await cluster.createTopic({ name, queues: 1 });
  await Promise.all(numbers(count).map((number) => flotilla.send(name, String(number))));
}

test('a message is acknowledged if its handler returns, and redelivered if it throws', async (t) => {
  await cluster.createTopic({ name: 'orders', queues: 2 });
  const orders = topic('orders', json<{ id: number }>());
  await Promise.all(
    numbers(100).map((id) =>
      flotilla.send(orders, { id }, { tag: 'new', keys: [`k${id}`], properties: { a: 'b' } }),
    ),
  );
  const consumer = flotilla.consumer(orders, { group: 'billing' });
  const seen: [number, number][] = [];
  await consumer.run(async (message) => {
    const { value, attempt } = message;
    await Promise.resolve();
    t.deepEqual([message.tag, message.keys, message.properties], ['new', [`k${value.id}`], { a: 'b' }]);
    t.true(Math.abs(message.bornAt.getTime() - Date.now()) < 60_000);
    seen.push([value.id, attempt]);
    if (value.id === 7 && attempt === 1) throw new Error('not now');
    if (seen.length === 101) void consumer.close();
  });
  const ids = seen.map(([id]) => id).toSorted((a, b) => a - b);
  t.deepEqual(
    ids,
    [7, ...numbers(100)].toSorted((a, b) => a - b),
  );
  t.deepEqual(
    seen.filter(([id]) => id === 7),
    [
      [7, 1],
      [7, 2],
    ],
  );
  t.deepEqual(await flotilla.consumer(orders, { group: 'billing' }).receive({ waitMs: 1500 }), []);
});

test('a handler settles by itself', async (t) => {
  await fill('settled', 3);
  const consumer = flotilla.consumer('settled', { group: 'workers' });
  const attempts: string[] = [];
  await consumer.run(async (message) => {
    const text = message.value.toString();
    attempts.push(`${text} ${message.attempt}`);
    if (text === '0') await message.reject();
    else if (text === '1' && message.attempt === 1) await message.nack({ delayMs: 200 });
    else await message.ack();
    await t.throwsAsync(message.ack(), { code: 'RECEIPT_INVALID' });
    if (attempts.length === 4) void consumer.close();
  });
  t.deepEqual(attempts.toSorted(), ['0 1', '1 1', '1 2', '2 1']);
  const [letter] = await flotilla.consumer('%DLQ%workers', { group: 'undertakers' }).receive();
  t.is(letter?.value.toString(), '0');
});

test('leaving a loop gives back what was not settled', async (t) => {
  await fill('loop', 10);
  const consumer = flotilla.consumer('loop', { group: 'workers' });
  const seen: string[] = [];
  for await (const message of consumer) {
    seen.push(message.value.toString());
    if (seen.length === 4) break;
    await message.ack();
  }
  for await (const message of consumer) {
    seen.push(message.value.toString());
    await message.ack();
    if (seen.length === 11) break;
  }
  t.deepEqual(seen.toSorted(), ['3', ...numbers(10).map(String)].toSorted());
});

test('receive returns one batch, and close gives back unsettled messages', async (t) => {
  await fill('batch', 5);
  const consumer = flotilla.consumer('batch', { group: 'workers' });
  const messages = await consumer.receive({ max: 3 });
  t.true(messages.length > 0 && messages.length <= 3);
  const [first, ...others] = messages;
  await first?.ack();
  await consumer.close();
  await t.throwsAsync(async () => consumer.receive(), { code: 'CLOSED' });
  const next = flotilla.consumer('batch', { group: 'workers' });
  const attempts = new Map<string, number>();
  for await (const message of next) {
    attempts.set(message.value.toString(), message.attempt);
    await message.ack();
    if (attempts.size === 4) break;
  }
  for (const { value } of others) t.is(attempts.get(value.toString()), 2);
  t.false(attempts.has(first?.value.toString() ?? ''));
});

test('messages of one message group are handled one after the other, also when one fails', async (t) => {
  await cluster.createTopic({ name: 'accounts', queues: 2, type: 'FIFO' });
  await Promise.all(
    numbers(60).map((number) =>
      flotilla.send('accounts', String(number), { messageGroup: `g${number % 3}` }),
    ),
  );
  const consumer = flotilla.consumer('accounts', { group: 'workers' });
  const done: number[][] = [[], [], []];
  const busy = new Set<string>();
  let count = 0;
  await consumer.run(async ({ value, messageGroup = '', attempt }) => {
    t.false(busy.has(messageGroup));
    busy.add(messageGroup);
    await delay(count % 4);
    busy.delete(messageGroup);
    const number = Number(value);
    if (number % 20 === 7 && attempt === 1) throw new Error('not now');
    done[number % 3]?.push(number);
    count += 1;
    if (count === 60) void consumer.close();
  });
  for (const [group, order] of done.entries())
    t.deepEqual(
      order,
      numbers(20).map((at) => at * 3 + group),
    );
});

test('a message that the codec cannot decode becomes a dead letter', async (t) => {
  await fill('unreadable', 1);
  await flotilla.send('unreadable', '{"id":1}');
  const typed = topic('unreadable', {
    encode: String,
    decode(body: Buffer): { id: number } {
      if (body[0] !== 0x7b) throw new Error('not an object');
      return { id: 1 };
    },
  });
  const throwing = flotilla.consumer(typed, { group: 'strict', unreadable: 'throw' });
  await t.throwsAsync(
    throwing.run(() => undefined),
    { message: 'not an object' },
  );
  const consumer = flotilla.consumer(typed, { group: 'readers' });
  await consumer.run(({ value }) => {
    t.deepEqual(value, { id: 1 });
    void consumer.close();
  });
  const [letter] = await flotilla.consumer('%DLQ%readers', { group: 'undertakers' }).receive();
  t.is(letter?.value.toString(), '0');
});

test('a consumer stops with a clear error after a permanent failure', async (t) => {
  const missing = flotilla.consumer('missing', { group: 'workers' });
  const error = await t.throwsAsync(missing.run(() => undefined));
  t.true(FlotillaError.is(error, 'TOPIC_NOT_FOUND'));
  await t.throwsAsync(missing.receive(), { code: 'TOPIC_NOT_FOUND' });
  t.throws(() => flotilla.consumer('orders', { group: '' }), { code: 'INVALID_ARGUMENT' });
  t.throws(() => flotilla.consumer('orders', { group: 'a', leaseMs: 5 }), { code: 'INVALID_ARGUMENT' });
});

test('a handler failure is reported to the hook or as a warning', async (t) => {
  await fill('bugs', 2);
  const addresses = cluster.brokers.map(({ clientAddress }) => clientAddress);
  const failures: unknown[] = [];
  await using hooked = await connect({
    addresses,
    hooks: { failed: ({ topic: name, attempt, error }) => failures.push([name, attempt, String(error)]) },
  });
  const bug = new Error('a bug');
  const failing = async (client: Flotilla, group: string): Promise<void> => {
    const consumer = client.consumer('bugs', { group });
    let calls = 0;
    await consumer.run(() => {
      calls += 1;
      if (calls === 2) void consumer.close();
      throw bug;
    });
  };
  await failing(hooked, 'told');
  t.deepEqual(failures, [
    ['bugs', 1, 'Error: a bug'],
    ['bugs', 1, 'Error: a bug'],
  ]);
  await using silent = await connect({ addresses });
  const warnings = await warningsOf(/of topic bugs/, () => failing(silent, 'silent'));
  t.is(warnings.length, 1);
  t.regex(warnings[0] ?? '', /of topic bugs failed at attempt 1; set the "failed" hook.*Error: a bug/s);
});

test('close ends a waiting receive, and a closed client starts no new work', async (t) => {
  await fill('idle', 0);
  const client = await connect({ addresses: cluster.brokers.map(({ clientAddress }) => clientAddress) });
  const waiting = client.consumer('idle', { group: 'patient' }).receive({ waitMs: 600_000 });
  const refused = t.throwsAsync(waiting, { code: 'CLOSED' });
  await delay(200);
  await client.close();
  await refused;
  t.throws(() => client.consumer('idle', { group: 'late' }), { code: 'CLOSED' });
  t.throws(() => client.reader('idle'), { code: 'CLOSED' });
});
