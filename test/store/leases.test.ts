import test from 'ava';
import { clientCutOff } from '../../src/gateway/operations/receive.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import type { Delivery } from '../../src/store/api.ts';
import { leaseLimits } from '../../src/store/consumers/lease-limits.ts';
import { bodyOf, plain, receiveRequest, sendGroup, World } from './support.ts';

const { clientAliveMs, autoRenewMaxMs, afterGoodbyeMs, invisibleMaxMs, lostResponsesMs } = leaseLimits;
const one = { ...plain, queues: 1 };
const heartbeatMs = 10_000;

async function open(): Promise<World> {
  const world = await World.open();
  await world.value((reply) => world.leader.topics.create(one, reply));
  await world.value((reply) => world.leader.sends.send(sendGroup({ id: 'a' }), reply));
  return world;
}
const take = (world: World, change: Parameters<typeof receiveRequest>[0] = {}) =>
  world.value<readonly Delivery[]>((reply) => world.leader.receives.receive(receiveRequest(change), reply));
/** The receive options of a push consumer. */
const push = (world: World, clientId = 'owner') =>
  take(world, { clientId, autoRenew: true, invisibleMs: clientAliveMs });
const byOther = async (world: World) => (await push(world, 'other')).map(({ attempt }) => attempt);
const ack = (world: World, handle = '') =>
  world.value((reply) =>
    world.leader.acks.ack({ group: 'workers', topic: one.name, entries: [{ handle, messageId: '' }] }, reply),
  );

/** Sends the owner's heartbeats for `ms`. No other client gets the message meanwhile. */
async function sendHeartbeats(world: World, ms: number): Promise<number> {
  let leaks = 0;
  for (let passed = 0; passed < ms; passed += heartbeatMs) {
    world.nowMs += heartbeatMs;
    world.leader.clientAlive('owner');
    world.leader.tick();
    leaks += (await byOther(world)).length;
  }
  return leaks;
}

test('an auto-renewed lease and its first handle stay valid while the client sends heartbeats', async (t) => {
  await using world = await open();
  const [got] = await push(world);
  t.is(await sendHeartbeats(world, 4 * clientAliveMs), 0);
  t.deepEqual(await ack(world, got?.handle), ['ok']);
  t.deepEqual(await byOther(world), []);
});

test('after its client dies, a message is redelivered within the lease time, not before', async (t) => {
  await using world = await open();
  const [got] = await push(world);
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
  world.nowMs += clientAliveMs - 1;
  t.deepEqual(await byOther(world), []);
  world.nowMs += 1;
  t.deepEqual(await byOther(world), [2]);
  t.deepEqual(await ack(world, got?.handle), ['invalid'], 'an expired handle');
});

test('a late ack counts as long as no other client has the message', async (t) => {
  await using world = await open();
  const [got] = await push(world);
  world.nowMs += 2 * clientAliveMs;
  t.deepEqual(await ack(world, got?.handle), ['ok']);
});

test('renewals and the first handle survive leader changes, however late the next heartbeat is', async (t) => {
  await using world = await open();
  const [got] = await push(world);
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
  for (let i = 0; i < 3; i += 1) {
    world.elect();
    world.nowMs += clientAliveMs - 1;
    t.deepEqual(await byOther(world), []);
    world.leader.clientAlive('owner');
  }
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
  t.deepEqual(await ack(world, got?.handle), ['ok']);
});

test('a message leased just before a leader change is not hidden from a live client for hours', async (t) => {
  await using world = await open();
  await push(world);
  world.nowMs += 30_000;
  world.elect(30_000 - lostResponsesMs - 1);
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0, 'its response had enough time to arrive');
  await using late = await open();
  const [got] = await push(late);
  late.nowMs += 30_000;
  late.elect(30_000 - lostResponsesMs);
  t.is(await sendHeartbeats(late, 10_000), 0);
  // This leader never sent a response, but what it knew about the first leader must not be lost with it.
  late.elect();
  t.is(await sendHeartbeats(late, 10_000), 0);
  late.nowMs += 10_000;
  late.leader.clientAlive('owner');
  t.deepEqual(await ack(late, got?.handle), ['ok'], 'the handle is valid if the client received it');
  t.deepEqual(await byOther(late), []);
});

