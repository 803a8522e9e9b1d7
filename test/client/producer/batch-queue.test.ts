import test from 'ava';
import { PackSeries } from '../../../src/client/producer/content.ts';
import { BatchQueue } from '../../../src/client/producer/batch-queue.ts';
import { BufferLimit } from '../../../src/client/producer/buffer-limit.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { Places } from '../../../src/proto/produce-wire.ts';

test('with two frames in flight, the next one accumulates unless the last was sent a while ago', async (t) => {
  const packs = new PackSeries('t');
  const left: number[] = [];
  const responders: ((places: Places) => void)[] = [];
  let nowMs = 1000;
  let stored = 0;
  let leaders = 1;
  const batchQueue = new BatchQueue({
    isOrdered: false,
    room: new BufferLimit(1 << 20),
    open: () => packs.next(),
    leaders: () => leaders,
    owners: () => undefined,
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
  const packs = new PackSeries('t');
  const responders: ((places: Places) => void)[] = [];
  let nowMs = 1000;
  const batchQueue = new BatchQueue({
    isOrdered: false,
    room: new BufferLimit(64 << 20),
    open: () => packs.next(),
    leaders: () => 1,
    owners: () => undefined,
    send: () => new Promise((resolve) => responders.push(resolve)),
    wake: () => undefined,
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
  const packs = new PackSeries('t');
  const responders: ((places: Places) => void)[] = [];
  const failed: number[] = [];
  let nowMs = 0;
  const batchQueue = new BatchQueue({
    isOrdered: false,
    room: new BufferLimit(1 << 20),
    open: () => packs.next(),
    leaders: () => 1,
    owners: () => undefined,
    send: () => new Promise((resolve) => responders.push(resolve)),
    wake: () => undefined,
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
