import test from 'ava';
import { lagCauses } from '../../src/client/admin/lag-causes.ts';
import { defaultQuotas } from '../../src/config/quotas.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { GroupStatus } from '../../src/model/groups.ts';
import type { Delivery, ReceiveRequest } from '../../src/store/api.ts';
import { hostedPrefix } from '../../src/store/consumers/lease-limits.ts';
import { neverDelivered } from '../../src/store/consumers/lease.ts';
import { exportProgress, importProgress } from '../../src/store/consumers/progress-transfer.ts';
import type { QueueProgress } from '../../src/store/consumers/progress.ts';
import { RetryTable } from '../../src/store/consumers/retry-table.ts';
import type { StoreOptions } from '../../src/store/store.ts';
import { configuredQuotas } from '../support/configured-quotas.ts';
import * as jms from './message-groups/support.ts';
import { keys, start, tick } from './selectors/support.ts';
import { bodyOf, plain, receiveRequest, sendGroup, World } from './support.ts';

type Change = Partial<ReceiveRequest>;

const hourMs = 3_600_000;
const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => prefix + i);
const idsOf = (deliveries: readonly Delivery[]): string[] => deliveries.map(({ record }) => bodyOf(record));

async function open(options: Partial<StoreOptions> = {}, type: 'NORMAL' | 'FIFO' = 'FIFO'): Promise<World> {
  const limits = { maxWaitingPerQueue: 100, selectorWindow: 100, filterExpiryMs: hourMs };
  const world = await World.open({ ...limits, ...options });
  await world.value((reply) => world.leader.topics.create({ ...plain, type, queues: 1 }, reply));
  return world;
}

/** The message `a.1` belongs to the message group `a`. */
async function send(world: World, ids: readonly string[]): Promise<void> {
  for (let i = 0; i < ids.length; i += 1000) {
    const specs = ids
      .slice(i, i + 1000)
      .map((id) => ({ id, tag: 'a', type: 2, messageGroup: id.split('.')[0] ?? '' }));
    await world.value((reply) => world.leader.sends.send(sendGroup(...specs), reply));
  }
}

let attempts = 0;
const requestOf = (change: Change): ReceiveRequest =>
  receiveRequest({ attemptId: `r${attempts++}`, invisibleMs: hourMs, ...change });

function receive(world: World, change: Change = {}): Promise<readonly Delivery[]> {
  return world.value((reply) => world.leader.receives.receive(requestOf(change), reply));
}

/** Makes a long poll, and advances the clock until it ends. */
async function poll(world: World, change: Change = {}): Promise<readonly Delivery[]> {
  const outcomes = start(world, requestOf({ pollMs: 7000, ...change }));
  await world.settle();
  while (outcomes.length === 0) await tick(world, 100);
  const [outcome] = outcomes;
  assert(outcome?.kind === 'done', JSON.stringify(outcome));
  return outcome.value;
}

function ack(world: World, deliveries: readonly { handle: string }[]): Promise<unknown> {
  const entries = deliveries.map(({ handle }) => ({ handle, messageId: '' }));
  return world.value((reply) => world.leader.acks.ack({ entries, ...keys }, reply));
}

async function drain(world: World, change: Change = {}): Promise<Delivery[]> {
  const all: Delivery[] = [];
  for (let batch = await receive(world, change); batch.length > 0; batch = await receive(world, change)) {
    all.push(...batch);
    await ack(world, batch);
  }
  return all;
}

function progressOf(world: World, group = keys.group): QueueProgress {
  const progress = world.store.state.topics.get(plain.name)?.progress(group, 0);
  assert(progress !== undefined, 'no progress');
  return progress;
}

function describe(world: World): Promise<GroupStatus> {
  return world.value((reply) => world.leader.consumerGroups.describe(keys.group, reply));
}

const tagged = { filter: { kind: 'tag', expression: 'a' } } as const;

for (const [name, consumer, prefix] of [
  ['a FIFO consumer', {}, ''],
  ['a sticky consumer', { autoRenew: true }, hostedPrefix],
  ['one of several FIFO filters', tagged, ''],
] as const)
  test(`${name} passes the messages behind a held one, which then arrive in order`, async (t) => {
    await using world = await open();
    const [holder, idle] = ['holder', 'idle'].map((id) => ({ ...consumer, clientId: `${prefix}${id}/1` }));
    if (consumer === tagged)
      await receive(world, { clientId: 'c', filter: { kind: 'tag', expression: 'b' } });
    await send(world, [...names('a.', 2500), 'b.0']);
    const held = await receive(world, { ...holder, batchSize: 1 });
    const other = await poll(world, idle);
    t.deepEqual(idsOf(other), ['b.0']);
    await ack(world, other);
    const { counts, behindHeld } = world.store.state.topics.retries;
    t.true(behindHeld.total() >= 2400);
    t.is(counts.total(), 0);
    t.like(await describe(world), { queues: [{ lag: 2500, leased: 1 }], stalls: [] });
    await ack(world, held);
    const rest = await drain(world, holder);
    t.deepEqual(idsOf(rest), names('a.', 2500).slice(1));
    t.true(rest.every(({ attempt }) => attempt === 1));
    t.is(behindHeld.total(), 0);
  });

