import test from 'ava';
import { lagCauses } from '../../src/client/admin/lag-causes.ts';
import { defaultQuotas } from '../../src/config/quotas.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { GroupStatus } from '../../src/model/groups.ts';
import type { Delivery, ReceiveRequest } from '../../src/store/api.ts';
import { hostedPrefix } from '../../src/store/consumers/lease-limits.ts';
import { exportProgress, importProgress } from '../../src/store/consumers/progress-transfer.ts';
import type { QueueProgress } from '../../src/store/consumers/progress.ts';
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
  const put = async (texts: readonly string[]): Promise<void> => {
    const requests = texts.map((text) => jms.sendOf(world, text));
    for (const request of requests) world.leader.sends.send(request, () => undefined);
    await world.settle();
  };
  const take = async (consumer: string, change: Change = {}): Promise<string[]> =>
    jms.heldOf(await poll(world, jms.requestOf(consumer, change))).map(({ text }) => text);
  const stuck = Array.from({ length: 17 }, (_, i) => 'a'.repeat(i + 1));
  await put(stuck);
  t.deepEqual(await take('stuck'), stuck);
  await put(['b']);
  t.deepEqual(await take('busy'), ['b']);
  await put([...stuck.flatMap((group) => names(group, 70)), ...names('b', 300), 'c']);
  t.deepEqual(await take('idle', { pollMs: 5000, isDrain: false }), ['c']);
  t.deepEqual([...(await take('busy')), ...(await take('busy'))], names('b', 300));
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
