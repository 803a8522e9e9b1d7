import { ok } from 'node:assert';
import test, { type ExecutionContext } from 'ava';
import { lagCauses } from '../../src/client/admin/lag-causes.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import type { GroupStatus } from '../../src/model/groups.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import type { ReceiveRequest } from '../../src/store/api.ts';
import { decodeImage, encodeImage } from '../../src/store/checkpoint/state-image.ts';
import { exportProgress, importProgress } from '../../src/store/consumers/progress-transfer.ts';
import type { QueueProgress } from '../../src/store/consumers/progress.ts';
import { holdersOf } from '../../src/store/retention/holders.ts';
import { ReplicatedState } from '../../src/store/state.ts';
import { commit, pulling, resetting } from './classic/support.ts';
import { consume, lose, poll, type Span } from './lost-objects.ts';
import { heldOf, requestOf, sendOf } from './message-groups/support.ts';
import { keys, open, selecting } from './selectors/support.ts';
import { sendGroup, type MessageSpec, type World } from './support.ts';

async function filled(t: ExecutionContext, ids: string, topic: Partial<TopicConfig> = {}): Promise<World> {
  const world = await open({}, topic);
  t.teardown(() => world[Symbol.asyncDispose]());
  for (const id of ids) await send(world, specOf(id, topic));
  return world;
}

/** A message's tag and its property `size` tell whether its id is a capital letter. */
function specOf(id: string, { type }: Partial<TopicConfig> = {}): MessageSpec {
  const tag = id === id.toUpperCase() ? 'big' : 'small';
  return { id, tag, properties: { size: tag }, ...(type === 'FIFO' && { type: 2, messageGroup: id }) };
}

function send(world: World, spec: MessageSpec): Promise<unknown> {
  return world.value((reply) => world.leader.sends.send(sendGroup(spec), reply));
}

function statusOf(world: World): Promise<GroupStatus> {
  return world.value((reply) => world.leader.consumerGroups.describe(keys.group, reply));
}

function progressOf({ store }: Pick<World, 'store'>): QueueProgress {
  const progress = store.state.topics.get(keys.topic)?.progress(keys.group, 0);
  ok(progress);
  return progress;
}

