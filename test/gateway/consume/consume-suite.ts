import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { refused, refusedAtLimit } from '../../../src/errors/outcome.ts';
import { deliveryMemory } from '../../../src/net/memory/delivery-memory.ts';
import { settlementsMax, type ConsumeRequest } from '../../../src/proto/consume/requests.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { limitDeliveries } from '../../support/delivery-limit.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { message, idOf } from '../../support/messages.ts';
import { call, headers, startGateway, type TestGateway } from '../harness.ts';
import { eventually } from '../wait.ts';
import { TestStream } from './stream.ts';

const rightOpen = { group: 'workers', topic: 'orders', tags: '', sql: '', leaseMs: 60_000 };

async function store(gateway: TestGateway, count: number, bytes = 10): Promise<string[]> {
  gateway.backend.addTopic('orders', { queues: 1 });
  const messages = Array.from({ length: count }, () => message('orders', { body: Buffer.alloc(bytes, 120) }));
  for (const one of messages) await call(gateway, 'SendMessage', { messages: [one] });
  return messages.map(idOf);
}

test('messages arrive unchanged with their positions, and are not redelivered after an ack', async (t) => {
  await using gateway = await startGateway();
  const ids = await store(gateway, 3);
  using stream = TestStream.open(gateway.client);
  const got = await stream.messages(3);
  for (const [index, { run, message: bytes }] of got.entries()) {
    t.true(bytes.includes(ids[index] ?? '?'));
    t.like(run, { attempt: 1, retryDelayMs: 1000, queueId: 0, queueOffset: index });
    t.deepEqual(run.singles[0]?.bodyMd5, hash('md5', Buffer.alloc(10, 120), 'buffer'));
  }
  for (const { run } of got)
    t.deepEqual(await stream.settle('acknowledge', run), { kind: 'done', value: { lost: [], handles: [] } });
  t.is(gateway.backend.unacked('workers', 'orders'), 0);
});

test.serial('many settlements of one request are one operation', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 20);
  using stream = TestStream.open(gateway.client);
  const runs = (await stream.messages(20)).map(({ run }) => run);
  const outcome = refused('OVERLOADED', 'full');
  gateway.backend.failures.set('ack', outcome);
  const settlements = runs.map(({ handle }, sequence) => {
    return { sequence, action: 'acknowledge', handle, first: 0, count: 1, durationMs: 0 } as const;
  });
  stream.send({ settlements });
  await eventually(() => stream.settled.length === 20);
  t.deepEqual(
    stream.settled,
    settlements.map(({ sequence }) => ({ sequence, outcome })),
  );
  t.is(stream.responseCount, 1);
});

test('a client gets no more messages than it granted', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 10);
  using stream = TestStream.open(gateway.client, {}, { messages: 3, bytes: 2 ** 20 });
  t.is((await stream.messages(3)).length, 3);
  await delay(200);
  t.is((await stream.messages(3)).length, 3);
  stream.send({ credit: { messages: 4, bytes: 0 } });
  t.is((await stream.messages(7)).length, 7);
  await delay(200);
  t.is((await stream.messages(7)).length, 7);
});

test('a client gets no message while its bytes are used up', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 3, 1000);
  using stream = TestStream.open(gateway.client, {}, { messages: 1, bytes: 1 });
  await stream.messages(1);
  stream.send({ credit: { messages: 10, bytes: 500 } });
  await delay(200);
  t.is((await stream.messages(1)).length, 1, 'the first message took more than was granted since');
  stream.send({ credit: { messages: 0, bytes: 5000 } });
  t.is((await stream.messages(3)).length, 3);
});