test('the owner of a parked JMS message group gets its messages beside a stuck owner of many groups', async (t) => {
  await using world = await open({}, 'NORMAL');
  const next = async (consumer: string, change: Change = {}): Promise<string[]> =>
    jms.heldOf(await poll(world, jms.requestOf(consumer, change))).map(({ text }) => text);
  const stuck = Array.from({ length: 17 }, (_, i) => 'a'.repeat(i + 1));
  await put(world, stuck);
  t.deepEqual(await next('stuck'), stuck);
  await put(world, ['b']);
  t.deepEqual(await next('busy'), ['b']);
  await put(world, [...stuck.flatMap((group) => names(group, 70)), ...names('b', 300), 'c']);
  t.deepEqual(await next('idle', { pollMs: 5000, isDrain: false }), ['c']);
  t.deepEqual([...(await next('busy')), ...(await next('busy'))], names('b', 300));
});

const selector = (expression: string): Change => ({ isSelective: true, filter: { kind: 'jms', expression } });
const all = selector('text IS NOT NULL');

async function put(world: World, texts: readonly string[]): Promise<void> {
  for (const text of texts) world.leader.sends.send(jms.sendOf(world, text), () => undefined);
  await world.settle();
}

async function take(world: World, consumer: string, change: Change): Promise<jms.Held[]> {
  return jms.heldOf(await poll(world, jms.requestOf(consumer, { pollMs: 3000, isDrain: false, ...change })));
}

const textsOf = (held: readonly jms.Held[]): string[] => held.map(({ text }) => text);

/** Receives until nothing arrives, and acknowledges nothing. */
async function takeAll(world: World, consumer: string, change: Change): Promise<string[]> {
  const texts = textsOf(await take(world, consumer, change));
  return texts.length === 0 ? [] : [...texts, ...(await takeAll(world, consumer, change))];
}

for (const [name, owner, idle] of [
  ['both have the same selector', all, all],
  ['their selectors are disjoint', selector("text LIKE 'a%'"), selector("text LIKE 'b%'")],
  ['only the owner has a selector', all, {}],
  ['only the idle one has a selector', {}, all],
] as const)
  test(`an idle JMS consumer passes the messages of a busy owner if ${name}`, async (t) => {
    await using world = await open({}, 'NORMAL');
    await put(world, [...names('a', 700), 'b0']);
    t.deepEqual(textsOf(await take(world, 'owner', { ...owner, batchSize: 1 })), ['a0']);
    t.deepEqual(textsOf(await take(world, 'idle', idle)), ['b0']);
    const { last } = world.log;
    t.deepEqual(await take(world, 'idle', idle), []);
    t.is(world.log.last, last, 'the messages stay parked');
    t.true(progressOf(world).leases.parked.behindHeld >= 600);
    world.elect();
    t.deepEqual(await takeAll(world, 'owner', owner), names('a', 700).slice(1));
    t.is(progressOf(world).leases.parked.size, 0);
  });

test('a selector takes over the parked messages of a departed owner in order', async (t) => {
  await using world = await open({}, 'NORMAL');
  await put(world, [...names('a', 700), 'b0']);
  await take(world, 'owner', { ...all, batchSize: 1 });
  t.deepEqual(textsOf(await take(world, 'idle', all)), ['b0']);
  world.leader.clientGone(`${hostedPrefix}owner`);
  t.deepEqual(await takeAll(world, 'idle', all), names('a', 700));
});

test('an owner finds its match behind parked messages that its selector skips', async (t) => {
  await using world = await open({}, 'NORMAL');
  await put(world, [...names('a', 700), 'b0']);
  const ends = selector("text IN ('a0', 'a550')");
  await take(world, 'owner', { ...ends, batchSize: 1 });
  t.deepEqual(textsOf(await take(world, 'idle', all)), ['b0']);
  t.deepEqual(textsOf(await take(world, 'owner', ends)), ['a550']);
});

test('the returned messages of a stuck owner do not keep those of another owner parked', async (t) => {
  await using world = await open({ maxLeasesPerQueue: 400 }, 'NORMAL');
  await put(world, ['a', 'b', ...names('a', 400), ...names('b', 150), 'c']);
  for (const owner of ['stuck', 'busy']) await take(world, owner, { ...all, batchSize: 1 });
  t.deepEqual(textsOf(await take(world, 'idle', all)), ['c']);
  await take(world, 'stuck', { ...all, batchSize: 1 });
  t.deepEqual(await takeAll(world, 'busy', all), names('b', 150));
});

