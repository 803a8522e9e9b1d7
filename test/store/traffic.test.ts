import test from 'ava';
import type { Tallies } from '../../src/metrics/tallies.ts';
import { scrapedLag } from './scraped-lag.ts';
import type { AckResult, Delivery } from '../../src/store/api.ts';
import { later, plain, receiveRequest, sendGroup, World } from './support.ts';

const oneQueue = { ...plain, queues: 1 };

async function open(): Promise<World> {
  const world = await World.open();
  await world.value((reply) => world.leader.topics.create(oneQueue, reply));
  return world;
}

const send = (world: World, ...ids: string[]) =>
  world.value((reply) => world.leader.sends.send(sendGroup(...ids.map((id) => ({ id }))), reply));
const receive = (world: World, batchSize = 32) =>
  world.value<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(receiveRequest({ batchSize }), reply),
  );

/** Returns the scraped values of one counter, by label values. */
function scraped<Field extends string>(tallies: Tallies<Field>, field: Field): Record<string, number> {
  tallies.settle(100);
  return Object.fromEntries(
    Array.from(tallies.samples(field), ([labels, count]) => [Object.values(labels).join(' '), count]),
  );
}

test('messages are counted once, when they are stored', async (t) => {
  await using world = await open();
  const { topics } = world.store.traffic;
  await send(world, 'a', 'b');
  const bytes = sendGroup({ id: 'a' }).records.length;
  await send(world, 'b', 'c');
  t.deepEqual(scraped(topics, 'messages'), { orders: 3 });
  t.deepEqual(scraped(topics, 'bytes'), { orders: 3 * bytes });
  world.elect();
  await send(world, 'd');
  t.deepEqual(scraped(topics, 'messages'), { orders: 4 });
  await world.value((reply) => world.leader.topics.delete('orders', reply));
  t.deepEqual(scraped(topics, 'messages'), {});
});

test('a delayed message counts when it is sent, not again when it enters its queue', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create(later, reply));
  const delayed = { id: 'a', topic: later.name, type: 3, deliveryMs: world.nowMs + 5000 };
  await world.value((reply) => world.leader.sends.send(sendGroup(delayed), reply));
  world.nowMs += 6000;
  world.leader.tick();
  await world.settle();
  t.is(
    world.store.state.topics.get(later.name)?.ends.reduce((sum, end) => sum + end),
    1,
  );
  t.deepEqual(scraped(world.store.traffic.topics, 'messages'), { later: 1 });
});

test('deliveries are counted per consumer group, with redeliveries and dead letters', async (t) => {
  await using world = await open();
  const { topics, consumers } = world.store.traffic;
  await send(world, 'a', 'b', 'c');
  await receive(world, 2);
  world.nowMs += 20_000;
  const again = await receive(world);
  t.deepEqual(scraped(consumers, 'messages'), { 'orders workers': 2 + again.length });
  t.deepEqual(scraped(consumers, 'redelivered'), { 'orders workers': 2 });
  const request = { group: 'workers', topic: 'orders', handle: again[0]?.handle ?? '', attempts: 0 };
  await world.value((reply) => world.leader.deadLetters.giveUp(request, reply));
  t.deepEqual(scraped(consumers, 'deadLettered'), { 'orders workers': 1 });
  // No producer sent the dead letter.
  t.deepEqual(scraped(topics, 'messages'), { orders: 3 });
});

test('the oldest message across all queues determines how far a group is behind', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create({ ...plain, queues: 3 }, reply));
  await receive(world);
  for (const id of ['a', 'b', 'c', 'd']) {
    await send(world, id);
    world.nowMs += 1000;
  }
  t.like((await scrapedLag(world))[0], { messages: 4, seconds: 4 });
});

test('a backlog reports the age of its oldest message, even if that is only on disk', async (t) => {
  await using world = await open();
  await send(world, 'a');
  world.nowMs += 5000;
  await send(world, 'b', 'c');
  const [first] = await receive(world, 1);
  const place = { topic: 'orders', group: 'workers' };
  t.deepEqual(await scrapedLag(world), [{ ...place, messages: 3, inFlight: 1, seconds: 5 }]);
  await world.value<AckResult>((reply) =>
    world.leader.acks.ack(
      { group: 'workers', topic: 'orders', entries: [{ handle: first?.handle ?? '', messageId: '' }] },
      reply,
    ),
  );
  world.nowMs += 2000;
  world.log.cold = true;
  t.deepEqual(await scrapedLag(world), [{ ...place, messages: 2, inFlight: 0, seconds: 2 }]);
  world.elect();
  world.log.damaged = true;
  t.deepEqual(await scrapedLag(world), [{ ...place, messages: 2, inFlight: 0 }]);
});

test('any replica drops the counters of what is deleted, without a scrape', async (t) => {
  await using world = await open();
  const { traffic, state } = world.store;
  const groups = ['deleted', 'expired', 'kept'];
  for (const group of groups) state.topics.progressFor({ topic: 'orders', group, queueId: 0 }, 0);
  // A broadcasting classic group has no progress.
  for (const group of [...groups, 'broadcast']) traffic.deadLettered('orders', group);
  traffic.topics.of('orders').messages += 1;
  for (const group of ['deleted', 'broadcast'])
    await world.value((reply) => world.leader.consumerGroups.change({ kind: 'delete', group }, reply));
  const topic = state.topics.get('orders');
  if (topic !== undefined) state.topics.deleteOffsets(topic, 'expired');
  t.deepEqual(scraped(traffic.consumers, 'deadLettered'), { 'orders kept': 1 });
  state.topics.delete('orders');
  t.deepEqual([...traffic.topics, ...traffic.consumers], []);
});
