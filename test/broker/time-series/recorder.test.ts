import test from 'ava';
import type { Rights } from '../../../src/gateway/access/rights.ts';
import { readHistory } from '../../../src/gateway/admin/history.ts';
import { seriesOf, type History, type HistoryMeasure } from '../../../src/model/history.ts';
import { plain, receiveRequest, sendGroup, World } from '../../store/support.ts';
import { SteppedRecorder } from '../../../bench/support/stepped-recorder.ts';
import { backlogsPerTopic, TrafficSample } from '../../../src/broker/time-series/traffic-sample.ts';

let nextId = 0;

async function send(world: World, topic: string, length: number): Promise<void> {
  const messages = Array.from({ length }, () => ({ topic, id: `m${nextId++}` }));
  await world.value((reply) => world.leader.sends.send(sendGroup(...messages), reply));
}

/** Creates a topic, and subscribes a consumer group to it. */
async function subscribe(world: World, topic: string, group: string): Promise<void> {
  await world.value((reply) => world.leader.topics.create({ ...plain, name: topic, queues: 1 }, reply));
  await world.value((reply) => world.leader.receives.receive(receiveRequest({ topic, group }), reply));
}

function latest(history: History, measure: HistoryMeasure, name = ''): number | undefined {
  return seriesOf(history, measure, name)?.values.at(-1);
}

test('a sample has the rates, the lag and its age for the cluster, each topic and each consumer group', async (t) => {
  await using world = await World.open();
  using broker = new SteppedRecorder(world.store);
  await subscribe(world, 'orders', 'billing');
  await subscribe(world, 'mails', 'mailer');
  await broker.sample();
  await send(world, 'orders', 30);
  await send(world, 'mails', 20);
  const ref = { topic: 'orders', group: 'billing', queueId: 0 };
  await world.value((reply) => world.leader.receives.receive(receiveRequest(ref), reply));
  const progress = world.store.state.topics.get('orders')?.progress('billing', 0);
  const entries = [...(progress?.leases ?? [])]
    .slice(0, 5)
    .flatMap(([offset, { generation }]) => [offset, generation]);
  progress?.applyAck({ kind: 'ack', ...ref, entries });
  broker.sendTimes.add('done', 40);
  broker.sendTimes.add('refused', 1);
  await broker.sample();
  const figures = (history: History): unknown =>
    (['sent', 'consumed', 'lag', 'lagSeconds'] as const).map((measure) => latest(history, measure));
  t.deepEqual(figures(broker.history()), [5, 0.5, 45, 20]);
  t.deepEqual(figures(broker.history({ topic: 'mails' })), [2, 0, 20, 20]);
  t.deepEqual(figures(broker.history({ group: 'billing' })), [3, 0.5, 25, 20]);
  t.is(latest(broker.history({ group: 'billing' }), 'lag', 'orders'), 25);
  t.is(latest(broker.history(), 'sendP99Ms', 'broker-0'), 49.75);
  t.is(latest(broker.history(), 'failedSends', 'broker-0'), 0.1);
  await broker.sample();
  t.deepEqual(figures(broker.history()), [0, 0, 45, 30]);
  t.is(latest(broker.history(), 'sendP99Ms', 'broker-0'), undefined, 'no sends have no latency');
});

test('a replica that was behind or paused records a gap instead of a burst', async (t) => {
  await using world = await World.open();
  using broker = new SteppedRecorder(world.store);
  await subscribe(world, 'orders', 'billing');
  await broker.sample();
  await broker.sample();
  broker.source = 'none';
  await broker.sample();
  broker.source = 'follower';
  await send(world, 'orders', 100);
  await broker.sample();
  await send(world, 'orders', 10);
  await broker.sample();
  await broker.sample(30_000);
  const { coverage, series } = broker.history({ sinceMs: 70_000 });
  t.deepEqual(series[0]?.values, [0, undefined, undefined, 1, undefined, undefined, undefined]);
  t.deepEqual(coverage, ['all', 'none', 'none', 'all', 'none', 'none', 'none']);
  await broker.sample(3_600_000);
  t.false(broker.history().coverage.includes('all'), 'samples of the previous hour do not reappear');
});

test('a user sees only the topics and consumer groups that the rules allow', async (t) => {
  await using world = await World.open();
  using broker = new SteppedRecorder(world.store);
  await subscribe(world, 'orders', 'billing');
  await subscribe(world, 'orders', 'secret-readers');
  await subscribe(world, 'secret', 'secret-readers');
  await broker.sample();
  await send(world, 'orders', 10);
  await send(world, 'secret', 50);
  await broker.sample();
  const rights: Rights = {
    user: 'ann',
    administrator: false,
    may: (_action, _kind, name) => !name.startsWith('secret'),
  };
  const cluster = broker.history({}, rights);
  t.deepEqual([latest(cluster, 'sent'), latest(cluster, 'lag')], [1, 10]);
  t.notRegex(JSON.stringify([cluster, broker.history({ topic: 'orders' }, rights)]), /secret|sendP99Ms/);
  for (const query of [{ topic: 'secret' }, { group: 'secret-readers' }])
    t.like(await readHistory(broker.recorder, rights, query), { code: 'FORBIDDEN' });
  for (const query of [{ topic: 'orders', group: 'billing' }, { sinceMs: 1e12 }, { sinceMs: NaN }])
    t.like(await readHistory(broker.recorder, rights, query), { code: 'INVALID_ARGUMENT' });
});

test('abandoned consumer groups count toward the sums, but a sample lists only some of them', async (t) => {
  await using world = await World.open();
  await world.value((reply) => world.leader.topics.create({ ...plain, queues: 1 }, reply));
  await send(world, 'orders', 2);
  const { state, queues } = world.store;
  for (let at = 0; at < 3000; at++)
    state.topics.progressFor({ topic: 'orders', group: `g${at}`, queueId: 0 }, at === 2999 ? 0 : 1);
  const sample = new TrafficSample(queues, 10, (_topic, group) => group === 'g2500');
  for (const topic of state.topics.all()) sample.take(topic);
  t.is(sample.total.lag, 3001);
  t.deepEqual([...sample.groups.keys()].slice(backlogsPerTopic), ['g2500', 'g2999']);
});
