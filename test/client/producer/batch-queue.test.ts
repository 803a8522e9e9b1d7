import test from 'ava';
import { BatchQueue } from '../../../src/client/producer/batch-queue.ts';
import { retry } from '../../../src/client/wire/retry.ts';
import { refused, unknown, type Failure } from '../../../src/errors/outcome.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { Places } from '../../../src/proto/produce-wire.ts';
import { queueOptions } from './queue-options.ts';

test('with two frames in flight, the next one accumulates unless the last was sent a while ago', async (t) => {
  const left: number[] = [];
  const responders: ((places: Places) => void)[] = [];
  let nowMs = 1000;
  let stored = 0;
  let leaders = 1;
  const batchQueue = new BatchQueue({
    ...queueOptions('NORMAL'),
    leaders: () => leaders,
    send: ({ count }) => {
      left.push(count);
      return new Promise((resolve) => responders.push(resolve));
    },
    wake: () => batchQueue.flush(),
    nowMs: () => nowMs,
  });
  const send = (count: number): void => {
    for (let n = 0; n < count; n += 1) {
      const callback = { stored: () => (stored += 1), failed: () => t.fail() };
      batchQueue.put({ topic: 't', id: undefined, body: 'hello', bornMs: Date.now() }, callback, 60_000);
    }
  };
  send(5);
  t.deepEqual(left, [1, 1]);
  nowMs += 1;
  send(1);
  t.deepEqual(left, [1, 1, 4], 'the batch is sent with all accumulated messages');
  send(3);
  for (const respond of responders.splice(0, 2)) respond({ queueIds: [0], queueOffsets: [0] });
  await Promise.resolve();
  await new Promise(setImmediate);
  t.deepEqual(left, [1, 1, 4, 3], 'a response frees a slot for the next batch');
  t.is(stored, 2);
  for (let n = 0; n < 20; n += 1) {
    nowMs += 1;
    send(1);
  }
  t.is(left.length, 2 + 8, 'at most 8 are in flight');
  leaders = 3;
  for (let n = 0; n < 20; n += 1) {
    nowMs += 1;
    send(1);
  }
  t.is(left.length, 2 + 24, 'no more than 8 at each leader');
});

test('up to sixteen full frames are in flight, but only four on a slow connection', async (t) => {
  const responders: ((places: Places) => void)[] = [];
  let nowMs = 1000;
  const batchQueue = new BatchQueue({
    ...queueOptions('NORMAL'),
    send: () => new Promise((resolve) => responders.push(resolve)),
    nowMs: () => nowMs,
  });
  const message = { topic: 't', id: undefined, body: Buffer.alloc(200 << 10), bornMs: Date.now() };
  for (let n = 0; n < 100; n += 1)
    batchQueue.put(message, { stored: () => undefined, failed: () => t.fail() }, 60_000);
  /** Responds to all frames in flight after `tookMs`, and returns how many frames are sent next. */
  const sentAfter = async (tookMs: number): Promise<number> => {
    nowMs += tookMs;
    for (const respond of responders.splice(0)) respond({ queueIds: [0], queueOffsets: [0] });
    await new Promise(setImmediate);
    batchQueue.flush();
    return responders.length;
  };
  t.is(await sentAfter(0), 4, 'the speed is not known yet');
  t.is(await sentAfter(1000), 4);
  t.is(await sentAfter(10), 16);
  t.is(await sentAfter(1000), 8);
  t.is(await sentAfter(2000), 4);
});

test('after a timeout in the queue, frames that cannot be stored in time fail early', async (t) => {
  const responders: ((places: Places) => void)[] = [];
  const failed: number[] = [];
  let nowMs = 0;
  const batchQueue = new BatchQueue({
    ...queueOptions('NORMAL'),
    send: () => new Promise((resolve) => responders.push(resolve)),
    nowMs: () => nowMs,
  });
  const put = (bornMs: number): void => {
    const callback = { stored: () => undefined, failed: () => void failed.push(bornMs) };
    batchQueue.putWhole([{ topic: 't', id: undefined, body: 'hello', bornMs }], callback, 3000);
  };
  put(0);
  batchQueue.flush();
  nowMs = 200;
  responders[0]?.({ queueIds: [0], queueOffsets: [0] });
  await new Promise(setImmediate);
  for (const bornMs of [0, 400, 1000]) put(bornMs);
  const reason = new FlotillaError('OVERLOADED', 'timed out');
  batchQueue.expire(2900, reason);
  t.deepEqual(failed, []);
  batchQueue.expire(3000, reason);
  batchQueue.expire(3000, reason);
  t.deepEqual(failed, [0, 400]);
});

test('the sends behind a failed one of their message group are refused with its cause', async (t) => {
  const behind = (...attempts: Failure[]): Promise<unknown> =>
    new Promise((resolve) => {
      const attempt = () => Promise.resolve(attempts.shift() ?? unknown('too many attempts'));
      const options = { call: 'send', hooks: {}, givesUp: () => attempts.length === 0 };
      const batchQueue = new BatchQueue({ ...queueOptions('FIFO'), send: () => retry(attempt, {}, options) });
      const message = { topic: 't', id: undefined, messageGroup: 'a', body: 'x', bornMs: Date.now() };
      batchQueue.putWhole([message], { stored: () => t.fail(), failed: () => undefined }, 60_000);
      batchQueue.put(message, { stored: () => t.fail(), failed: resolve }, 60_000);
      batchQueue.flush();
    });
  const [late, notSent] = [
    unknown('timed out'),
    'the message was not sent, because an earlier message in its message group',
  ];
  t.like(await behind(refused('DISK_FULL', 'full')), {
    code: 'DISK_FULL',
    message: `${notSent} failed: full`,
  });
  t.like(await behind(late), { code: 'OVERLOADED', message: `${notSent} has an unknown outcome: timed out` });
  for (const code of ['OVERLOADED', 'NO_LEADER', 'UNREACHABLE'] as const)
    t.like(await behind(late, refused(code, 'refused')), { code, outcome: 'refused' });
});
