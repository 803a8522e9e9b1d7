import test from 'ava';
import { lagCauses } from '../../src/client/admin/lag-causes.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import type { GroupStatus } from '../../src/model/groups.ts';
import type { Delivery, ReceiveRequest } from '../../src/store/api.ts';
import { hostedPrefix } from '../../src/store/consumers/lease-limits.ts';
import { FifoGroups, group, inQueue } from './fifo-groups.ts';
import { bodyOf, plain, receiveRequest, sendGroup, World } from './support.ts';

const { name } = plain;
/** With one queue, both are in queue 0. With two, both are in queue 1. With four, they are in the queues 3 and 1. */
const [stuck, other] = [inQueue(3, 4), inQueue(1, 4)];

async function open(): Promise<World> {
  const world = await World.open();
  await world.value((reply) => world.leader.topics.create({ ...plain, type: 'FIFO', queues: 1 }, reply));
  return world;
}

async function send(world: World, messageGroup: string, ...ids: string[]): Promise<void> {
  const placement = world.store.state.topics.get(name)?.config.placement?.version ?? 0;
  const request = { placement, ...sendGroup(...ids.map((id) => ({ id, type: 2, messageGroup, tag: 'a' }))) };
  await world.value((reply) => world.leader.sends.send(request, reply));
}

async function grow(world: World, queues: number): Promise<void> {
  await world.value((reply) => world.leader.topicUpdates.update({ name, queues }, reply));
}

function take(world: World, change: Partial<ReceiveRequest> = {}): Promise<readonly Delivery[]> {
  return world.value((reply) => world.leader.receives.receive(receiveRequest(change), reply));
}

async function ack(world: World, deliveries: readonly Delivery[]): Promise<void> {
  const entries = deliveries.map(({ handle }) => ({ handle, messageId: '' }));
  await world.request((reply) => world.leader.acks.ack({ group, topic: name, entries }, reply));
}

/** Receives and acknowledges messages until three receives in a row are empty. */
async function drain(world: World, change: Partial<ReceiveRequest> = {}): Promise<string[]> {
  const ids: string[] = [];
  for (let empty = 0; empty < 3;) {
    const deliveries = await take(world, change);
    empty = deliveries.length === 0 ? empty + 1 : 0;
    ids.push(...deliveries.map(({ record }) => bodyOf(record)));
    await ack(world, deliveries);
  }
  return ids;
}

const consumers: Record<string, Partial<ReceiveRequest>> = {
  'an ordinary consumer': {},
  'a sticky consumer': { clientId: `${hostedPrefix}c1`, autoRenew: true },
  'a consumer with one of several filters': { filter: { kind: 'tag', expression: 'a' } },
};

for (const [kind, consumer] of Object.entries(consumers))
  for (const count of [2, 3000])
    test(`after a growth, ${count} messages of an unfinished group wait, and ${kind} gets the others`, async (t) => {
      await using world = await open();
      if (consumer.filter !== undefined)
        await take(world, { clientId: 'c2', filter: { kind: 'tag', expression: 'b' } });
      await send(world, stuck, 'old');
      const held = await take(world, consumer);
      t.is(held.length, 1);
      await grow(world, 2);
      const ids = Array.from({ length: count }, (_, at) => `new ${at}`);
      for (let at = 0; at < count; at += 500) await send(world, stuck, ...ids.slice(at, at + 500));
      await send(world, other, 'other 1');
      t.deepEqual(await drain(world, consumer), ['other 1']);
      world.elect();
      await send(world, other, 'other 2');
      t.deepEqual(await drain(world, consumer), ['other 2'], 'a new leader holds back the same group');
      await ack(world, held);
      t.deepEqual(await drain(world, consumer), ids);
    });

test('a message group waits for its waiting messages in every queue that it has used', async (t) => {
  await using world = await open();
  await send(world, stuck, 'first');
  const first = await take(world);
  await grow(world, 2);
  await send(world, stuck, 'second');
  await grow(world, 4);
  await send(world, stuck, 'third');
  await send(world, other, 'other');
  t.deepEqual(await drain(world), ['other']);
  await ack(world, first);
  const second = await take(world);
  t.deepEqual(
    second.map(({ record }) => bodyOf(record)),
    ['second'],
  );
  t.deepEqual(await drain(world), []);
  await ack(world, second);
  t.deepEqual(await drain(world), ['third']);
});