test('messages are given back, rejected and held longer', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 3);
  using stream = TestStream.open(gateway.client);
  const [first, second, third] = (await stream.messages(3)).map(({ run }) => run);
  assert(first !== undefined && second !== undefined && third !== undefined);
  t.like(await stream.settle('giveBack', first), { kind: 'done', value: { lost: [] } });
  const [, , , again] = await stream.messages(4);
  t.like(again?.run, { attempt: 2, retryDelayMs: 5000, queueOffset: 0 });
  t.like(await stream.settle('reject', second), { kind: 'done', value: { lost: [] } });
  t.is(gateway.backend.deadLetters[0]?.handle, second.handle);
  const held = await stream.settle('extend', third, { durationMs: 90_000 });
  assert(held.kind === 'done');
  const [handle = ''] = held.value.handles;
  t.deepEqual(await stream.settle('acknowledge', third), {
    kind: 'done',
    value: { lost: [0, 1], handles: [] },
  });
  t.like(await stream.settle('acknowledge', { ...third, handle }), { kind: 'done', value: { lost: [] } });
});

test('the give-backs of one request share a response', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 20);
  using stream = TestStream.open(gateway.client);
  const change = { action: 'giveBack', first: 0, count: 1, durationMs: 60_000 } as const;
  const settlements = (await stream.messages(20)).map(({ run: { handle } }, at) => ({
    sequence: at + 1,
    handle,
    ...change,
  }));
  stream.send({ settlements });
  await eventually(() => stream.settled.length === 20);
  t.is(stream.responseCount, 1);
});

test('a stopping consumer receives and settles all messages in flight, then leaves', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 5);
  using stream = TestStream.open(gateway.client, { leaseMs: 0 });
  const runs = (await stream.messages(5)).map(({ run }) => run);
  stream.send({ stop: true });
  await eventually(() => stream.stopped);
  await store(gateway, 5);
  for (const run of runs) t.like(await stream.settle('giveBack', run), { kind: 'done' });
  await delay(100);
  t.is(stream.deliveries.length, 5, 'nothing is delivered after the stop');
  stream.halfClose();
  t.is(await stream.ended(), '');
  t.deepEqual(gateway.backend.cutOff, []);
  using next = TestStream.open(gateway.client);
  t.is((await next.messages(10)).length, 10);
});

test('a client still receives the responses to its last settlements', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 1);
  using stream = TestStream.open(gateway.client);
  const [first] = await stream.messages(1);
  assert(first !== undefined);
  const response = stream.settle('acknowledge', first.run);
  stream.halfClose();
  t.like(await response, { kind: 'done' });
  t.is(await stream.ended(), '');
});

test('a broken stream keeps its deliveries leased, and its client may have missed some', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 2);
  const stream = TestStream.open(gateway.client, { leaseMs: 0 });
  const [first] = await stream.messages(2);
  stream[Symbol.dispose]();
  await eventually(() => gateway.backend.cutOff.length > 0);
  t.deepEqual(gateway.backend.cutOff, ['client-1']);
  using next = TestStream.open(gateway.client);
  await delay(100);
  t.deepEqual(next.deliveries, []);
  assert(first !== undefined);
  t.like(await next.settle('acknowledge', first.run), { kind: 'done', value: { lost: [] } });
});

test.serial(
  'a client that does not read blocks only itself, and others get its unsent messages',
  async (t) => {
    await using gateway = await startGateway();
    const count = 100;
    await store(gateway, count, 512 * 1024);
    const lazy = TestStream.open(gateway.client);
    await lazy.messages(1);
    lazy.pause();
    const open = { group: 'audit' };
    using other = TestStream.open(gateway.client, open);
    t.is((await other.messages(count)).length, count, 'another group gets all of it');
    using member = TestStream.open(gateway.client);
    await member.messages(1);
    await delay(1000);
    const before = member.deliveries.length;
    t.true(before > 0 && before < count, `${before} messages were left for another member of the group`);
    lazy[Symbol.dispose]();
    await eventually(() => member.deliveries.length > before);
  },
);

test.serial('while clients leave too many bytes unread, no stream gets more', async (t) => {
  const mebibyte = 1024 * 1024;
  await using gateway = await startGateway();
  await store(gateway, 60, mebibyte / 2);
  const lazy = TestStream.open(gateway.client);
  await lazy.messages(1);
  lazy.pause();
  // The kernel's socket buffers first absorb several MiB of a lane, which frees that memory again.
  const { used } = deliveryMemory.budget;
  for (let before = -1; used.deliveries !== before; await delay(300)) before = used.deliveries;
  limitDeliveries(t, 2 * mebibyte);
  const isFull = (): boolean => deliveryMemory.isFull;
  await eventually(() => isFull());
  using other = TestStream.open(gateway.client, { group: 'audit' });
  await delay(300);
  t.deepEqual(other.deliveries, []);
  lazy[Symbol.dispose]();
  await other.messages(1);
  await eventually(() => !isFull());
  t.pass();
});

