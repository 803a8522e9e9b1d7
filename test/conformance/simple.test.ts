import test from 'ava';
import { sharedCluster } from '../support/raw/cluster.ts';
import { receiveOf } from '../support/raw/client.ts';
import type { ChangeInvisibleDurationResponse__Output } from '../../src/proto/gen/apache/rocketmq/v2/ChangeInvisibleDurationResponse.ts';
import { message } from '../support/messages.ts';
import { ack, fifoMessage, numbered, receiveAll, receiveSome, sendAll, textsOf } from './cases.ts';
import { bodiesOf, sharedOfficial } from '../support/official/client.ts';
import type { Seen } from '../support/official/calls.ts';

const raw = sharedCluster();
const official = sharedOfficial();
const fifo = { type: 'FIFO', queues: 8 } as const;
const messagesOf = (topic: string, bodies: readonly string[]): ReturnType<typeof message>[] =>
  bodies.map((body) => message(topic, { body: Buffer.from(body) }));
/** The shortest invisible time that a receiver may ask for, and a poll that ends after it. */
const lease = { invisibleDuration: { seconds: 10 } };
const leaseEnds = { longPollingTimeout: { seconds: 12 } };

for (const receives of [1, 4])
  for (const acks of ['one by one', 'at the same time'] as const)
    test(`simple/ack: 20 messages, ${receives} receives at a time, acknowledged ${acks}`, async (t) => {
      const group = `ack-${receives}-${acks.length}`;
      const topic = await raw().topic(group);
      const endpoints = await raw().address('follower');
      const consumer = await official().simple(endpoints, group, 1000, { topic });
      const bodies = numbered(20);
      await sendAll(await raw().client(t, 'leader'), messagesOf(topic, bodies));
      const got: string[] = [];
      const round = async (): Promise<void> => {
        const seen = await official().receive(consumer, 5, 30_000);
        if (acks === 'one by one') for (const each of seen) await official().ack(consumer, each);
        else await Promise.all(seen.map((each) => official().ack(consumer, each)));
        got.push(...bodiesOf(seen));
      };
      for (let rounds = 0; got.length < bodies.length && rounds < 20; rounds += 1)
        await Promise.all(Array.from({ length: receives }, round));
      t.deepEqual(got.sort(), bodies);
      t.deepEqual(await official().receive(consumer, 32, 10_000), [], 'nothing is left');
    });

test('simple/param: an ack 11 s after a receive with 10 s is refused; received again it is acknowledged', async (t) => {
  const topic = await raw().topic('late-ack');
  const endpoints = await raw().address('namesrv');
  const consumer = await official().simple(endpoints, 'late-ack', 1000, { topic });
  await sendAll(await raw().client(t, 'leader'), messagesOf(topic, ['m']));
  const [first] = await official().receive(consumer, 1, 10_000);
  if (first === undefined) return t.fail('no message');
  await new Promise((resolve) => setTimeout(resolve, 11_000));
  await t.throwsAsync(official().ack(consumer, first), { message: /INVALID_RECEIPT_HANDLE|40013/ });
  const [second] = await official().receive(consumer, 1, 10_000);
  t.is(second?.messageId, first.messageId);
  t.is(second?.attempt, 2);
  await official().ack(consumer, second ?? first);
  return t.deepEqual(await official().receive(consumer, 1, 10_000), []);
});

test('simple/param: receive(30) returns at most 32 messages at a time, and none again after its ack', async (t) => {
  const topic = await raw().topic('receive-30');
  const endpoints = await raw().address('follower');
  const consumer = await official().simple(endpoints, 'receive-30', 1000, { topic });
  const bodies = numbered(40);
  await sendAll(await raw().client(t, 'follower'), messagesOf(topic, bodies));
  const got: string[] = [];
  for (let rounds = 0; got.length < bodies.length && rounds < 30; rounds += 1) {
    const seen = await official().receive(consumer, 30, 10_000);
    t.true(seen.length <= 32);
    await Promise.all(seen.map((each) => official().ack(consumer, each)));
    got.push(...bodiesOf(seen));
  }
  t.deepEqual(got.sort(), bodies);
  const client = await raw().client(t, 'leader');
  t.deepEqual(
    await receiveSome(client, topic, 'receive-30', leaseEnds),
    [],
    'not when the leases end either',
  );
});

test('simple/param: the only unacknowledged message of receive(50) is redelivered', async (t) => {
  const topic = await raw().topic('receive-50', { queues: 1 });
  const client = await raw().client(t, 'follower');
  await sendAll(client, messagesOf(topic, numbered(20)));
  const all = await receiveSome(client, topic, 'g', { batchSize: 50, ...lease });
  t.deepEqual(textsOf(all), numbered(20));
  t.is(await ack(client, topic, 'g', all.slice(1)), 'OK');
  const again = await receiveSome(client, topic, 'g', { batchSize: 50, ...lease, ...leaseEnds });
  t.deepEqual(textsOf(again), ['m000']);
  t.is(again[0]?.systemProperties?.deliveryAttempt, 2);
});

