import test, { type ExecutionContext } from 'ava';
import { commit } from '../../../src/gateway/operations/commit.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { spreadTopic } from '../../../src/gateway/operations/placements.ts';
import { describeRemains } from '../../../src/gateway/operations/remains.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { describeTopic, updateTopic } from '../../../src/gateway/operations/topics.ts';
import { decodeTopic, encodeTopic } from '../../../src/gateway/view/topic-messages.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { messageType } from '../../../src/model/message/fields.ts';
import { messageView } from '../../../src/model/message/message-record.ts';
import { followQueues } from '../../../src/model/queue-aliases.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { Delivery } from '../../../src/store/api.ts';
import { decodeImage, encodeImage } from '../../../src/store/checkpoint/state-image.ts';
import { ReplicatedState } from '../../../src/store/state.ts';
import { bodyOf, receiveRequest, sendGroup, type World } from '../../store/support.ts';
import { commitOf, orders, Scene } from './relocation-scene.ts';
import { acknowledge, consume, moveTo } from './part-moves.ts';
import { openJoinedGroups, setMode } from './topic-groups.ts';
import { retainedRanges } from '../../../src/broker/storage/queue-files/segment-copier.ts';
import { Reader, Writer } from '../../../src/bytes/bytes.ts';
import { leftLines } from '../../../src/cli/cluster/remains.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { Pacer } from '../../../src/runtime/pacer.ts';

const topic = orders.name;
const retained = { ...orders, retentionMs: Infinity };

/** The leaving g0 stores a, b and c, of which the absent `workers` have not acknowledged b. g1 stores d. */
async function open(t: ExecutionContext, ...more: string[]): Promise<Scene> {
  const scene = new Scene(await openJoinedGroups(t, retained, 'g0', 'g1', ...more));
  await scene.call(send, sendGroup({ id: 'a' }, { id: 'b' }, { id: 'c' }));
  await acknowledge(scene, 'workers', (await scene.call(receive, receiveRequest())).toSpliced(1, 1));
  await scene.pass(600_000);
  await moveTo(scene, 'g1');
  await scene.call(send, sendGroup({ id: 'd' }));
  await setMode(scene.groups, 'g0', 'leaving');
  return scene;
}

async function expectMoved(t: ExecutionContext, scene: Scene, ...more: string[]): Promise<void> {
  t.true(scene.source.leader.remains.isOver, scene.source.leader.relocationSource.problem);
  t.deepEqual((await consume(scene, 'workers', 1)).sort(), ['b', 'd', ...more]);
  t.deepEqual((await consume(scene, 'new', 1)).sort(), ['a', 'b', 'c', 'd', ...more]);
}

test('a single-group topic with its own retention moves whole, and can still be spread', async (t) => {
  const scene = new Scene(await openJoinedGroups(t, retained, 'g0', 'g1'));
  await scene.call(send, sendGroup({ id: 'a' }));
  await consume(scene, 'workers');
  await setMode(scene.groups, 'g0', 'leaving');
  await scene.round();
  t.deepEqual([scene.hosts(), await scene.bodies(), await consume(scene, 'workers')], [['g1'], ['a'], []]);
  t.false(scene.target.store.state.relocations.isBound(topic));
});

test('the target inherits a retained part with its store times and consumer progress', async (t) => {
  const scene = await open(t);
  const { held, backlogs, stored } = await scene.call(describeRemains, { brokerGroup: 'g0' });
  t.regex(held[0]?.reason ?? '', /3 messages left to copy/);
  t.deepEqual([backlogs, stored], [[], 0]);
  const before = await scene.source.store.readQueue(topic, 0, 0, 10);
  await scene.round();
  const after = await scene.target.store.readQueue(topic, 1025, 0, 10);
  const [old, times] = [before, after].map((all) => all.map((one) => messageView.storeTimestampMs(one, 0)));
  t.deepEqual(times, old);
  t.like(decodeTopic(encodeTopic(scene.target.store.topics.get(topic) ?? orders), []), {
    queues: 1,
    readQueues: 2,
  });
  for (const id of ['e', 'f']) t.like(await scene.call(send, sendGroup({ id })), { queueIds: [1024] });
  await expectMoved(t, scene, 'e', 'f');
});

