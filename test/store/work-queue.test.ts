import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import type { Outcome } from '../../src/errors/outcome.ts';
import { Refusals } from '../../src/metrics/refusals.ts';
import { noFormat, notLeader, overloaded } from '../../src/store/leader/refusals.ts';
import { WorkQueue, worksPerEntry, type Work } from '../../src/store/leader/work-queue.ts';
import { delayWorld, delivered, passTime, sendDelayed } from './delay/support.ts';
import { plain, World } from './support.ts';
import { idHashOf, payments, sendHalf, transactionWorld } from './transactions/support.ts';

const large: Work = { bytes: 100, emit: () => true, applied: () => undefined, failed: () => undefined };

function emptyQueue(maxPendingBytes: number, refusals = new Refusals()): WorkQueue {
  return new WorkQueue({
    onClosing: () => [],
    groupName: 'g0',
    maxPendingBytes,
    format: () => 5,
    clock: () => 0,
    elapsedMs: () => 0,
    time: { storeMs: (ms) => ms, correction: () => undefined },
    refusals,
    host: { onWork: () => undefined },
  });
}

function fullQueue(refusals?: Refusals): WorkQueue {
  const queue = emptyQueue(large.bytes, refusals);
  queue.submit(large);
  return queue;
}

test('submit checks leadership, then the data format, and then the queue limit', (t) => {
  const refusals = new Refusals();
  const queue = fullQueue(refusals);
  const outcomes: Outcome<never>[] = [];
  const submit = (since: number): boolean =>
    queue.submit({ ...large, since, failed: (outcome) => outcomes.push(outcome) });
  t.false(submit(5));
  t.false(submit(6));
  queue.resign();
  t.false(submit(6));
  t.deepEqual(outcomes, [overloaded, noFormat('g0', 6), notLeader]);
  t.is(refusals.of('log'), 1);
  t.is(queue.pendingBytes, 0);
});

test('submit reports a refusal to notQueued instead of failed', (t) => {
  t.plan(1);
  fullQueue().submit({ ...large, failed: () => t.fail(), notQueued: (refusal) => t.is(refusal, overloaded) });
});

test('a leader that has resigned refuses to delete a topic', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create(plain, reply));
  world.leader.resign();
  t.deepEqual(await world.request((reply) => world.leader.topics.delete(plain.name, reply)), notLeader);
});

test('the delivery of delayed messages pauses when the work queue is full', async (t) => {
  await using world = await delayWorld({ maxPendingBytes: 1 });
  await sendDelayed(world, 'm', world.nowMs + 5000);
  world.issue((reply) => world.leader.topics.create(plain, reply));
  await passTime(world, 5000);
  await passTime(world, 999);
  t.is(delivered(world).length, 0);
  await passTime(world, 1);
  t.is(delivered(world).length, 1);
});

test('an expiry that finds the work queue full keeps the in-flight mark of a rollback', async (t) => {
  await using world = await transactionWorld({ maxPendingBytes: 1, maxTransactionAgeMs: 1000 });
  const { topics, transactions } = world.leader;
  await world.value((reply) => topics.create({ ...plain, name: '%EXPIRED%payments', queues: 1 }, reply));
  await sendHalf(world, 'm');
  transactions.end({ topic: payments.name, idHash: idHashOf('m'), resolution: 'rollback' }, () => undefined);
  world.propose();
  world.nowMs += 30_000;
  world.leader.tick();
  await setImmediate();
  t.is(transactions.pending.context.refusals.of('log'), 1);
  t.is(transactions.pending.ending.size, 1);
});

test('an entry holds at most worksPerEntry requests, and more than two entries of them are congestion', (t) => {
  const queue = emptyQueue(Infinity);
  const emit: Work['emit'] = (draft) => {
    draft.recordCount += 1;
    draft.bytes += 1;
    return true;
  };
  for (let count = 0; count < 2 * worksPerEntry; count++) queue.submit({ ...large, emit });
  t.false(queue.isCongested);
  queue.submit({ ...large, emit });
  t.true(queue.isCongested);
  t.is(queue.gather(Infinity)?.recordCount, worksPerEntry);
  t.true(queue.hasWork);
});

test('combined sends that fit in one entry are no congestion, and do not delay the request behind them', (t) => {
  const queue = emptyQueue(Infinity);
  const emit: Work['emit'] = (draft) => {
    draft.recordCount += 1;
    draft.bytes += 1;
    return true;
  };
  for (let count = 0; count < 4; count++)
    queue.submit({ ...large, emit, sends: worksPerEntry, split: () => t.fail('the sends fit') });
  queue.submit({ ...large, emit });
  t.false(queue.isCongested);
  t.is(queue.gather(Infinity)?.recordCount, 5);
});
