import test from 'ava';
import type { AckResult, Delivery, SendResult } from '../../src/store/api.ts';
import { decodeCommand, encodeCommand } from '../../src/store/commands/commands.ts';
import type { FifoLeaseCommand } from '../../src/store/commands/leases.ts';
import type { StoreOptions } from '../../src/store/store.ts';
import { isAtLimit } from '../../src/store/quota.ts';
import { start, tick } from './selectors/support.ts';
import { bodyOf, receiveRequest, sendGroup, World } from './support.ts';
import type { GroupStatus } from '../../src/model/groups.ts';
import type { TopicConfig } from '../../src/model/topics.ts';

const ordered: TopicConfig = { name: 'orders', type: 'FIFO', queues: 1, permission: 'READ_WRITE' };

/** A FIFO topic with one queue; the message `a0` is the first of message group `a`. */
async function open(ids: readonly string[], options: Partial<StoreOptions> = {}): Promise<World> {
  const world = await World.open(options);
  await world.value((reply) => world.leader.topics.create(ordered, reply));
  await send(world, ids);
  return world;
}

async function send(world: World, ids: readonly string[]): Promise<void> {
  const specs = ids.map((id) => ({ id, messageGroup: id.slice(0, 1), type: 2 }));
  await world.value<SendResult>((reply) => world.leader.sends.send(sendGroup(...specs), reply));
}

function receive(
  world: World,
  change: Partial<Parameters<typeof receiveRequest>[0]> = {},
): Promise<readonly Delivery[]> {
  return world.value((reply) => world.leader.receives.receive(receiveRequest(change), reply));
}

async function ack(world: World, ...deliveries: (Delivery | undefined)[]): Promise<AckResult> {
  const entries = deliveries.map((delivery) => ({ handle: delivery?.handle ?? '', messageId: '' }));
  return world.value((reply) =>
    world.leader.acks.ack({ group: 'workers', topic: ordered.name, entries }, reply),
  );
}

async function hide(world: World, delivery: Delivery | undefined, invisibleMs: number): Promise<string> {
  const request = { group: 'workers', topic: ordered.name, handle: delivery?.handle ?? '', operationId: '' };
  return world.value((reply) => world.leader.acks.changeInvisible({ ...request, invisibleMs }, reply));
}

const idsOf = (deliveries: readonly Delivery[]): string[] => deliveries.map(({ record }) => bodyOf(record));
const attemptsOf = (deliveries: readonly Delivery[]): number[] => deliveries.map(({ attempt }) => attempt);

test('a batch holds the next messages of each message group, in order', async (t) => {
  await using world = await open(['a0', 'b0', 'a1', 'a2', 'b1']);
  t.deepEqual(idsOf(await receive(world, { batchSize: 3 })), ['a0', 'b0', 'a1']);
  t.deepEqual(idsOf(await receive(world)), []);
});

test('with isOnePerGroup, a batch holds one message of each message group, whether new or waiting', async (t) => {
  await using world = await open(['a0', 'a1', 'b0', 'a2', 'b1']);
  const next = async (): Promise<string[]> => {
    const batch = await receive(world, { isOnePerGroup: true });
    t.deepEqual(await receive(world, { isOnePerGroup: true }), []);
    await ack(world, ...batch);
    return idsOf(batch);
  };
  t.deepEqual(await next(), ['a0', 'b0']);
  await send(world, ['b2', 'c0', 'c1']);
  t.deepEqual(await next(), ['a1', 'b1', 'c0']);
  t.deepEqual(await next(), ['a2', 'b2', 'c1']);
});

test('a leased message holds back its message group only', async (t) => {
  await using world = await open(['a0', 'a1', 'b0', 'a2', 'b1', 'c0']);
  const [a0] = await receive(world, { batchSize: 1 });
  t.deepEqual(idsOf(await receive(world, { clientId: 'c2' })), ['b0', 'b1', 'c0']);
  t.deepEqual(idsOf(await receive(world)), []);
  t.deepEqual(await ack(world, a0), ['ok']);
  const rest = await receive(world, { clientId: 'c2' });
  t.deepEqual(idsOf(rest), ['a1', 'a2']);
  t.deepEqual(attemptsOf(rest), [1, 1]);
});