test('simple/param: receive(100000) is accepted and returns 32 messages', async (t) => {
  const topic = await raw().topic('receive-many', { queues: 1 });
  const endpoints = await raw().address('leader');
  const consumer = await official().simple(endpoints, 'receive-many', 1000, { topic });
  await sendAll(await raw().client(t, 'leader'), messagesOf(topic, numbered(40)));
  t.is((await official().receive(consumer, 100_000, 10_000)).length, 32);
});

test('simple/param: receive(0) fails in the client', async (t) => {
  const topic = await raw().topic('receive-none');
  const consumer = await official().simple(await raw().address('leader'), 'receive-none', 1000, { topic });
  await t.throwsAsync(official().receive(consumer, 0, 10_000), { message: /must be greater than 0/ });
});

test('simple/param: invisible times of 9,999 ms and 43,200,001 ms are refused with the known texts', async (t) => {
  const topic = await raw().topic('invisible-range');
  const consumer = await official().simple(await raw().address('leader'), 'invisible-range', 0, { topic });
  await t.throwsAsync(official().receive(consumer, 1, 9999), {
    message: /BadRequestException.*the invisibleTime is too small\. min is 10000/,
  });
  await t.throwsAsync(official().receive(consumer, 1, 43_200_001), {
    message: /BadRequestException.*the invisibleTime is too large\. max is 43200000/,
  });
  t.deepEqual(await official().receive(consumer, 1, 10_000), []);
  t.deepEqual(await official().receive(consumer, 1, 43_200_000), []);
});

test('simple/param: a receive that awaits 0 s returns at once and does not fail', async (t) => {
  const topic = await raw().topic('await-0');
  const consumer = await official().simple(await raw().address('follower'), 'await-0', 0, { topic });
  const began = performance.now();
  t.deepEqual(await official().receive(consumer, 1, 10_000), []);
  t.true(performance.now() - began < 8000);
});

test('simple/param: a receive that awaits 10 s on an empty topic returns after 10 s to 20 s', async (t) => {
  const topic = await raw().topic('await-10');
  const consumer = await official().simple(await raw().address('namesrv'), 'await-10', 10_000, { topic });
  const began = performance.now();
  t.deepEqual(await official().receive(consumer, 1, 10_000), []);
  const tookMs = performance.now() - began;
  // The two processes have separate clocks, so a poll may appear to end slightly early.
  t.true(tookMs >= 9970 && tookMs < 20_000, `took ${tookMs} ms`);
});

test('simple/invisible: a message comes back after its changed duration, and the new handle acknowledges it', async (t) => {
  const topic = await raw().topic('change');
  const consumer = await official().simple(await raw().address('follower'), 'change', 10_000, { topic });
  await sendAll(await raw().client(t, 'leader'), messagesOf(topic, ['m']));
  const receive = async (): Promise<Seen | undefined> => (await official().receive(consumer, 1, 30_000))[0];
  const first = await receive();
  if (first === undefined) return t.fail('no message');
  const began = performance.now();
  await official().call('change', { client: consumer, token: first.token, invisibleMs: 2000 });
  const second = await receive();
  if (second === undefined) return t.fail('it was not redelivered');
  t.true(performance.now() - began >= 1900 && performance.now() - began < 8000);
  t.is(second.attempt, 2);
  await t.throwsAsync(official().ack(consumer, first), { message: /INVALID_RECEIPT_HANDLE|40013/ });
  await official().call('change', { client: consumer, token: second.token, invisibleMs: 20_000 });
  // The client keeps the new handle in the message.
  await official().ack(consumer, second);
  const client = await raw().client(t, 'leader');
  return t.deepEqual(await receiveSome(client, topic, 'change'), []);
});

test('simple/invisible: 0 brings the message back at once, 12 h are accepted, more and less are refused', async (t) => {
  const topic = await raw().topic('change-range', { queues: 1 });
  const client = await raw().client(t, 'follower');
  await sendAll(client, messagesOf(topic, ['m']));
  const names = { topic: { name: topic }, group: { name: 'g' } };
  const [taken] = await receiveSome(client, topic, 'g');
  let receiptHandle = taken?.systemProperties?.receiptHandle ?? '';
  const change = async (invisibleDuration: object): Promise<string | undefined> => {
    const response = await client.call('ChangeInvisibleDuration', {
      ...names,
      receiptHandle,
      invisibleDuration,
    });
    if (response.status?.code === 'OK') ({ receiptHandle } = response);
    return response.status?.code;
  };
  t.is(await change({ nanos: -1_000_000 }), 'ILLEGAL_INVISIBLE_TIME');
  t.is(await change({ seconds: 43_200, nanos: 1_000_000 }), 'ILLEGAL_INVISIBLE_TIME');
  t.is(await change({ seconds: 43_200 }), 'OK');
  t.is(await change({ seconds: 0 }), 'OK');
  const poll = await client.receive(receiveOf(topic, 'g')).done();
  t.is(poll.messages[0]?.systemProperties?.deliveryAttempt, 2);
  t.true(poll.tookMs < 8000);
});