test('an unacknowledged message leased just before a leader change is redelivered, even by later leaders', async (t) => {
  await using world = await open();
  await push(world);
  world.elect();
  t.is(await sendHeartbeats(world, 30_000), 0);
  for (let i = 0; i < 2; i++) world.elect(60_000);
  t.is(await sendHeartbeats(world, 20_000), 0);
  world.nowMs += 10_000;
  world.leader.clientAlive('owner');
  t.deepEqual(await byOther(world), [2]);
});

test('a message in transit to a disconnected client is not hidden for hours', async (t) => {
  await using world = await open();
  await push(world);
  await world.value((reply) => world.leader.sends.send(sendGroup({ id: 'b' }), reply));
  t.is((await push(world, 'neighbour')).length, 1);
  world.nowMs += 5_000;
  world.leader.responsesLost(['owner'], 5_000);
  for (let passed = 5_000; passed < clientAliveMs; passed += 5_000) {
    t.deepEqual(await byOther(world), []);
    world.nowMs += 5_000;
    for (const client of ['owner', 'neighbour']) world.leader.clientAlive(client);
    world.leader.tick();
  }
  t.deepEqual(await byOther(world), [2], 'only that of the one');
});

test('leases from before a connection broke are still renewed', async (t) => {
  await using world = await open();
  await push(world);
  world.nowMs += 5_000;
  world.leader.responsesLost(['owner'], 4_999);
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
});

for (const [agoMs, redelivered] of [
  [999, 1],
  [1001, 0],
] as const)
  test(`a connection that broke ${agoMs} ms ago affects ${redelivered} leases that are a second old`, async (t) => {
    await using world = await open();
    await push(world);
    world.nowMs += 1000;
    await world.value<null>((reply) => clientCutOff.run(world.leader, { clientId: 'owner', agoMs }, reply));
    t.is(await sendHeartbeats(world, 2 * clientAliveMs), redelivered);
  });

test('when the clock of the leader jumps, clients get time for a heartbeat, and leases keep their length', async (t) => {
  for (const jumpMs of [3_600_000, 10 * autoRenewMaxMs]) {
    await using world = await open();
    await push(world);
    t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
    world.nowMs += jumpMs;
    world.leader.clockJumped(world.nowMs, jumpMs);
    t.deepEqual(await byOther(world), []);
    t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
  }
});

test('a client that died with the leader loses its messages within one lease time under the next leader', async (t) => {
  await using world = await open();
  await push(world);
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
  world.elect();
  world.nowMs += clientAliveMs;
  t.deepEqual(await byOther(world), [2]);
});

test('after a goodbye the messages of a client are soon released, and a new client may reuse its name', async (t) => {
  await using world = await open();
  await push(world);
  world.leader.clientGone('owner');
  world.nowMs += afterGoodbyeMs - 1;
  t.deepEqual(await byOther(world), []);
  world.nowMs += 1;
  const again = await push(world);
  t.deepEqual(
    again.map(({ attempt }) => attempt),
    [2],
  );
  t.is(await sendHeartbeats(world, 2 * clientAliveMs), 0);
  t.deepEqual(await ack(world, again[0]?.handle), ['ok']);
});

test('heartbeats of a new client do not renew what an old one of the same name held', async (t) => {
  await using world = await open();
  await push(world);
  world.leader.clientGone('owner');
  world.nowMs += 1;
  world.leader.clientAlive('owner');
  world.nowMs += afterGoodbyeMs - 1;
  t.deepEqual(await byOther(world), [2]);
});