test('another consumer group is not held back', async (t) => {
  await using world = await open(['a0', 'a1']);
  await receive(world, { batchSize: 1 });
  t.deepEqual(idsOf(await receive(world, { group: 'others' })), ['a0', 'a1']);
});

test('an ack wakes the receive that waits for the message group, without a tick', async (t) => {
  await using world = await open(['a0', 'a1']);
  const [a0] = await receive(world, { batchSize: 1 });
  const parked = world.issue<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(receiveRequest({ pollMs: 20_000, clientId: 'c2' }), reply),
  );
  await world.settle();
  t.deepEqual(parked.outcomes, []);
  await ack(world, a0);
  t.like(parked.outcomes[0], { kind: 'done' });
  t.deepEqual(
    parked.outcomes.flatMap((outcome) => (outcome.kind === 'done' ? idsOf(outcome.value) : [])),
    ['a1'],
  );
});

test('redelivery starts at the first unacknowledged message', async (t) => {
  await using world = await open(['a0', 'a1', 'a2', 'b0']);
  const [, a1] = await receive(world, { batchSize: 3 });
  await ack(world, a1);
  world.nowMs += 10_000;
  const again = await receive(world);
  t.deepEqual(idsOf(again), ['a0', 'a2', 'b0']);
  t.deepEqual(attemptsOf(again), [2, 2, 1]);
});

test('after its leases expire, a message group is delivered one message at a time if requested', async (t) => {
  await using world = await open(['a0', 'a1']);
  await receive(world);
  world.nowMs += 10_000;
  const [a0] = await receive(world, { batchSize: 1, clientId: 'c2' });
  t.is(a0?.attempt, 2);
  t.deepEqual(idsOf(await receive(world)), []);
  await ack(world, a0);
  const [a1] = await receive(world);
  t.is(a1?.attempt, 2);
});

test('a message that is given back waits for the other leased messages of its group', async (t) => {
  await using world = await open(['a0', 'a1']);
  const [a0, a1] = await receive(world);
  await hide(world, a0, 0);
  t.deepEqual(idsOf(await receive(world)), []);
  await hide(world, a1, 0);
  t.deepEqual(idsOf(await receive(world)), ['a0', 'a1']);
});

test('a message that is hidden for longer holds back its message group', async (t) => {
  await using world = await open(['a0', 'a1']);
  const [a0] = await receive(world);
  await hide(world, a0, 60_000);
  world.nowMs += 30_000;
  t.deepEqual(idsOf(await receive(world)), []);
  world.nowMs += 30_000;
  t.deepEqual(idsOf(await receive(world)), ['a0', 'a1']);
});

test('the same attempt gets the same messages, not the next ones', async (t) => {
  await using world = await open(['a0', 'b0', 'a1']);
  const change = { batchSize: 2, attemptId: 'x' };
  t.deepEqual(idsOf(await receive(world, change)), ['a0', 'b0']);
  await send(world, ['c0']);
  const again = await receive(world, change);
  t.deepEqual(idsOf(again), ['a0', 'b0']);
  t.deepEqual(attemptsOf(again), [1, 1]);
  t.deepEqual(await ack(world, ...again), ['ok', 'ok']);
  t.deepEqual(idsOf(await receive(world, { attemptId: 'y' })), ['a1', 'c0']);
});

test('a retry gets the messages of an attempt that was still in flight when it arrived', async (t) => {
  await using world = await open(['a0', 'a1', 'b0']);
  const request = receiveRequest({ batchSize: 2, attemptId: 'x', pollMs: 1_000 });
  const both = [1, 2].map(() =>
    world.issue<readonly Delivery[]>((reply) => world.leader.receives.receive(request, reply)),
  );
  await world.settle();
  const responses = both.flatMap(({ outcomes }) =>
    outcomes.map((outcome) => (outcome.kind === 'done' ? idsOf(outcome.value) : [])),
  );
  t.deepEqual(responses, [
    ['a0', 'a1'],
    ['a0', 'a1'],
  ]);
});

