import test from 'ava';
import type { Message } from '../../src/proto/gen/apache/rocketmq/v2/Message.ts';
import { places, sharedCluster } from '../support/raw/cluster.ts';
import { within } from '../support/wait.ts';
import type { SendReceipt } from '../support/official/calls.ts';
import { message } from '../support/messages.ts';
import { numbered, receiveAll, sendAll } from './cases.ts';
import { bodiesOf, sharedOfficial } from '../support/official/client.ts';

// RocketMQ accepts delivery times within the next 24 h. In Flotilla the limit is configurable.
const raw = sharedCluster({ sets: ['messages.maxDelay=24h'] });
const official = sharedOfficial();
const fifo = { type: 'FIFO', queues: 8 } as const;
const delay = { type: 'DELAY', queues: 8 } as const;

for (const [how, atOnce] of [
  ['one by one', false],
  ['at the same time', true],
] as const)
  for (const place of places)
    test(`server/normal: 10 messages sent ${how} reach a push consumer, through the ${place}`, async (t) => {
      const topic = await raw().topic(`normal-${place}-${String(atOnce)}`);
      const endpoints = await raw().address(place);
      const consumer = await official().push(endpoints, `normal-${place}-${String(atOnce)}`, { topic });
      const producer = await official().producer(endpoints, [topic]);
      const bodies = numbered(10);
      const ids: string[] = [];
      const send = async (body: string): Promise<void> => {
        ids.push((await official().send(producer, { topic, body: Buffer.from(body) })).messageId);
      };
      if (atOnce) await Promise.all(bodies.map(send));
      else for (const body of bodies) await send(body);
      const seen = await official().untilConsumed(consumer, bodies.length);
      t.deepEqual(bodiesOf(seen).sort(), bodies);
      t.deepEqual(seen.map(({ messageId }) => messageId).sort(), ids.sort());
      t.true(seen.every(({ attempt, corrupted }) => attempt === 1 && corrupted !== true));
    });

test('server/fifo: 100 messages of 2 message groups reach a push consumer in order', async (t) => {
  const topic = await raw().topic('fifo-push', fifo);
  const endpoints = await raw().address('follower');
  const consumer = await official().push(endpoints, 'fifo-push', { topic });
  const producer = await official().producer(endpoints, [topic]);
  const groups = ['a', 'b'];
  for (const body of numbered(50, ''))
    for (const messageGroup of groups)
      await official().send(producer, { topic, messageGroup, body: Buffer.from(`${messageGroup}${body}`) });
  const seen = await official().untilConsumed(consumer, 100);
  t.is(seen.length, 100);
  for (const group of groups)
    t.deepEqual(bodiesOf(seen.filter(({ messageGroup }) => messageGroup === group)), numbered(50, group));
});

const later = (topic: string, ms: number): Message => {
  const at = Date.now() + ms;
  return message(topic, {
    systemProperties: {
      messageType: 'DELAY',
      deliveryTimestamp: { seconds: Math.floor(at / 1000), nanos: (at % 1000) * 1_000_000 },
    },
  });
};

for (const [how, atOnce] of [
  ['one by one', false],
  ['at the same time', true],
] as const)
  test(`server/delay: 10 messages sent ${how} reach a push consumer after 10 s`, async (t) => {
    const topic = await raw().topic(`delay-${String(atOnce)}`, delay);
    const endpoints = await raw().address('follower');
    const consumer = await official().push(endpoints, topic, { topic });
    const producer = await official().producer(endpoints, [topic]);
    const due = new Map<string, number>();
    const send = async (body: string): Promise<void> => {
      const deliveryTimestamp = new Date(Date.now() + 10_000);
      due.set(body, deliveryTimestamp.getTime());
      const sent = await official().send(producer, { topic, body: Buffer.from(body), deliveryTimestamp });
      t.not(sent.recallHandle, '');
    };
    const bodies = numbered(10);
    if (atOnce) await Promise.all(bodies.map(send));
    else for (const body of bodies) await send(body);
    const seen = await official().untilConsumed(consumer, bodies.length);
    t.deepEqual(bodiesOf(seen).sort(), bodies);
    for (const { body, dueMs = 0, atMs } of seen) {
      t.is(due.get(Buffer.from(body).toString()), dueMs);
      const lateMs = atMs - dueMs;
      // All processes run on one machine, so they share a clock.
      t.true(lateMs >= 0 && lateMs < 5000, `${lateMs} ms after its time`);
    }
  });

