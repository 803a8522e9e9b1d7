import test from 'ava';
import { Reader, Writer } from '../../src/bytes/bytes.ts';
import { problemAdvice } from '../../src/client/admin/process-findings.ts';
import { describeRestore } from '../../src/gateway/operations/restores.ts';
import { placed, spread } from '../../src/model/placement.ts';
import { createTopic } from '../../src/gateway/operations/topics.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { memoryAdvice, memoryNotices } from '../../src/model/memory-use.ts';
import type { ClaimChange } from '../../src/model/sessions/claims.ts';
import { oldSpaceBytes } from '../../src/runtime/process-memory.ts';
import { expectedHeapBytes, heapCosts, MemoryGauge } from '../../src/store/memory-gauge.ts';
import { SessionWorld, topic } from './sessions/session-world.ts';
import { plain, receiveRequest, sendGroup, World } from './support.ts';

const MiB = 2 ** 20;
const [done, full] = [{ kind: 'done' }, { code: 'LIMIT_EXCEEDED' }];

/** Gives the leader room for this much more state, and returns its gauge. */
function limit(
  world: World,
  roomBytes: number,
  sample = () => ({ heapBytes: 0, externalBytes: 0 }),
): MemoryGauge {
  const expected = (): number => expectedHeapBytes(world.store.state);
  const heapLimitBytes = (heapCosts.idleBroker + expected() + roomBytes + 1) / 0.75;
  const process = { limitBytes: Infinity, heapLimitBytes, sample, collected: () => Promise.resolve() };
  return (world.host.memory = new MemoryGauge({ process, bufferBytes: 0, expected }));
}

const create = (world: World, name: string, more = {}) =>
  world.request((reply) => world.leader.topics.create({ ...plain, name, ...more }, reply));
const begin = (world: World, group: string, name = topic) =>
  world.request((reply) => world.leader.classic.offsets.begin({ topic: name, group }, reply));

test('S53: near its memory limit, a leader refuses new topics and consumer groups until some are deleted', async (t) => {
  await using world = await World.open();
  await create(world, topic);
  await begin(world, 'old');
  const { topics, receives, sharedGroups, consumerGroups, quotas } = world.leader;
  t.deepEqual(quotas.problems(), []);
  limit(world, 0);
  const refused = await create(world, 'new');
  t.regex(JSON.stringify(refused), /near its limit of .* of heap .* cannot add a topic; delete unused/);
  const settings = world.store.state.groups.settings('new');
  for (const outcome of [
    refused,
    await begin(world, 'new'),
    await world.request((reply) => receives.receive(receiveRequest({ group: 'new' }), reply)),
    await world.request((reply) => sharedGroups.begin({ topic, group: 'new' }, reply)),
    await world.request((reply) => sharedGroups.declareQueue(topic, reply, '')),
    await world.request((reply) => consumerGroups.change({ kind: 'set', group: 'new', settings }, reply)),
  ])
    t.like(outcome, full);
  t.deepEqual(quotas.problems().map(problemAdvice), [memoryAdvice]);

  t.like(await world.request((reply) => receives.receive(receiveRequest({ group: 'old' }), reply)), done);
  t.like(await create(world, '%DLQ%old'), done);
  t.like(await begin(world, 'old', '%DLQ%old'), done);
  t.like(await create(world, 'restored', { isRestored: true }), done);
  t.like(await world.request((reply) => topics.createPart({ ...plain, name: 'moved' }, reply)), done);

  for (const name of ['%DLQ%old', 'restored', 'moved', topic])
    await world.value((reply) => topics.delete(name, reply));
  t.deepEqual(world.store.state.topics.counts, { queues: 0, groups: 0, groupQueues: 0 });
  t.like(await create(world, 'new'), done);
});

test('the creations in flight count against the memory limit', async (t) => {
  await using world = await World.open();
  limit(world, 2 * (heapCosts.topic + plain.queues * heapCosts.queue));
  const issued = ['a', 'b', 'c'].map((name) =>
    world.issue((reply) => world.leader.topics.create({ ...plain, name }, reply)),
  );
  await world.settle();
  t.like(
    issued.map(({ outcomes }) => outcomes[0]),
    [done, done, full],
  );
  t.is(world.leader.quotas.memory.reservedBytes, 0);
});

test('near the memory limit, sessions and subscriptions resume, but new ones are refused', async (t) => {
  await using sessions = await SessionWorld.open();
  const { world } = sessions;
  let number = 0;
  const hold = (name: string, group?: string, expectedGroup = '') => {
    const shared = { topic, selector: '', isShared: true, isDurable: true };
    const subscription = group === undefined ? null : { ...shared, group };
    const holder = { holder: 'a', user: '', number: (number += 1) };
    const change: ClaimChange = { topic, name, action: 'hold', subscription, expectedGroup, ...holder };
    return world.request((reply) => world.leader.sessions.claims.change(change, reply));
  };
  await sessions.open('old');
  await hold('durable//old', 'g');
  limit(world, 0);
  t.like(await sessions.tryOpen('new'), full);
  t.like(await sessions.tryOpen('old'), { kind: 'opened', isResumed: true });
  t.like(await hold('durable//new', 'h'), full);
  t.like(await hold('durable//old', 'g', 'g'), { value: { state: 'done' } });
  t.like(await hold('client/ann'), { value: { state: 'done' } });
});