test('a retry does not take from another queue while its attempt is in progress', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create({ ...ordered, queues: 8 }, reply));
  await send(world, ['a0', 'b0', 'c0', 'd0']);
  const request = receiveRequest({ attemptId: 'x', pollMs: 1_000, batchSize: 2 });
  const both = [1, 2].map(() =>
    world.issue<readonly Delivery[]>((reply) => world.leader.receives.receive(request, reply)),
  );
  await world.settle();
  const [first = [], second] = both.flatMap(({ outcomes }) =>
    outcomes.map((outcome) => (outcome.kind === 'done' ? idsOf(outcome.value) : [])),
  );
  t.deepEqual(second, first);
  t.is(first.length, 2, 'other queues have messages, too');
});

test('a retry omits messages that would overtake one that was given back', async (t) => {
  await using world = await open(['a0', 'a1', 'b0']);
  const [a0] = await receive(world, { attemptId: 'x' });
  await hide(world, a0, 0);
  t.deepEqual(idsOf(await receive(world, { attemptId: 'x' })), ['b0']);
});

test('a retry omits overtaking messages while the give-back is still in flight', async (t) => {
  await using world = await open(['a0', 'a1', 'b0']);
  const [a0] = await receive(world, { attemptId: 'x' });
  const [, again] = await Promise.all([hide(world, a0, 0), receive(world, { attemptId: 'x' })]);
  t.deepEqual(idsOf(again), ['b0']);
});

test('a retry holds its messages, even if the response to the first attempt was given back', async (t) => {
  await using world = await open(['a0', 'b0']);
  const [a0, b0] = await receive(world, { attemptId: 'x' });
  const change = { attemptId: 'x', pollMs: 1_000 };
  const [, , again] = await Promise.all([hide(world, a0, 0), hide(world, b0, 0), receive(world, change)]);
  t.deepEqual(idsOf(again), ['a0', 'b0']);
  t.deepEqual(idsOf(await receive(world, { clientId: 'c2' })), []);
  t.deepEqual(await ack(world, ...again), ['ok', 'ok']);
});

test('a retry gets the messages leased to its attempt after that attempt was cancelled', async (t) => {
  await using world = await open(['a0', 'b0']);
  const request = receiveRequest({ attemptId: 'x', pollMs: 1_000 });
  const giveUp = world.leader.receives.receive(request, () => undefined);
  const retry = world.issue<readonly Delivery[]>((reply) => world.leader.receives.receive(request, reply));
  await new Promise((resolve) => setImmediate(resolve));
  t.not(world.propose(), undefined, 'the lease is in flight');
  giveUp();
  world.applyTo(world.log.last);
  await world.settle();
  const again = retry.outcomes.flatMap((outcome) => (outcome.kind === 'done' ? outcome.value : []));
  t.deepEqual(idsOf(again), ['a0', 'b0']);
  t.deepEqual(attemptsOf(again), [1, 1]);
  t.deepEqual(idsOf(await receive(world, { clientId: 'c2' })), []);
  t.deepEqual(await ack(world, ...again), ['ok', 'ok']);
});

test('a new leader keeps the order, the attempts and the waiting messages', async (t) => {
  await using world = await open(['a0', 'a1', 'b0', 'a2']);
  const change = { batchSize: 1, attemptId: 'x' };
  await receive(world, change);
  await receive(world, { clientId: 'c2', batchSize: 1 });
  world.elect();
  t.deepEqual(idsOf(await receive(world, { clientId: 'c2' })), []);
  const [a0] = await receive(world, change);
  t.is(a0 && bodyOf(a0.record), 'a0');
  await ack(world, a0);
  t.deepEqual(idsOf(await receive(world, { clientId: 'c2' })), ['a1', 'a2']);
});

test('a change that the selection missed holds back the rest of its message group', async (t) => {
  await using world = await open(['a0', 'a1', 'a2', 'b0']);
  const [a0] = await receive(world, { batchSize: 2 });
  world.leader.acks.changeInvisible(
    { group: 'workers', topic: ordered.name, handle: a0?.handle ?? '', invisibleMs: 60_000, operationId: '' },
    () => undefined,
  );
  // The lease expires before the change is logged. Both commands are logged, the change first.
  world.nowMs += 10_000;
  t.deepEqual(idsOf(await receive(world, { pollMs: 1_000 })), ['b0']);
  world.nowMs += 60_000;
  t.deepEqual(idsOf(await receive(world)), ['a0', 'a1', 'a2', 'b0']);
});