test('an auto-renewed lease and its handle have a maximum duration', async (t) => {
  await using world = await open();
  const [got] = await push(world);
  t.is(await sendHeartbeats(world, autoRenewMaxMs - heartbeatMs), 0);
  world.nowMs += heartbeatMs;
  world.leader.clientAlive('owner');
  t.deepEqual(await byOther(world), [2]);
  t.deepEqual(await ack(world, got?.handle), ['invalid']);
});

test('a nack from a push consumer hides the message for the requested time, even if it stays connected', async (t) => {
  for (const ms of [0, 1, 30_000, invisibleMaxMs]) {
    await using world = await open();
    const [got] = await push(world);
    const change = { group: 'workers', topic: one.name, handle: got?.handle ?? '', operationId: '' };
    const handle = await world.value<string>((reply) =>
      world.leader.acks.changeInvisible({ ...change, invisibleMs: ms }, reply),
    );
    t.not(handle, got?.handle);
    t.deepEqual(await ack(world, got?.handle), ['invalid'], 'the handle that was replaced');
    world.leader.clientAlive('owner');
    world.elect();
    world.nowMs += Math.max(0, ms - 1);
    t.deepEqual(await byOther(world), ms === 0 ? [2] : []);
    world.nowMs += 1;
    t.deepEqual(await byOther(world), ms === 0 ? [] : [2]);
    t.deepEqual(await ack(world, handle), ['invalid'], 'it has expired');
  }
});

test('a message that is hidden during a concurrent receive stays hidden', async (t) => {
  await using world = await open();
  const [got] = await take(world, { invisibleMs: 10_000 });
  world.queues.release();
  let read = (): void => undefined;
  world.queues.gate = new Promise((resolve) => {
    read = resolve;
  });
  const request = { group: 'workers', topic: one.name, handle: got?.handle ?? '', operationId: '' };
  const hidden = world.issue<string>((reply) =>
    world.leader.acks.changeInvisible({ ...request, invisibleMs: 60_000 }, reply),
  );
  // The lease ends before the change is in the log, and the change is applied before the message is read.
  world.nowMs += 10_000;
  const other = world.issue<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(receiveRequest({ clientId: 'other' }), reply),
  );
  await world.settle();
  t.like(hidden.outcomes, [{ kind: 'done' }]);
  read();
  await world.settle();
  t.deepEqual(other.outcomes, [{ kind: 'done', value: [] }]);
  const [outcome] = hidden.outcomes;
  t.deepEqual(await ack(world, outcome?.kind === 'done' ? outcome.value : ''), ['ok']);
});

test('the retry of an extension is not refused while the first attempt can still take effect', async (t) => {
  await using world = await open();
  const [got] = await take(world, { invisibleMs: 10_000 });
  const change = { group: 'workers', topic: one.name, handle: got?.handle ?? '', invisibleMs: 60_000 };
  const extend = () =>
    world.issue<string>((reply) => world.leader.acks.changeInvisible({ ...change, operationId: 'a' }, reply));
  const first = extend();
  world.nowMs += 10_000;
  t.like(extend().outcomes, [{ kind: 'unknown' }]);
  await world.settle();
  t.like(first.outcomes, [{ kind: 'done' }]);
  t.deepEqual(extend().outcomes, first.outcomes);
});

test('an invisible time that is negative or above the limit is refused', async (t) => {
  await using world = await open();
  const [got] = await push(world);
  const change = { group: 'workers', topic: one.name, handle: got?.handle ?? '', operationId: '' };
  for (const invisibleMs of [-1, invisibleMaxMs + 1, 0.5])
    t.like(
      await world.request((reply) => world.leader.acks.changeInvisible({ ...change, invisibleMs }, reply)),
      {
        kind: 'refused',
        code: 'INVALID_ARGUMENT',
      },
    );
});

