import test from 'ava';
import { outcomeOf } from '../../../src/client/index.ts';
import { refused } from '../../../src/errors/outcome.ts';
import { isPack } from '../../../src/model/message/pack/layout.ts';
import { until } from '../../gateway/forward/harness.ts';
import { clientOf, fakeServer, storedBodies } from './fake-server.ts';
import { freezeTime } from '../../support/frozen-time.ts';

test('sends in one event loop turn form one pack, and each gets its own position', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  const receipts = await Promise.all(['a', 'b', 'c'].map((text) => client.send('t', text, { tag: text })));
  t.is(server.leader.sends.length, 1);
  const [sent] = server.leader.sends;
  t.true(sent !== undefined && isPack(sent.records));
  t.deepEqual(
    receipts.map(({ place }) => place),
    [100, 101, 102].map((offset) => ({ queueId: 0, offset })),
  );
  t.is(new Set(receipts.map(({ messageId }) => messageId)).size, 3);
});

test('after an overloaded leader has refused a send, the retry waits until the deadline', async (t) => {
  const server = await fakeServer(t);
  const { leader } = server;
  leader.onSend = () => {
    leader.onSend = undefined;
    return refused('OVERLOADED', 'the write queue is full');
  };
  const client = await clientOf(t, [server]);
  await client.send('t', 'a', { timeoutMs: 20_000 });
  t.deepEqual(
    leader.sends.map(({ holdMs = 0 }) => holdMs > 2000),
    [false, true],
  );
});

test('a refused message does not fail the others in its pack', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  const bodies = ['a', 'b', '', 'd', 'e', 'f'];
  const ends = await Promise.allSettled(bodies.map((body) => client.send('t', body)));
  t.deepEqual(
    ends.map(({ status }) => status),
    bodies.map((body) => (body === '' ? 'rejected' : 'fulfilled')),
  );
  t.like(ends[2], { reason: { code: 'INVALID_ARGUMENT', outcome: 'refused' } });
  t.is(
    server.leader.sends.reduce((sum, { count }) => sum + count, 0),
    5,
  );
  t.deepEqual(storedBodies(server).toSorted(), ['a', 'b', 'd', 'e', 'f']);
});

test('a value that cannot be encoded fails only its own send', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  const wrong: object = { properties: { weight: 5 } };
  const [good, bad, next] = await Promise.allSettled([
    client.send('t', 'a'),
    client.send('t', 'b', wrong),
    client.send('t', 'c'),
  ]);
  t.like(good, { status: 'fulfilled' });
  t.like(bad, { status: 'rejected', reason: { code: 'INVALID_ARGUMENT' } });
  t.like(next, { status: 'fulfilled' });
  t.is(server.leader.sends.length, 1);
});

test('a pack without a response is retried byte for byte at the next address', async (t) => {
  const [first, second] = [await fakeServer(t), await fakeServer(t)];
  const client = await clientOf(t, [first, second]);
  first.leader.held = true;
  const sent = client.send('t', 'hello');
  await until(() => first.leader.sends.length === 1, 'the frame arrived');
  first.stop();
  await sent;
  t.deepEqual(second.leader.sends[0]?.records, first.leader.sends[0]?.records);
});

test('a frame without a response moves to the next address before it times out', async (t) => {
  const [first, second] = [await fakeServer(t), await fakeServer(t)];
  const client = await clientOf(t, [first, second]);
  first.leader.held = true;
  t.like(await client.send('t', 'hello'), { place: { queueId: 0, offset: 100 } });
  t.is(second.leader.sends.length, 1);
});

test('a frame is a first attempt until its outcome is unknown, and never with an id that the user chose', async (t) => {
  const [silent, server] = [await fakeServer(t), await fakeServer(t)];
  const client = await clientOf(t, [silent, server]);
  silent.leader.held = true;
  await client.send('t', 'hello');
  await client.send('t', 'next');
  await client.send('t', 'mine', { id: 'my-id' });
  await client.send('t', 'large'.repeat(100_000));
  t.deepEqual(silent.firstAttempts, [true]);
  t.deepEqual(server.firstAttempts, [false, true, false, true]);
});

test('a signal cancels unsent messages; once they are sent, the outcome is unknown', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  await client.send('t', 'first');
  const reason = new Error('changed my mind');
  const early = new AbortController();
  const ends = Promise.allSettled([
    client.send('t', 'a'),
    client.send('t', 'b', { signal: early.signal }),
    client.send('t', 'c'),
  ]);
  early.abort(reason);
  t.like((await ends)[1], { status: 'rejected', reason });
  t.is(
    server.leader.sends.reduce((sum, { count }) => sum + count, 0),
    3,
  );
  server.leader.held = true;
  const late = new AbortController();
  const sent = client.send('t', 'd', { signal: late.signal });
  await until(() => server.leader.sends.length === 4, 'the frame arrived');
  late.abort(reason);
  await t.throwsAsync(sent, { code: 'OUTCOME_UNKNOWN' });
});

test('frames go directly to the reported leader, and through other brokers if it fails', async (t) => {
  const [gateway, leader] = [await fakeServer(t), await fakeServer(t)];
  const client = await clientOf(t, [gateway]);
  gateway.reportLeader(leader.address);
  await until(() => {
    client.post('t', 'hello');
    return leader.leader.sends.length > 0;
  }, 'a frame went to the leader');
  await client.send('t', 'straight');
  const before = gateway.leader.sends.length;
  await client.send('t', 'straight');
  t.is(gateway.leader.sends.length, before);
  leader.stop();
  await client.send('t', 'around');
  t.is(gateway.leader.sends.length, before + 1);
});

test.serial('the outcome of a send is available as a value', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  t.like(await outcomeOf(client.send('t', 'hello')), { kind: 'done', value: { topic: 't' } });
  t.like(await outcomeOf(client.send('t', '')), { kind: 'refused', error: { code: 'INVALID_ARGUMENT' } });
  server.leader.held = true;
  const resumeTime = freezeTime(t);
  const pending = client.send('t', 'hello', { id: 'order-42', timeoutMs: 100 });
  await until(() => server.leader.sends.length === 2, 'the message arrived');
  resumeTime();
  t.like(await outcomeOf(pending), { kind: 'unknown', error: { messageId: 'order-42' } });
  await t.throwsAsync(outcomeOf(Promise.reject(new Error('other'))), { message: 'other' });
});