test('a part moves exactly once if either leader fails at any request', async (t) => {
  for (const failing of ['source', 'target'] as const)
    for (const isDelivered of [false, true])
      for (let failAt = 0, requests = 1; failAt < requests; failAt++) {
        const scene = await open(t);
        requests = 0;
        await scene.round(async (deliver) => {
          if (requests++ !== failAt) return false;
          requests += 1;
          if (isDelivered) await deliver();
          scene[failing].elect();
          return failing === 'source';
        });
        for (let round = 0; round < 2; round++) await scene.round();
        await expectMoved(t, scene);
      }
});

test('queues that are added at any request replace the hidden copy, which is then repeated', async (t) => {
  for (let growAt = 0; growAt < 6; growAt++) {
    const scene = await open(t);
    const { target } = scene;
    let requests = 0;
    await scene.round(() => {
      if (requests++ === growAt)
        target.leader.topicUpdates.update({ name: topic, queues: 2 }, () => undefined);
      return false;
    });
    await scene.pass(10_000);
    for (let round = 0; round < 2; round++) await scene.round();
    await scene.call(updateTopic, { name: topic, queues: 3 });
    for (const id of ['e', 'f', 'g']) await scene.call(send, sendGroup({ id }));
    await expectMoved(t, scene, 'e', 'f', 'g');
  }
});

test('a cancelled copy stays hidden, and readers follow a part through shifted offsets and two moves', async (t) => {
  const scene = await open(t, 'g2');
  await scene.freeze();
  const { store, queues } = scene.target;
  const restored = new ReplicatedState(queues, 1024);
  decodeImage(Buffer.concat(encodeImage(store.state)), restored);
  t.deepEqual(restored.topics.get(topic)?.inheritance, store.state.topics.get(topic)?.inheritance);
  t.deepEqual(restored.topics.get(topic)?.queueIds, [1024]);
  const kept = await retainedRanges(restored, new Pacer(systemClock, new AbortController().signal));
  t.like(kept.get(topic)?.get(1025), { from: 0, to: 3 }, 'queue files must keep the hidden copy');
  await setMode(scene.groups, 'g0', 'open');
  await scene.round();
  await scene.pass(60_000);
  await scene.round(undefined, 'g1');
  await setMode(scene.groups, 'g0', 'leaving');
  await scene.round();
  await moveTo(scene, 'g2');
  await setMode(scene.groups, 'g1', 'leaving');
  await scene.round(undefined, 'g1');
  const writer = new Writer();
  describeTopic.result.write(writer, await scene.call(describeTopic, topic));
  const last = describeTopic.result.read(new Reader(writer.finish()), 'g2').queues.at(-1);
  t.like(last, { queueId: 2050, minOffset: 3, maxOffset: 6 });
  t.is(last && followQueues([last], new Map([[0, 2]])).get(2050), 5);
  await expectMoved(t, scene);
});

test('a part waits for connected consumers, and for data format 8 in every broker group', async (t) => {
  const scene = await open(t, 'g2');
  const leased = [...(await scene.receive()), ...(await scene.receive())];
  await scene.round();
  t.is((await scene.bodies(topic, scene.source)).length, 3);
  await acknowledge(scene, 'workers', leased);
  scene.groups.world('g2').format = dataFormats.retention;
  scene.groups.show();
  await scene.round();
  t.regex(scene.source.leader.relocationSource.problem, /"g2" does not use data format 8/);
});

test('a new consumer group receives the inherited messages of a FIFO topic in order', async (t) => {
  const config: TopicConfig = { ...retained, type: 'FIFO' };
  const scene = new Scene(await openJoinedGroups(t, config, 'g0', 'g1', 'g2'));
  for (const name of scene.groups.worlds.keys()) {
    const reconciler = scene.groups.reconciler(name);
    t.teardown(() => reconciler[Symbol.dispose]());
  }
  const keys = ['w', 'x', 'y', 'z'];
  const changes = [
    () => scene.call(updateTopic, { name: topic, queues: 2 }),
    ...['g1', 'g2', 'g0', 'g2'].map((owner) => () => moveTo(scene, owner)),
    () => setMode(scene.groups, 'g0', 'leaving'),
  ];
  for (const [step, change] of changes.entries()) {
    for (const key of keys)
      await scene.call(send, sendGroup({ id: key + step, type: messageType.FIFO, messageGroup: key }));
    await change();
  }
  await scene.round();
  t.true(scene.source.leader.remains.isOver);
  const bodies = await consume(scene, 'new', keys.length * changes.length);
  for (const key of keys)
    t.deepEqual(
      bodies.filter((body) => body.startsWith(key)),
      changes.map((_change, step) => key + step),
    );
});