test('server/delay: a delivery time 20 s ago delivers at once', async (t) => {
  const topic = await raw().topic('delay-past', delay);
  const endpoints = await raw().address('namesrv');
  const consumer = await official().push(endpoints, topic, { topic });
  const producer = await official().producer(endpoints, [topic]);
  const deliveryTimestamp = new Date(Date.now() - 20_000);
  const bodies = numbered(10);
  for (const body of bodies)
    await official().send(producer, { topic, body: Buffer.from(body), deliveryTimestamp });
  const sentMs = Date.now();
  const seen = await official().untilConsumed(consumer, bodies.length);
  t.deepEqual(bodiesOf(seen).sort(), bodies);
  const waitedMs = Math.max(...seen.map(({ atMs }) => atMs)) - sentMs;
  t.true(waitedMs < 10_000, `delivered ${waitedMs} ms after the last send`);
});

test('server/delay: a delivery time more than 24 h ahead is a bad request', async (t) => {
  const topic = await raw().topic('delay-far', delay);
  const endpoints = await raw().address('follower');
  const producer = await official().producer(endpoints, [topic]);
  const ahead = (ms: number): Date => new Date(Date.now() + 24 * 3_600_000 + ms);
  const body = Buffer.from('far');
  await t.throwsAsync(official().send(producer, { topic, body, deliveryTimestamp: ahead(5000) }), {
    message: /BadRequestException.*the delivery time is more than 1d in the future/,
  });
  await official().send(producer, { topic, body, deliveryTimestamp: ahead(-5000) });
  const client = await raw().client(t, 'leader');
  const refused = await client.call('SendMessage', { messages: [later(topic, 24 * 3_600_000 + 5000)] });
  t.is(refused.status?.code, 'ILLEGAL_DELIVERY_TIME');
  t.is((await raw().admin.describeTopic(topic)).pending, 1);
});

// The recall must precede the delivery time, so it must not queue behind the calls of the other tests.
test.serial(
  'server/delay: a message that is recalled in time is not delivered, and the others are',
  async (t) => {
    const topic = await raw().topic('delay-recall', delay);
    const producer = await official().producer(await raw().address('namesrv'), [topic]);
    const deliveryTimestamp = new Date(Date.now() + 10_000);
    const send = (body: string): Promise<SendReceipt> =>
      official().send(producer, { topic, body: Buffer.from(body), deliveryTimestamp });
    const [kept, recalled] = [await send('kept'), await send('recalled')];
    const { recallHandle, messageId } = recalled;
    t.is(await official().call('recall', { client: producer, topic, recallHandle }), messageId);
    const got = await receiveAll(t, await raw().client(t, 'follower'), { topic, group: 'g', count: 1 });
    t.deepEqual(
      got.map(({ systemProperties }) => systemProperties?.messageId),
      [kept.messageId],
    );
  },
);

const hundred = numbered(100);

test('cluster: 3 consumer groups get each of 100 messages', async (t) => {
  const topic = await raw().topic('fan-out');
  const consumers = await Promise.all(
    places.map(async (place) => official().push(await raw().address(place), `fan-out-${place}`, { topic })),
  );
  await sendAll(
    await raw().client(t, 'follower'),
    hundred.map((body) => message(topic, { body: Buffer.from(body) })),
  );
  for (const consumer of consumers)
    t.deepEqual(bodiesOf(await official().untilConsumed(consumer, 100)).sort(), hundred);
});

test('cluster: 3 consumers of one group share 100 messages', async (t) => {
  const topic = await raw().topic('shared');
  const consumers = await Promise.all(
    places.map(async (place) => official().push(await raw().address(place), 'sharing', { topic })),
  );
  await sendAll(
    await raw().client(t, 'leader'),
    hundred.map((body) => message(topic, { body: Buffer.from(body) })),
  );
  const seen = (): string[] => consumers.flatMap((consumer) => bodiesOf(official().consumed(consumer)));
  await within(60_000, () => seen().length >= 100, '100 messages at the consumers together');
  t.deepEqual(seen().sort(), hundred, 'each of them once');
});