test('only measured memory refuses a session that ends with its connection', async (t) => {
  await using sessions = await SessionWorld.open();
  const sample = { heapBytes: 0, externalBytes: 0 };
  const gauge = limit(sessions.world, 0, () => sample);
  t.like(await sessions.tryOpen('stored'), full);
  t.like(await sessions.tryOpen('clean', { expiryMs: 0 }), { kind: 'opened' });
  sample.heapBytes = 2 * heapCosts.idleBroker;
  gauge.measure();
  t.like(await sessions.tryOpen('another', { expiryMs: 0 }), full);
});

test('near the memory limit, a leader takes the dead letters of a decommissioned broker group', async (t) => {
  await using world = await World.open();
  limit(world, 0);
  const request = sendGroup({ id: 'dead', topic: '%DLQ%elsewhere' });
  t.like(await world.request((reply) => world.leader.migrations.take(request, reply)), done);
});

test('near the memory limit, a restore creates its target, also before data format 9', async (t) => {
  await using world = await World.open();
  limit(world, 0);
  const restore = async (target: string) => {
    await world.value((reply) => world.leader.run(describeRestore, { brokerGroup: 'g0', target }, reply));
    return create(world, target);
  };
  t.like(await restore('unmarked'), full);
  world.format = dataFormats.restoredTopics - 1;
  t.like(await restore('restored'), done);
  t.like(await create(world, 'new'), full);
});

test('near the memory limit, a topic moves in with its consumer groups', async (t) => {
  await using world = await World.open();
  limit(world, 0);
  const placement = spread(placed(['g1'], 1), ['g0'], 2);
  const moved = { config: { ...plain, placement }, consumers: ['old'] };
  t.like(await world.request((reply) => world.leader.placements.take(moved, reply)), done);
  const receive = (group: string) =>
    world.request((reply) => world.leader.receives.receive(receiveRequest({ group }), reply));
  t.like(await receive('old'), done);
  t.like(await receive('new'), full);
});

test("near the memory limit, a deleted user's sessions are deleted, which makes room", async (t) => {
  await using sessions = await SessionWorld.open();
  const { world } = sessions;
  await sessions.open('old', { user: 'ann' });
  limit(world, 0);
  t.like(await sessions.tryOpen('new'), full);
  t.is(await world.value<number>((reply) => world.leader.sessions.deleteOfUser({ user: 'ann' }, reply)), 1);
  t.like(await sessions.tryOpen('new'), { kind: 'opened' });
});

test('garbage never counts, and a peak counts only until it has been freed', async (t) => {
  let [heapBytes, externalBytes, expectedBytes] = [900 * MiB, 0, 0];
  let collect: (value: null) => void = () => undefined;
  const process = {
    limitBytes: 1024 * MiB,
    heapLimitBytes: 4096 * MiB,
    sample: () => ({ heapBytes, externalBytes }),
    collected: () => new Promise((resolve) => (collect = resolve)),
  };
  const gauge = new MemoryGauge({ process, bufferBytes: 256 * MiB, expected: () => expectedBytes });
  const collected = async (heap: number, external: number): Promise<number> => {
    gauge.measure();
    [heapBytes, externalBytes] = [heap * MiB, external * MiB];
    collect(null);
    await Promise.resolve();
    return gauge.use().ratio;
  };
  gauge.measure();
  t.deepEqual(memoryNotices(gauge.use()), []);
  t.is(await collected(400, 0), (64 + 600 + 256) / 1024);
  t.regex(memoryNotices(gauge.use()).join(), /^it needs 89 % of what its 1(\.0)? GiB of memory allows/);
  t.true((await collected(100, 900)) > 1);
  externalBytes = 0;
  gauge.measure();
  t.is(gauge.use().ratio, (64 + 150 + 256) / 1024);
  // Unused topics and consumer groups count although they occupy little memory yet.
  expectedBytes = 500 * MiB;
  gauge.measure();
  t.true(gauge.use().ratio > 1);
});

test('the heap limit is the size of the old generation', (t) => {
  t.is(oldSpaceBytes('--max-old-space-size=64 --max_old_space_size=128', 320 * MiB), 128 * MiB);
  t.is(oldSpaceBytes('', 320 * MiB), 320 * MiB);
});

test('a forwarded creation marks a restored topic only from data format 9', (t) => {
  const forwarded = (format: number): unknown => {
    const writer = new Writer();
    createTopic.request.write(writer, { ...plain, user: 'ann', isRestored: true }, format);
    return createTopic.request.read(new Reader(writer.finish()), 'g0');
  };
  t.deepEqual(forwarded(dataFormats.restoredTopics), { ...plain, user: 'ann', isRestored: true });
  t.deepEqual(forwarded(dataFormats.restoredTopics - 1), { ...plain, user: 'ann' });
});