test.serial('an idle stream sends keepalives and keeps its client alive', async (t) => {
  const ticks = new FakeClock();
  await using gateway = await startGateway({
    clock: { ...systemClock, every: (ms, run) => ticks.every(ms, run) },
  });
  gateway.backend.addTopic('orders');
  using stream = TestStream.open(gateway.client);
  await eventually(() => gateway.backend.parked > 0);
  // Clients wait 8 seconds for a keepalive.
  ticks.advance(7999);
  await eventually(() => stream.signs > 0);
  t.true(gateway.backend.alive.includes('client-1'));
});

test('a stream still gets a delivery that races with its half-close', async (t) => {
  // The feed waits only 200 ms for its last receive, so time must stand still.
  await using gateway = await startGateway({ clock: new FakeClock() });
  gateway.backend.addTopic('orders', { queues: 1 });
  using stream = TestStream.open(gateway.client);
  await eventually(() => gateway.backend.parked === 1);
  stream.halfClose();
  await store(gateway, 2);
  t.is(await stream.ended(), '');
  t.like(stream.deliveries, [{ attempt: 1 }]);
  using next = TestStream.open(gateway.client);
  t.like((await next.messages(1))[0]?.run, { attempt: 1, queueOffset: 1 });
});

test('only a stream at a non-leader receives the address of the leader', async (t) => {
  const backend = new FakeBackend([]);
  await using other = await startGateway({}, undefined, { backend, selfName: 'broker-1' });
  await using leader = await startGateway({}, undefined, { backend });
  backend.addTopic('orders');
  using far = TestStream.open(other.client);
  using near = TestStream.open(leader.client);
  await eventually(() => far.leaders.length > 1);
  t.deepEqual([...new Set(far.leaders)], [leader.address]);
  t.deepEqual(near.leaders, []);
});

test('a stopping server redirects its clients', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  using stream = TestStream.open(gateway.client);
  await eventually(() => gateway.backend.received.length > 0);
  const closed = gateway.server.close();
  t.is(await stream.ended(), 'CLOSED');
  await closed;
});

const wrong: Record<string, [Partial<ConsumeRequest>, string]> = {
  'no group': [{ open: { ...rightOpen, group: '' } }, 'INVALID_ARGUMENT'],
  'two filters': [{ open: { ...rightOpen, tags: 'a', sql: 'b = 1' } }, 'INVALID_ARGUMENT'],
  'broken SQL': [{ open: { ...rightOpen, sql: 'b = ' } }, 'INVALID_ARGUMENT'],
  'a lease that is too short': [{ open: { ...rightOpen, leaseMs: 9999 } }, 'INVALID_ARGUMENT'],
  'no open': [{}, 'INVALID_ARGUMENT'],
};
for (const [name, [request, code]] of Object.entries(wrong))
  test(`a stream ends with a clear code for ${name}`, async (t) => {
    await using gateway = await startGateway();
    gateway.backend.addTopic('orders');
    using stream = new TestStream(gateway.client);
    stream.send({ credit: { messages: 1, bytes: 1 }, ...request });
    t.is(await stream.ended(), code);
  });

test.serial('a stream waits for a leader, and ends if delivery becomes impossible', async (t) => {
  await using gateway = await startGateway();
  const ids = await store(gateway, 1);
  gateway.backend.failures.set('receive', refused('NO_LEADER', 'an election'));
  using stream = TestStream.open(gateway.client);
  await eventually(() => gateway.backend.received.length > 1);
  gateway.backend.failures.delete('receive');
  t.true((await stream.messages(1))[0]?.message.includes(ids[0] ?? '?'));
  gateway.backend.failures.set('receive', refused('TOPIC_NOT_FOUND', 'it was deleted'));
  await store(gateway, 1);
  t.is(await stream.ended(), 'TOPIC_NOT_FOUND');
});