test('a selector that waits at limits.blockedMessages has a lag cause and a notice', async (t) => {
  await using world = await open(
    { quotas: configuredQuotas('limits.blockedMessagesPerGroup=150') },
    'NORMAL',
  );
  await put(world, [...names('a', 700), 'b0']);
  await take(world, 'owner', { ...all, batchSize: 1 });
  t.deepEqual(await take(world, 'idle', { ...all, pollMs: 7000, runBytes: 0 }), []);
  t.regex(lagCauses(await describe(world))[0]?.next ?? '', /raise limits.blockedMessages/);
  t.regex(world.leader.quotas.notices().join(), /limits.blockedMessages/);
  t.deepEqual(await takeAll(world, 'owner', all), [...names('a', 700).slice(1), 'b0']);
});

test('a table with a few large message groups finds their first rows', (t) => {
  const table = new RetryTable();
  const lease = { ...neverDelivered, generation: 1, operationId: '' };
  for (let offset = 0; offset < 20_000; offset++)
    table.add(
      offset,
      { ...lease, deadlineMs: offset + 1, messageGroup: 9 - Math.floor(offset / 7000) },
      true,
    );
  const due = (from: number): number[] => [...table.due(Infinity, from)].map(([offset]) => offset);
  table.delete(0);
  t.deepEqual([due(0), due(2), due(7001)], [[1, 7000, 14_000], [7000, 14_000], [14_000]]);
  t.deepEqual([table.nextDueMs, table.nextDueAfter(7001)], [2, 14_001]);
});

test('nothing is parked without an idle consumer, or while the queue advances quickly', async (t) => {
  await using world = await open();
  await send(world, names('a.', 1000));
  let held = await receive(world, { batchSize: 1 });
  for (let round = 0; round < 4; round++) {
    await receive(world);
    await receive(world);
    await tick(world, 150);
    await ack(world, held);
    await ack(world, await receive(world, { batchSize: 32 }));
    for (let i = 0; i < 3; i++) await ack(world, await receive(world, { batchSize: 32 }));
    held = await receive(world, { batchSize: 1 });
  }
  await receive(world);
  await tick(world, 5000);
  t.deepEqual([progressOf(world).waiting, progressOf(world).leases.parked.version], [100, 0]);
});

test('parked messages are no retries, and survive a restart and a move', async (t) => {
  await using world = await open();
  await send(world, [...names('a.', 501), 'b.0']);
  await receive(world, { batchSize: 1 });
  await ack(world, await poll(world));
  await tick(world, hourMs / 2);
  t.like((await describe(world)).stalls, [{ retrying: 0, overdue: 1, blocked: 500, offset: 0 }]);
  const counted = { size: 400, behindHeld: 400, firstBehindHeld: 1 };
  t.like(importProgress(exportProgress(progressOf(world))).leases.parked, counted);
  t.like(progressOf(world).copy().leases.parked, counted);
  await using restarted = await world.reopened();
  const { counts, behindHeld } = restarted.state.topics.retries;
  t.deepEqual([counts.total(), behindHeld.total()], [0, 400]);
});

test('a held message whose lease expires is redelivered before the parked ones', async (t) => {
  await using world = await open();
  await send(world, [...names('a.', 300), 'b.0']);
  await receive(world, { batchSize: 1 });
  await ack(world, await poll(world));
  await tick(world, hourMs);
  t.deepEqual(idsOf(await drain(world)), names('a.', 300));
});

test('a consumer group at its share of limits.blockedMessages learns why, and leaves room for others', async (t) => {
  await using world = await open({ quotas: { ...defaultQuotas, blockedMessages: 1000 } });
  await send(world, [...names('a.', 900), 'b.0']);
  const held = await receive(world, { batchSize: 1 });
  t.deepEqual(await poll(world), []);
  t.regex(lagCauses(await describe(world))[0]?.next ?? '', /raise limits.blockedMessages/);
  t.regex(world.leader.quotas.notices().join(), /new messages wait.*limits.blockedMessages/);
  await receive(world, { group: 'others', batchSize: 1 });
  await poll(world, { group: 'others' });
  const { counts, behindHeld } = world.store.state.topics.retries;
  t.deepEqual([behindHeld.of('workers'), behindHeld.of('others'), counts.total()], [400, 200, 0]);
  await ack(world, held);
  t.is((await drain(world)).length, 900);
});

test('a consumer group parks no more than its configured share', async (t) => {
  await using world = await open({ quotas: configuredQuotas('limits.blockedMessagesPerGroup=150') });
  await send(world, [...names('a.', 900), 'b.0']);
  await receive(world, { batchSize: 1 });
  t.deepEqual(await poll(world), []);
  t.is(world.store.state.topics.retries.behindHeld.of('workers'), 150);
});