/** Leases `x0 a0 y0`, and lets all leases end but that of `y0`; `a1` waits. */
async function holdApart(world: World): Promise<void> {
  await receive(world, { batchSize: 2 });
  world.nowMs += 5_000;
  await receive(world, { clientId: 'c2' });
  world.nowMs += 5_000;
}

test('a redelivery is not overtaken when a queue read ends early', async (t) => {
  await using world = await open(['x0']);
  // As after a restart, this unit is in a file and later ones are in memory, so no read returns both.
  world.queues.release();
  await send(world, ['a0', 'y0', 'a1']);
  await holdApart(world);
  t.deepEqual(idsOf(await receive(world)), ['x0', 'a0', 'a1']);
});

test('a retry gets all messages of its attempt when a queue read ends early', async (t) => {
  await using world = await open(['a0', 'b0']);
  world.queues.release();
  await send(world, ['a1', 'b1']);
  const change = { attemptId: 'x' };
  t.deepEqual(idsOf(await receive(world, change)), ['a0', 'b0', 'a1', 'b1']);
  t.deepEqual(idsOf(await receive(world, change)), ['a0', 'b0', 'a1', 'b1']);
});

test('deletion by retention does not let later messages overtake the remaining ones', async (t) => {
  await using world = await open(['x0', 'a0', 'y0', 'a1']);
  await holdApart(world);
  world.queues.kept.set('orders/0', 1);
  t.deepEqual(idsOf(await receive(world)), ['a0', 'a1']);
});

test('when too many messages wait, later ones stay queued and no request is refused', async (t) => {
  await using world = await open(['a0', 'a1', 'a2', 'a3', 'b0'], { maxWaitingPerQueue: 2 });
  const [a0] = await receive(world, { batchSize: 1 });
  t.deepEqual(idsOf(await receive(world)), []);
  const progress = world.store.state.topics.get('orders')?.progress('workers', 0);
  t.is(progress?.waiting, 2);
  await ack(world, a0);
  t.deepEqual(idsOf(await receive(world)), ['a1', 'a2', 'a3', 'b0']);
  t.is(progress?.waiting, 0);
});

test('a queue that stays blocked is reported, and only a stream gets the reason', async (t) => {
  await using world = await open(['a0', 'a1', 'a2', 'a3', 'b0'], { maxWaitingPerQueue: 2 });
  const { quotas } = world.leader;
  const [a0] = await receive(world, { batchSize: 1, invisibleMs: 60_000 });
  const unary = start(world, receiveRequest({ pollMs: 20_000 }));
  const stream = start(world, receiveRequest({ pollMs: 20_000, runBytes: 1024 }));
  await tick(world);
  await tick(world, 4000);
  t.deepEqual(quotas.notices(), []);
  await tick(world, 16_000);
  t.deepEqual([unary, stream.map(isAtLimit)], [[{ kind: 'done', value: [] }], [true]]);
  t.regex(quotas.notices().join(), /workers uses 100 % of limits.blockedPerQueue .* in topic orders/);
  t.deepEqual([quotas.problems(), quotas.blocked.count('limits.blockedPerQueue')], [[], 1]);
  await ack(world, a0);
  await receive(world);
  t.deepEqual(quotas.notices(), []);
});

test('messages that wait do not count as leased, and are not committed', async (t) => {
  await using world = await open(['a0', 'a1', 'b0']);
  const [a0] = await receive(world, { batchSize: 1 });
  const [b0] = await receive(world);
  const status = (): Promise<GroupStatus> =>
    world.value((reply) => world.leader.consumerGroups.describe('workers', reply));
  t.like((await status()).queues[0], { leased: 2, committedOffset: 0, maxOffset: 3 });
  await ack(world, a0, b0);
  t.like((await status()).queues[0], { leased: 0, committedOffset: 1 });
});

test('an ordered lease command round-trips', (t) => {
  const command: FifoLeaseCommand = {
    kind: 'leaseFifo',
    group: 'workers',
    topic: 'orders',
    queueId: 3,
    fromNext: 7,
    next: 10,
    deadlineMs: 1_000_000,
    autoRenew: true,
    clientId: 'c1',
    attemptId: 'x',
    fresh: [7, 0xffffffff, 1, 9, 5, 0],
    redeliveries: [2, 11, 3],
  };
  t.deepEqual(decodeCommand(encodeCommand(command), 0), command);
});
