import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { isPack } from '../../../src/model/message/pack/layout.ts';
import { until } from '../../gateway/forward/harness.ts';
import { clientOf, fakeServer, type FakeServer } from './fake-server.ts';

function storedBy({ leader }: FakeServer): number {
  return leader.sends.reduce((sum, { count }) => sum + count, 0);
}

// The fake counts a retry as another send, so a test that counts must not be slowed by the others.
test.serial('a batch is one frame, and is refused as a whole', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  const receipts = await client.sendBatch('t', [{ value: 'a', id: 'one' }, { value: 'b' }]);
  t.like(receipts, [{ messageId: 'one', place: { offset: 100 } }, { place: { offset: 101 } }]);
  await t.throwsAsync(client.sendBatch('t', [{ value: 'a' }, { value: '' }]), { code: 'INVALID_ARGUMENT' });
  t.is(server.leader.sends.length, 1);
  t.deepEqual(await client.sendBatch('t', []), []);
  const beside = client.send('t', 'c', { id: 'beside' });
  t.like(await client.sendBatch('t', [{ value: 'alone', id: 'alone' }]), [{ place: { queueId: 0 } }]);
  await beside;
  const plain = [{ value: 'd', tag: 'new' }, { value: 'e' }];
  t.like(await client.sendBatch('t', plain), [{ place: { offset: 300 } }, { place: { offset: 301 } }]);
  const large = Array.from({ length: 5 }, () => ({ value: Buffer.alloc(250_000, 1) }));
  t.is(new Set((await client.sendBatch('t', large)).map(({ messageId }) => messageId)).size, 5);
  const kinds = server.leader.sends.map(
    ({ records, count }) => `${isPack(records) ? 'pack' : 'singles'} ${count}`,
  );
  t.deepEqual(kinds.slice(0, 1), ['singles 2']);
  t.deepEqual(kinds.slice(-2), ['pack 2', 'singles 5']);
  const tooMany = Array.from({ length: 1025 }, () => ({ value: 'x' }));
  await t.throwsAsync(client.sendBatch('t', tooMany), { code: 'LIMIT_EXCEEDED' });
});

test.serial('sendAll accepts sync and async iterables and returns the count', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  const values = Array.from({ length: 5000 }, (_, n) => `value ${n}`);
  t.is(await client.sendAll('t', values, { each: (value) => ({ tag: String(value).slice(-1) }) }), 5000);
  t.is(storedBy(server), 5000);
  async function* later(): AsyncGenerator<string> {
    for (const value of values.slice(0, 10)) {
      await sleep(1);
      yield value;
    }
  }
  t.is(await client.sendAll('t', later()), 10);
  t.is(storedBy(server), 5010);
});

test('sendAll takes no more values than it can send soon, and none after a failure', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  await client.send('t', 'first');
  server.leader.held = true;
  let taken = 0;
  function* endless(): Generator<Buffer> {
    for (;;) {
      taken += 1;
      yield taken === 20_000 ? Buffer.alloc(0) : Buffer.alloc(1024, 1);
    }
  }
  const sent = client.sendAll('t', endless());
  await until(() => server.leader.sends.length > 1, 'a frame arrived');
  await sleep(100);
  t.true(taken > 1000 && taken < 6000, `${taken} values were taken`);
  server.leader.release();
  const error = await t.throwsAsync(sent, {
    code: 'OUTCOME_UNKNOWN',
    message: /; \d+ of the messages are known to be stored$/,
  });
  t.like(error.cause, { code: 'INVALID_ARGUMENT' });
  t.true(taken < 30_000, `${taken} values were taken`);
});

test('sendAll does not report a refusal if the client is closed after some values were stored', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  async function* closing(): AsyncGenerator<string> {
    yield 'stored';
    await client.close();
    yield 'refused';
  }
  const error = await t.throwsAsync(client.sendAll('t', closing()), {
    code: 'OUTCOME_UNKNOWN',
    message: /; 1 of the messages are known to be stored$/,
  });
  t.like(error.cause, { code: 'CLOSED' });
});

test('a signal aborts sendAll even while its source yields nothing', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  async function* silent(): AsyncGenerator<string> {
    yield 'one';
    await new Promise(() => undefined);
  }
  const stop = new AbortController();
  const sent = client.sendAll('t', silent(), { signal: stop.signal });
  await until(() => storedBy(server) === 1, 'the first value is stored');
  stop.abort(new Error('enough'));
  await t.throwsAsync(sent, { code: 'OUTCOME_UNKNOWN' });
});

test('an aborted sendAll closes its source even while it waits for responses', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server]);
  await client.send('t', 'first');
  server.leader.held = true;
  let isClosed = false;
  function* endless(): Generator<Buffer> {
    try {
      for (;;) yield Buffer.alloc(1024, 1);
    } finally {
      isClosed = true;
    }
  }
  const stop = new AbortController();
  const sent = client.sendAll('t', endless(), { signal: stop.signal });
  await until(() => server.leader.sends.length > 1, 'a frame arrived');
  stop.abort(new Error('enough'));
  await t.throwsAsync(sent, { code: 'OUTCOME_UNKNOWN' });
  await until(() => isClosed, 'the source was closed');
});

test('post returns false while the buffer is full, and room resolves when there is space', async (t) => {
  const server = await fakeServer(t);
  const client = await clientOf(t, [server], { bufferBytes: 10_000 });
  await client.send('t', 'first');
  server.leader.held = true;
  let posted = 0;
  while (client.post('t', Buffer.alloc(1000, 1))) posted += 1;
  t.is(posted, 10);
  const order: string[] = [];
  const waiting = client.send('t', 'waits').then(() => order.push('send'));
  const room = client.room().then(() => order.push('room'));
  await t.throwsAsync(client.room({ timeoutMs: 50 }), { code: 'OVERLOADED' });
  const stop = new AbortController();
  const aborted = client.room({ signal: stop.signal });
  stop.abort(new Error('enough'));
  await t.throwsAsync(aborted, { message: 'enough' });
  t.deepEqual(order, []);
  server.leader.release();
  await Promise.all([waiting, room]);
  t.true(client.post('t', 'again'));
  await until(() => storedBy(server) === 13, 'everything is stored');
});

test('lost posts are reported to the hook', async (t) => {
  const server = await fakeServer(t);
  const lost: unknown[] = [];
  const client = await clientOf(t, [server], { hooks: { lost: (event) => lost.push(event) } });
  t.true(client.post('t', '', { id: 'empty' }));
  t.true(client.post('t', 'good'));
  await until(() => lost.length > 0, 'the hook was called');
  t.like(lost, [{ messageId: 'empty', error: { code: 'INVALID_ARGUMENT' } }]);
});