test('a backlog that a commit cannot acknowledge follows its topic, and is processed once', async (t) => {
  const scene = new Scene(await openJoinedGroups(t, orders, 'g0', 'g1'));
  await scene.target.value((reply) =>
    scene.target.leader.topics.create({ ...orders, name: 'results' }, reply),
  );
  await scene.call(send, sendGroup({ id: 'a' }));
  await moveTo(scene, 'g1');
  const early = commitOf('early', await scene.call(receive, receiveRequest({ attemptId: 'early' })));
  t.like(await scene.groups.request(scene.gateway, commit, early), { code: 'CHANGE_PENDING' });
  await scene.groups.settle();
  await scene.round();
  t.like(await scene.groups.request(scene.gateway, commit, early), { code: 'RECEIPT_INVALID' });
  const leased = await scene.receive();
  t.is(leased.length, 1);
  await scene.call(commit, commitOf('done', leased));
  t.deepEqual([await scene.bodies('results'), await scene.receive()], [['done'], []]);
});

test('a dry run lists every topic whose retained messages cannot move', async (t) => {
  const scene = new Scene(await openJoinedGroups(t, retained, 'g0', 'g1'));
  const { source } = scene;
  source.format = dataFormats.retention;
  for (let at = 0; at < 12; at++) {
    await source.value((reply) => source.leader.topics.create({ ...retained, name: `t${at}` }, reply));
    await scene.call(send, sendGroup({ id: 'a', topic: `t${at}` }));
  }
  const lines = leftLines({ remains: await scene.call(describeRemains, { brokerGroup: 'g0' }), atMs: 0 });
  t.is(lines.filter((line) => /retention still keeps 1 message.*finalize-upgrade/.test(line)).length, 12);
});

test('a new filter does not recover the acknowledged messages of an inherited queue', async (t) => {
  const scene = await open(t);
  const request = receiveRequest({ clientId: 'mail', filter: { kind: 'tag', expression: 'e' } });
  await scene.target.value((reply) => scene.target.leader.receives.receive(request, reply));
  await scene.round();
  await expectMoved(t, scene);
});

test('the filters of a stopped consumer group move with its waiting messages', async (t) => {
  const scene = new Scene(await openJoinedGroups(t, retained, 'g0', 'g1'));
  await take(scene.source, 's');
  await scene.call(send, sendGroup({ id: 'sms', tag: 's' }, { id: 'email', tag: 'e' }));
  await take(scene.source, 'e');
  await scene.pass(600_000);
  await moveTo(scene, 'g1');
  await setMode(scene.groups, 'g0', 'leaving');
  await scene.round();
  t.deepEqual([await take(scene.target, 'e'), await take(scene.target, 's')], [['email'], ['sms']]);
});

test('a moved part adds its filters to those that the consumer group has at the target', async (t) => {
  const scene = new Scene(await openJoinedGroups(t, orders, 'g0', 'g1'));
  await take(scene.source, 's');
  await scene.call(send, sendGroup({ id: 'sms', tag: 's' }, { id: 'email', tag: 'e' }));
  await scene.pass(600_000);
  await moveTo(scene, 'g1');
  await take(scene.target, 'e');
  await setMode(scene.groups, 'g0', 'leaving');
  await scene.round();
  t.deepEqual([await take(scene.target, 'e'), await take(scene.target, 's')], [['email'], ['sms']]);
});

async function take(world: World, expression: string): Promise<string[]> {
  const request = receiveRequest({ clientId: expression, filter: { kind: 'tag', expression } });
  const got = await world.value<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(request, reply),
  );
  return got.map(({ record }) => bodyOf(record));
}

for (const tags of [['s', 'e'], ['s']])
  test(`a broker group that is new to a topic keeps the new messages of a stopped consumer (filters ${tags.join()})`, async (t) => {
    const scene = new Scene(await openJoinedGroups(t, orders, 'g0', 'g1'));
    for (const tag of tags) await take(scene.source, tag);
    await scene.pass(120_000);
    const reconciler = scene.groups.reconciler('g0');
    t.teardown(() => reconciler[Symbol.dispose]());
    await scene.call(spreadTopic, { topic, candidates: ['g1'], count: 1, goal: [], dryRun: false });
    await scene.groups.until(
      () => scene.target.store.state.topics.get(topic)?.filtersOf('workers') !== undefined,
    );
    scene.groups.show();
    await scene.call(send, sendGroup({ id: 'sms', tag: 's' }, { id: 'email', tag: 'e' }));
    t.deepEqual([await take(scene.target, 'e'), await take(scene.target, 's')], [['email'], ['sms']]);
  });
