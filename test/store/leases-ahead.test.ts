import { setImmediate as turn } from 'node:timers/promises';
import test from 'ava';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../src/errors/outcome.ts';
import type { Delivery, ReceiveRequest } from '../../src/store/api.ts';
import { encodeCommand } from '../../src/store/commands/commands.ts';
import { bodyOf, message, plain, receiveRequest, World, type MessageSpec } from './support.ts';

interface Waiting {
  readonly outcomes: readonly Outcome<readonly Delivery[]>[];
}

const receive = (world: World, change: Partial<ReceiveRequest> = {}): Waiting =>
  world.issue((reply) => world.leader.receives.receive(receiveRequest({ pollMs: 5_000, ...change }), reply));

const bodies = ({ outcomes: [outcome] }: Waiting): string[] | string | undefined =>
  outcome?.kind === 'done' ? outcome.value.map(({ record }) => bodyOf(record)) : outcome?.kind;

const names = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, i) => `m${from + i}`);

async function send(world: World, specs: readonly MessageSpec[]): Promise<void> {
  const records = Buffer.concat(specs.map((spec) => message(spec)));
  const group = { topic: plain.name, records, count: specs.length };
  await world.value((reply) => world.leader.sends.send(group, reply));
}

/** One queue with m0, m1, …, of which the consumer group has received m0. */
async function open(count: number, options: Parameters<typeof World.open>[0] = {}): Promise<World> {
  const world = await World.open(options);
  await world.value((reply) => world.leader.topics.create({ ...plain, queues: 1 }, reply));
  await send(
    world,
    names(0, count).map((id) => ({ id })),
  );
  const first = receive(world, { batchSize: 1 });
  await world.settle();
  if (first.outcomes.length === 0) throw new Error('nothing is there');
  return world;
}

/** Puts one draft into the log and applies it. */
function round(world: World): void {
  const batch = world.propose();
  if (batch !== undefined) world.applyTo(batch.index);
}

test('four receives get messages of one queue in one round of the log, and the fifth in the next', async (t) => {
  await using world = await open(200);
  const waiting = Array.from({ length: 5 }, () => receive(world));
  await turn();
  round(world);
  t.deepEqual(
    waiting.map((poll) => bodies(poll)),
    [names(1, 33), names(33, 65), names(65, 97), names(97, 129), undefined],
  );
  await turn();
  round(world);
  t.deepEqual(waiting.map((poll) => bodies(poll)).at(-1), names(129, 161));
});

test('a retry beside four leases in flight does not lift the limit of four', async (t) => {
  await using world = await open(400);
  receive(world, { attemptId: 'attempt' });
  await world.settle();
  Array.from({ length: 4 }, () => receive(world));
  await turn();
  const retry = receive(world, { attemptId: 'attempt' });
  await turn();
  const sixth = receive(world);
  await turn();
  round(world);
  t.deepEqual([bodies(retry), bodies(sixth)], [names(1, 33), undefined]);
});

test('only full leases are pipelined behind a lease in flight', async (t) => {
  await using world = await open(40);
  const [first, second] = [receive(world), receive(world)];
  await turn();
  round(world);
  t.deepEqual([bodies(first), bodies(second)], [names(1, 33), undefined]);
  await turn();
  round(world);
  t.deepEqual(bodies(second), names(33, 40));
});

test('batches smaller than the largest one are pipelined too, once they are full', async (t) => {
  await using world = await open(12);
  const waiting = Array.from({ length: 4 }, () => receive(world, { batchSize: 3 }));
  await turn();
  round(world);
  t.deepEqual(
    waiting.map((poll) => bodies(poll)),
    [names(1, 4), names(4, 7), names(7, 10), undefined],
  );
});

test('messages selected behind a refused lease are selected again, so none is skipped', async (t) => {
  await using world = await open(200);
  const waiting = Array.from({ length: 4 }, () => receive(world));
  await turn();
  const draft = world.leader.gather(1);
  assert(draft !== undefined, 'nothing is leased');
  world.leader.refused(draft, 'OVERLOADED', 'refused for a test');
  await world.settle();
  t.deepEqual(
    waiting.map((poll) => bodies(poll)),
    ['refused', undefined, undefined, undefined],
  );
  world.leader.tick();
  await world.settle();
  t.deepEqual(
    waiting.map((poll) => bodies(poll)),
    ['refused', names(1, 33), names(33, 65), names(65, 97)],
  );
});

test('redeliveries go to one receive, and new messages to concurrent ones', async (t) => {
  await using world = await open(200);
  world.nowMs += 10_000;
  const [first, second] = [receive(world), receive(world)];
  await turn();
  round(world);
  t.deepEqual([bodies(first), bodies(second)], [['m0', ...names(1, 32)], names(32, 64)]);
});

test('leases in flight count towards the per-queue limit of a consumer group', async (t) => {
  await using world = await open(200, { maxLeasesPerQueue: 50 });
  const waiting = [receive(world), receive(world), receive(world)];
  await turn();
  round(world);
  t.deepEqual(
    waiting.map((poll) => bodies(poll)),
    [names(1, 33), names(33, 50), 'refused'],
  );
});

test('a lease that does not start at the offset of the consumer group takes no new messages', async (t) => {
  await using world = await open(100);
  const ref = { group: 'workers', topic: plain.name, queueId: 0 };
  const to = { deadlineMs: world.nowMs + 10_000, autoRenew: false, clientId: 'c1', attemptId: '' };
  const record = encodeCommand({
    kind: 'lease',
    ...ref,
    ...to,
    fromNext: 5,
    next: 10,
    fresh: [5, 5],
    redeliveries: [],
  });
  const draft = { parts: [record], recordCount: 1, bytes: record.length, storeTimestampMs: world.nowMs };
  world.applyTo(world.log.append(draft).index);
  const waiting = receive(world);
  await world.settle();
  t.deepEqual(bodies(waiting), names(1, 33));
});

test('a queue of a FIFO topic has at most one lease in flight', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create({ ...plain, type: 'FIFO', queues: 1 }, reply));
  await send(
    world,
    names(0, 100).map((id) => ({ id, type: 2, messageGroup: id })),
  );
  await send(world, [{ id: 'last', type: 2, messageGroup: 'm0' }]);
  const first = receive(world, { batchSize: 1 });
  await world.settle();
  t.deepEqual(bodies(first), ['m0']);
  const waiting = [receive(world), receive(world)];
  await turn();
  round(world);
  t.deepEqual(
    waiting.map((poll) => bodies(poll)),
    [names(1, 33), undefined],
  );
});