test('simple/invisible: an ack is accepted until the invisible time ends, even a repeated one', async (t) => {
  const topic = await raw().topic('ack-twice', { queues: 1 });
  const client = await raw().client(t, 'leader');
  await sendAll(client, messagesOf(topic, ['m']));
  const taken = await receiveSome(client, topic, 'g', lease);
  for (let attempt = 0; attempt < 2; attempt += 1) t.is(await ack(client, topic, 'g', taken), 'OK');
  t.deepEqual(await receiveAll(t, client, { topic, group: 'g', count: 0 }), []);
});

test('simple/handles: a handle works only for its message, group and topic, until it is replaced', async (t) => {
  const topic = await raw().topic('handles', { queues: 1 });
  const other = await raw().topic('handles-other', { queues: 1 });
  const client = await raw().client(t, 'follower');
  await sendAll(client, messagesOf(topic, ['m']));
  const taken = await receiveSome(client, topic, 'g', lease);
  const change = async (receiptHandle = ''): Promise<ChangeInvisibleDurationResponse__Output> =>
    client.call('ChangeInvisibleDuration', {
      topic: { name: topic },
      group: { name: 'g' },
      receiptHandle,
      invisibleDuration: { seconds: 30 },
    });
  t.is(await ack(client, topic, 'stranger', taken), 'INVALID_RECEIPT_HANDLE');
  t.is(await ack(client, other, 'g', taken), 'INVALID_RECEIPT_HANDLE');
  t.is(await ack(client, `${topic}-gone`, 'g', taken), 'INVALID_RECEIPT_HANDLE');
  const first = taken[0]?.systemProperties?.receiptHandle;
  const { receiptHandle } = await change(first);
  t.is((await change(first)).status?.code, 'INVALID_RECEIPT_HANDLE', 'replaced');
  t.is(await ack(client, topic, 'g', taken), 'INVALID_RECEIPT_HANDLE', 'replaced');
  const renewed = taken.map((each) => ({
    ...each,
    systemProperties: each.systemProperties && { ...each.systemProperties, receiptHandle },
  }));
  t.is(await ack(client, topic, 'g', renewed), 'OK');
  t.is((await change(receiptHandle)).status?.code, 'INVALID_RECEIPT_HANDLE', 'acknowledged');
});

test('simple/order: a simple consumer gets 100 messages of a message group in order', async (t) => {
  const topic = await raw().topic('fifo-simple', fifo);
  const endpoints = await raw().address('namesrv');
  const producer = await official().producer(endpoints, [topic]);
  const consumer = await official().simple(endpoints, 'fifo-simple', 2000, { topic });
  const bodies = numbered(100);
  for (const body of bodies)
    await official().send(producer, { topic, messageGroup: 'one', body: Buffer.from(body) });
  const got: string[] = [];
  while (got.length < bodies.length) {
    const some = await official().receive(consumer, 32, 30_000);
    for (const seen of some) await official().ack(consumer, seen);
    got.push(...bodiesOf(some));
    if (some.length === 0) break;
  }
  t.deepEqual(got, bodies);
});

test('simple/order param: a message group that is not acknowledged stays at its first message', async (t) => {
  const topic = await raw().topic('stays', fifo);
  const client = await raw().client(t, 'follower');
  await sendAll(
    client,
    numbered(20).map((body) => fifoMessage(topic, 'one', body)),
  );
  const first = await receiveSome(client, topic, 'g', { batchSize: 1, ...lease });
  t.deepEqual(textsOf(first), ['m000']);
  t.deepEqual(await receiveSome(client, topic, 'g', { batchSize: 1 }), [], 'while it is held');
  const [again] = await receiveSome(client, topic, 'g', { batchSize: 1, ...lease, ...leaseEnds });
  t.is(again?.body.toString(), 'm000');
  t.is(again?.systemProperties?.deliveryAttempt, 2);
});

test('simple/order param: the only unacknowledged one of 3 messages is redelivered', async (t) => {
  const topic = await raw().topic('first-left', fifo);
  const client = await raw().client(t, 'leader');
  const bodies = numbered(20);
  await sendAll(
    client,
    bodies.map((body) => fifoMessage(topic, 'one', body)),
  );
  const three = await receiveSome(client, topic, 'g', { batchSize: 3, ...lease });
  t.deepEqual(textsOf(three), ['m000', 'm001', 'm002']);
  t.is(await ack(client, topic, 'g', three.slice(1)), 'OK');
  t.deepEqual(await receiveSome(client, topic, 'g', { batchSize: 3 }), [], 'no progress while it is held');
  const again = await receiveSome(client, topic, 'g', { batchSize: 3, ...lease, ...leaseEnds });
  t.is(again[0]?.body.toString(), 'm000');
  t.is(again[0]?.systemProperties?.deliveryAttempt, 2);
  t.is(await ack(client, topic, 'g', again), 'OK');
  const rest = await receiveAll(t, client, { topic, group: 'g', count: 18 - again.length });
  t.deepEqual(
    textsOf([...again, ...rest]),
    bodies.filter((body) => body !== 'm001' && body !== 'm002'),
    'acknowledged messages are not redelivered',
  );
});