test('a stream warns once that a limit pauses its deliveries, and then continues', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 1);
  const reason = 'fix the failing consumers';
  gateway.backend.failures.set('receive', refusedAtLimit('limits.retries', 'OVERLOADED', reason));
  using stream = TestStream.open(gateway.client);
  await eventually(() => gateway.backend.received.length > 2);
  gateway.backend.failures.delete('receive');
  await stream.messages(1);
  t.deepEqual(stream.warnings, [reason]);
});

test('a stream that cannot reach a leader redirects its client', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 1);
  gateway.backend.failures.set('receive', refused('NO_LEADER', 'a partition'));
  using stream = TestStream.open(gateway.client);
  t.is(await stream.ended(), 'NO_LEADER');
});

test('a new stream starts with the deliveries that an earlier one lost', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 1);
  using stream = TestStream.open(gateway.client, { resume: { id: 'mine', arrived: [3, 5] } });
  await stream.messages(1);
  const attempts = gateway.backend.received.map(({ attemptId }) => attemptId);
  t.deepEqual(attempts.slice(0, 2), ['mine.4', 'mine.6']);
  t.is(stream.batches.length, 1);
  t.true([4, 6].includes(stream.batches[0] ?? 0));
  await eventually(() => gateway.backend.received.length > 2);
  t.true(['mine.4', 'mine.6', 'mine.7'].includes(gateway.backend.received[2]?.attemptId ?? ''));
});

test('a resumed stream ends its predecessor, which may be half-open', async (t) => {
  await using gateway = await startGateway();
  gateway.backend.addTopic('orders');
  using old = TestStream.open(gateway.client, { resume: { id: 'mine', arrived: [0] } });
  await eventually(() => gateway.backend.parked > 0);
  using resumed = TestStream.open(gateway.client, { resume: { id: 'mine', arrived: [0] } });
  t.is(await old.ended(), 'CLOSED');
  await store(gateway, 1);
  t.is((await resumed.messages(1)).length, 1);
});

test('a stream ends with a clear code for a malformed request or a missing client id', async (t) => {
  await using gateway = await startGateway();
  using broken = new TestStream(gateway.client);
  broken.sendBytes(Buffer.from([0x0a, 99]));
  t.is(await broken.ended(), 'INVALID_ARGUMENT');
  using anonymous = new TestStream(gateway.client, headers({ 'x-mq-client-id': '' }));
  anonymous.send({ open: rightOpen });
  t.is(await anonymous.ended(), 'INVALID_ARGUMENT');
});

test('invalid settlements are refused individually', async (t) => {
  await using gateway = await startGateway();
  await store(gateway, 1);
  using stream = TestStream.open(gateway.client);
  const [first] = await stream.messages(1);
  assert(first !== undefined);
  const { run } = first;
  const refusal = { kind: 'refused', code: 'INVALID_ARGUMENT' };
  t.like(await stream.settle('acknowledge', run, { count: 0 }), refusal);
  t.like(await stream.settle('acknowledge', run, { count: 65_536 }), refusal);
  t.like(await stream.settle('acknowledge', { ...run, handle: '' }), refusal);
  t.like(await stream.settle('extend', run, { durationMs: 13 * 3_600_000 }), refusal);
  t.like(await stream.settle('acknowledge', run, { count: 3 }), { kind: 'done', value: { lost: [1, 2] } });
});

test.serial(
  'the invalid settlements of a request are refused in one response, up to a limit that ends the stream',
  async (t) => {
    await using gateway = await startGateway();
    gateway.backend.addTopic('orders');
    using stream = TestStream.open(gateway.client);
    const empty = { action: 'acknowledge', handle: '', first: 0, count: 0, durationMs: 0 } as const;
    const send = (length: number): void =>
      stream.send({ settlements: Array.from({ length }, (_, sequence) => ({ ...empty, sequence })) });
    send(1000);
    await eventually(() => stream.settled.length === 1000);
    t.is(stream.responseCount, 1);
    send(settlementsMax + 1);
    t.is(await stream.ended(), 'INVALID_ARGUMENT');
    t.is(stream.settled.length, 1000);
  },
);