test('messages that were leased together are acknowledged with the handle of the first', async (t) => {
  await using world = await open();
  for (const id of ['b', 'c', 'd', 'e'])
    await world.value((reply) => world.leader.sends.send(sendGroup({ id }), reply));
  const got = await take(world, { batchSize: 4 });
  const [first, second] = got;
  t.deepEqual(await ack(world, second?.handle), ['ok']);
  const entries = [{ handle: first?.handle ?? '', messageId: '', count: 5 }];
  const acked = await world.value((reply) =>
    world.leader.acks.ack({ group: 'workers', topic: one.name, entries }, reply),
  );
  t.deepEqual(acked, ['ok', 'ok', 'ok', 'ok', 'invalid'], 'the second was gone, the fifth was never leased');
  world.nowMs += clientAliveMs;
  t.deepEqual((await take(world)).length, 1);
});

test('messages that were leased together are given back together, as the same delivery', async (t) => {
  await using world = await open();
  for (const id of ['b', 'c', 'd'])
    await world.value((reply) => world.leader.sends.send(sendGroup({ id }), reply));
  const got = await take(world, { batchSize: 3 });
  await ack(world, got[1]?.handle);
  const run = {
    group: 'workers',
    topic: one.name,
    handle: got[0]?.handle ?? '',
    count: 4,
    invisibleMs: 5000,
  };
  const lost = (): Promise<readonly number[]> =>
    world.value((reply) => world.leader.giveBacks.giveBack(run, reply));
  t.deepEqual(await lost(), [1, 1, 3, 1], 'one was acknowledged, one never leased');
  t.deepEqual(await lost(), [1, 1, 3, 1], 'a retry gets the same response');
  t.deepEqual(await ack(world, got[0]?.handle), ['invalid']);
  const next = async (): Promise<unknown[]> =>
    (await take(world, { batchSize: 9 })).map(({ attempt, record }) => [bodyOf(record), attempt]);
  t.deepEqual(await next(), [['d', 1]]);
  world.nowMs += 5000;
  t.deepEqual(await next(), [
    ['a', 2],
    ['c', 2],
  ]);
});

test('a retried receive does not return a message that is given back concurrently', async (t) => {
  await using world = await open();
  const { leader } = world;
  const request = receiveRequest({ attemptId: 'lost' });
  const [lost] = await take(world, { attemptId: 'lost' });
  const ofMessage = { group: 'workers', topic: one.name, handle: lost?.handle ?? '', count: 1 };
  const givenBack = world.issue((reply) =>
    leader.giveBacks.giveBack({ ...ofMessage, invisibleMs: 0 }, reply),
  );
  const repeated = world.issue<readonly Delivery[]>((reply) => leader.receives.receive(request, reply));
  await world.settle();
  t.deepEqual(givenBack.outcomes, [{ kind: 'done', value: [] }]);
  const [outcome] = repeated.outcomes;
  const got = [...(outcome?.kind === 'done' ? outcome.value : []), ...(await take(world))];
  t.deepEqual(
    got.map(({ attempt }) => attempt),
    [2],
  );
  t.deepEqual(await ack(world, got[0]?.handle), ['ok']);
});

test('giving back a message while its topic is deleted does not recreate the consumer group', async (t) => {
  await using world = await open();
  const [got] = await take(world);
  const run = { group: 'workers', topic: one.name, handle: got?.handle ?? '', count: 1, invisibleMs: 0 };
  world.issue((reply) => world.leader.topics.delete(one.name, reply));
  const outcome = await world.request((reply) => world.leader.giveBacks.giveBack(run, reply));
  t.like(outcome, { kind: 'refused', code: 'RECEIPT_INVALID' });
});

for (const [format, attempt] of [
  [dataFormats.releases, 1],
  [dataFormats.growth, 2],
] as const)
  test(`in data format ${format}, a message that was returned untouched is redelivered as attempt ${attempt}`, async (t) => {
    await using world = await open();
    world.format = format;
    const [got] = await take(world);
    const run = { group: 'workers', topic: one.name, handle: got?.handle ?? '', count: 1, invisibleMs: 0 };
    await world.value((reply) => world.leader.giveBacks.giveBack({ ...run, isUntouched: true }, reply));
    t.deepEqual(await byOther(world), [attempt]);
  });