test('a parked retry holds back its message group, after a growth and after a move', async (t) => {
  await using groups = await FifoGroups.open();
  const home = groups.at('g0');
  await send(home, stuck, ...Array.from({ length: 200 }, (_, at) => `old ${at}`));
  const [failed] = await take(home, { batchSize: 1 });
  const retry = { group, topic: name, handle: failed?.handle ?? '', count: 1, invisibleMs: 60_000 };
  await home.value((reply) => home.leader.giveBacks.giveBack(retry, reply));
  await drain(home);
  t.is(home.store.state.topics.get(name)?.progress(group, 0)?.leases.active.size, 0, 'all are parked');
  await grow(home, 2);
  await send(home, stuck, 'grown');
  await send(home, other, 'other 1');
  t.deepEqual(await drain(home), ['other 1']);
  groups.queues = 2;
  await groups.share('g1');
  await groups.send('g1', 'moved', stuck);
  await groups.send('g1', 'other 2', other);
  t.deepEqual(await groups.receive('g1'), ['other 2']);
  home.nowMs += 60_000;
  t.deepEqual((await drain(home)).slice(-2), ['old 199', 'grown']);
  t.deepEqual(await groups.receive('g1'), ['moved']);
});

test('a waiting message keeps waiting when a reset rewinds the old queue', async (t) => {
  await using world = await open();
  await send(world, stuck, 'old');
  await take(world);
  await grow(world, 2);
  await send(world, stuck, 'new');
  t.deepEqual(await drain(world), []);
  const reset = { group, topic: name, positions: [{ queueId: 0, queueOffset: 0 }], dryRun: false };
  await world.value((reply) => world.leader.resets.reset(reset, reply));
  const again = await take(world);
  t.deepEqual(
    again.map(({ record }) => bodyOf(record)),
    ['old'],
  );
  await ack(world, again);
  t.deepEqual(await drain(world), ['new']);
});

test('before the upgrade is finalized, every message group waits', async (t) => {
  await using world = await open();
  world.format = dataFormats.groupBarriers - 1;
  await send(world, stuck, 'old');
  await take(world);
  await grow(world, 2);
  await send(world, other, 'other');
  t.deepEqual(await drain(world), []);
  t.regex(world.leader.barriers.notices().join(), /have not caught up/);
});

test('a held-back message group has a lag cause and a health notice', async (t) => {
  await using world = await open();
  await send(world, stuck, 'old');
  const held = await take(world);
  await grow(world, 2);
  await send(world, stuck, 'new');
  await drain(world);
  const status = await world.value<GroupStatus>((reply) =>
    world.leader.consumerGroups.describe(group, reply),
  );
  const cause = lagCauses(status).find(({ kind }) => kind === 'blocked');
  t.regex(cause?.what ?? '', /wait in 1 queue of orders, because their message groups have unacknowledged/);
  t.regex(world.leader.barriers.notices().join(), /topic orders wait for consumer group workers/);
  await ack(world, held);
  t.deepEqual(world.leader.barriers.notices(), []);
});

test('a moved queue holds back only the unfinished message groups, once the former owner reports them', async (t) => {
  await using groups = await FifoGroups.open();
  await groups.send('g0', 'a1');
  await groups.share('g1');
  await groups.send('g1', 'a2');
  await groups.send('g1', 'b1', 'b');
  t.deepEqual(await groups.receive('g1'), [], 'the message group of a message without a lease is unknown');
  const held = await take(groups.at('g0'));
  t.deepEqual(await groups.receive('g1'), ['b1']);
  groups.at('g1').elect();
  await groups.send('g1', 'b2', 'b');
  t.deepEqual(await drain(groups.at('g1')), [], 'a new leader holds back everything until it has a response');
  t.deepEqual(await groups.receive('g1'), ['b2']);
  await ack(groups.at('g0'), held);
  t.deepEqual(await groups.receive('g1'), ['a2']);
});

test('a former owner also reports the message groups that are unfinished in the queues before a growth', async (t) => {
  await using groups = await FifoGroups.open();
  const home = groups.at('g0');
  await groups.send('g0', 'old', stuck);
  const held = await take(home);
  await grow(home, 2);
  groups.queues = 2;
  await groups.share('g1');
  await groups.send('g1', 'new', stuck);
  await groups.send('g1', 'other', other);
  t.deepEqual(await groups.receive('g1'), ['other']);
  await ack(home, held);
  t.deepEqual(await groups.receive('g1'), ['new']);
});