test('S170 consumers continue behind lost objects, and receive each one when it returns', async (t) => {
  const world = await filled(t, 'abcdefg');
  const first: Span = [1, 3];
  const second: Span = [4, 6];
  const lost = lose(world, first, second);
  await send(world, specOf('h'));
  t.is(await consume(world), 'adgh');
  const status = await statusOf(world);
  t.like(status.queues[0], { lag: 4, leased: 0, committedOffset: 1 });
  const [cause] = lagCauses(status);
  t.regex(
    cause?.what ?? '',
    /cannot provide 4 messages of orders, starting at queue 0, offset 1\. Consumers continue/,
  );
  t.regex(cause?.next ?? '', /flotilla group reset workers --topic orders --queue 0 --to 8`/);
  t.regex(
    world.leader.consumerGroups.archiveProblems().join(),
    /4 messages of topic orders to consumer group workers/,
  );

  const { appliedIndex } = world.store;
  t.is(await consume(world), '');
  t.is(world.store.appliedIndex, appliedIndex, 'waiting writes nothing to the log');
  lost.delete(second);
  t.is(await consume(world), 'ef');
  world.elect();
  t.is(await consume(world), '');
  lost.delete(first);
  t.is(await consume(world), 'bc');
  t.like(await statusOf(world), { queues: [{ lag: 0, committedOffset: 8 }], archiveWaits: undefined });
  t.deepEqual(world.leader.consumerGroups.archiveProblems(), []);
});

test('a deferred range survives a replay and a transfer', async (t) => {
  const world = await filled(t, 'abcde');
  lose(world, [1, 3]);
  await consume(world);
  const ranges = [{ from: 1, to: 3 }];
  const copy = importProgress(exportProgress(progressOf(world), 5));
  t.deepEqual(copy.deferred?.ranges, ranges);
  t.deepEqual(
    [0, 1, 2, 3].map((offset) => copy.isFinished(offset)),
    [true, false, false, true],
  );
  t.deepEqual(copy.deferred?.shifted(10, 12)?.ranges, [{ from: 12, to: 13 }]);
  await using store = await world.reopened();
  t.deepEqual(progressOf({ store }).deferred?.ranges, ranges);
});

test('a checkpoint and the state image of a backup keep the part of a range that has not returned', async (t) => {
  const world = await filled(t, 'abcde');
  const first: Span = [1, 2];
  const lost = lose(world, first, [2, 4]);
  t.is(await consume(world), 'ae');
  await world.store.checkpoint(world.store.appliedIndex);
  lost.delete(first);
  t.is(await consume(world), 'b');
  const ranges = [{ from: 2, to: 4 }];
  const restored = new ReplicatedState(world.queues, 1024);
  decodeImage(Buffer.concat(encodeImage(world.store.state)), restored);
  t.deepEqual(restored.topics.get(keys.topic)?.progress(keys.group, 0)?.deferred?.ranges, ranges);
  await world.store.checkpoint(world.store.appliedIndex);
  await using store = await world.reopened();
  t.is(store.persistedIndex, store.appliedIndex, 'nothing was replayed');
  t.deepEqual(progressOf({ store }).deferred?.ranges, ranges);
});

test('a short outage reorders nothing, and a long one defers one range', async (t) => {
  const world = await filled(t, 'abc');
  const lost = lose(world, 'down', [1, 2]);
  await send(world, specOf('d'));
  t.is(await consume(world, {}, 25), '');
  t.like(await statusOf(world), { archiveWaits: [{ state: 'waits', messages: 3 }] });
  t.is(await consume(world), 'd');
  t.deepEqual(progressOf(world).deferred?.ranges, [{ from: 0, to: 3 }]);
  lost.delete('down');
  t.is(await consume(world), 'ac');
});

test('a large range returns in steps that respect the lease limit', async (t) => {
  const world = await open({ maxLeasesPerQueue: 4 });
  t.teardown(() => world[Symbol.asyncDispose]());
  for (const id of 'abcdefghij') await send(world, specOf(id));
  const lost = lose(world, [0, 10]);
  await consume(world);
  lost.clear();
  t.deepEqual([await consume(world), await consume(world), await consume(world)], ['abcd', 'efgh', 'ij']);
});

const tagged = (expression: string): Partial<ReceiveRequest> => ({ filter: { kind: 'tag', expression } });

test('a filter applies to the messages that return', async (t) => {
  const world = await filled(t, 'aBcD');
  const lost = lose(world, [0, 3]);
  t.is(await consume(world, tagged('big')), 'D');
  lost.clear();
  t.is(await consume(world, tagged('big')), 'B');
  t.is(progressOf(world).committed, 4);
});

test('several filters share the messages that return, and skip those that none matches', async (t) => {
  const world = await filled(t, '');
  await consume(world, tagged('big'), 1);
  await consume(world, { ...tagged('other'), clientId: 'c2' }, 1);
  for (const spec of [specOf('a'), specOf('B'), { id: 'c', tag: 'other' }, specOf('D')])
    await send(world, spec);
  const lost = lose(world, [0, 3]);
  t.is(await consume(world, tagged('big')), 'D');
  lost.clear();
  t.is(await consume(world, tagged('big')), 'B');
  t.is(await consume(world, { ...tagged('other'), clientId: 'c2' }), 'c');
  t.is(progressOf(world).committed, 4);
});

test('a selector continues behind a lost object, and leaves the other messages that return', async (t) => {
  const world = await filled(t, 'aBcD');
  const lost = lose(world, [0, 3]);
  t.is(await consume(world, selecting("size = 'big'")), 'D');
  lost.clear();
  t.is(await consume(world, selecting("size = 'big'")), 'B');
  t.is(await consume(world), 'ac');
});

test('S170 a JMS message group does not overtake a deferred range', async (t) => {
  const world = await filled(t, '');
  for (const text of ['a1', 'a2', '1', 'a3', '2'])
    await world.value((reply) => world.leader.sends.send(sendOf(world, text), reply));
  const lost = lose(world, [0, 2]);
  const texts = async (): Promise<string[]> =>
    heldOf(await poll(world, () => requestOf('jms', { isDrain: false }), 5)).map(({ text }) => text);
  t.deepEqual(await texts(), ['1', '2']);
  lost.clear();
  t.deepEqual(await texts(), ['a1', 'a2', 'a3']);
});

for (const [name, topic, format] of [
  ['a FIFO topic', { type: 'FIFO' }, dataFormats.newest],
  ['an older data format', {}, dataFormats.deferredRanges - 1],
] as const)
  test(`the queue waits in ${name}, with a cause`, async (t) => {
    const world = await filled(t, 'abc', topic);
    world.format = format;
    const lost = lose(world, [1, 2]);
    t.is(await consume(world), 'a');
    t.regex(lagCauses(await statusOf(world))[0]?.what ?? '', /offset 1\. The rest of that queue waits/);
    t.regex(world.leader.consumerGroups.archiveProblems().join(), /later messages in the same queue wait/);
    lost.clear();
    t.is(await consume(world), 'bc');
  });

test('a classic consumer cannot commit past a deferred range, and waits there with a cause', async (t) => {
  const world = await filled(t, 'abc');
  lose(world, [1, 2]);
  await consume(world);
  world.elect();
  t.regex(await commit(world, 3), /have not finished the message at offset 1/);
  t.like(await world.request(pulling(world, { offset: 1 })), { code: 'DATA_CORRUPT' });
  t.like(await statusOf(world), { archiveWaits: [{ state: 'blocks', offset: 1, resetOffset: 2 }] });
});

test('a deferred range holds retention until a reset gives it up', async (t) => {
  const world = await filled(t, 'abcd');
  const lost = lose(world, [1, 3]);
  await consume(world);
  const topic = world.store.state.topics.get(keys.topic);
  ok(topic);
  t.like(holdersOf(world.store, topic, 0), [{ offset: 1 }]);
  await world.value(resetting(world, 4));
  t.like(world.store.discards.totals, [{ reader: keys.group, count: 2 }]);
  lost.clear();
  t.is(await consume(world), '');
  t.is(progressOf(world).committed, 4);
});

test('a trim counts the deferred messages that it deletes', async (t) => {
  const world = await filled(t, 'abcd');
  const lost = lose(world, [0, 3]);
  await consume(world);
  const topic = world.store.state.topics.get(keys.topic);
  ok(topic);
  await world.value((reply) =>
    world.leader.trims.force(topic, [{ queueId: 0, offset: 2 }], 'backlog-limit', reply),
  );
  t.like(world.store.discards.totals, [{ reader: keys.group, count: 2 }]);
  t.is(progressOf(world).committed, 2);
  lost.clear();
  t.is(await consume(world), 'c');
});
