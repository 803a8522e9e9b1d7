import test from 'ava';
import type { Outcome } from '../../src/errors/outcome.ts';
import { Reader } from '../../src/bytes/bytes.ts';
import { encodeCommand } from '../../src/store/commands/commands.ts';
import { readTopic } from '../../src/store/codecs/topics.ts';
import type { AckEntry, Delivery, SendResult } from '../../src/store/api.ts';
import { decodeImage, encodeImage } from '../../src/store/checkpoint/state-image.ts';
import { ReplicatedState } from '../../src/store/state.ts';
import { FakeQueues } from './fake-queues.ts';
import { bodyOf, plain, receiveRequest, sendGroup, World } from './support.ts';
import type { TopicConfig } from '../../src/model/topics.ts';

const ordered: TopicConfig = { ...plain, type: 'FIFO', queues: 1 };

async function worldWith(config: TopicConfig): Promise<World> {
  const world = await World.open();
  await world.value((reply) => world.leader.topics.create(config, reply));
  return world;
}

function send(world: World, messageGroup: string, id: string): Promise<unknown> {
  return world.value((reply) => world.leader.sends.send(sendGroup({ id, messageGroup, type: 2 }), reply));
}

function receive(world: World, group = 'workers'): Promise<readonly Delivery[]> {
  return world.value((reply) => world.leader.receives.receive(receiveRequest({ group }), reply));
}

async function ack(world: World, deliveries: readonly Delivery[], group = 'workers'): Promise<void> {
  const entries = deliveries.map(({ handle, record }): AckEntry => ({ handle, messageId: bodyOf(record) }));
  await world.value((reply) => world.leader.acks.ack({ group, topic: plain.name, entries }, reply));
}

const bodies = (deliveries: readonly Delivery[]): string[] => deliveries.map(({ record }) => bodyOf(record));

test('an update changes only the given fields, and 0 removes a quota', async (t) => {
  await using world = await worldWith({ ...plain, unconsumed: 'drop', maxSendBytes: 7 });
  const { name } = plain;
  const changed = await world.value<TopicConfig>((reply) =>
    world.leader.topicUpdates.update({ name, queues: 5, maxSendRate: 100, permission: 'READ' }, reply),
  );
  const wanted = { ...plain, queues: 5, permission: 'READ', unconsumed: 'drop', maxSendBytes: 7 } as const;
  t.deepEqual(changed, { ...wanted, maxSendRate: 100 });
  t.deepEqual(world.store.topics.get(name), changed);
  await world.value((reply) => world.leader.topicUpdates.update({ name, maxSendRate: 0 }, reply));
  t.deepEqual(world.store.topics.get(name), wanted);
  await world.store.checkpoint(world.log.last);
  await using restarted = await world.reopened();
  t.deepEqual(restarted.topics.get(name), wanted);
});

test('the index of a topic can be toggled, and older brokers ignore the setting', async (t) => {
  const unlisted: TopicConfig = { ...ordered, index: 'off' };
  await using world = await worldWith(unlisted);
  const { name } = plain;
  const set = (change: object) =>
    world.value<TopicConfig>((reply) => world.leader.topicUpdates.update({ name, ...change }, reply));
  t.deepEqual([...world.store.state.topics.indexSettings], [[name, 'off']]);
  t.deepEqual(await set({ index: 'on' }), ordered);
  t.is(world.store.state.topics.indexSettings.size, 0);
  t.deepEqual(await set({ index: 'off', queues: 2 }), { ...unlisted, queues: 2 }, 'with a growth before it');
  await world.store.checkpoint(world.log.last);
  await using restarted = await world.reopened();
  t.deepEqual(restarted.topics.get(name), { ...unlisted, queues: 2 });
  t.deepEqual([...restarted.state.topics.indexSettings], [[name, 'off']]);
  const written = (config: TopicConfig): Buffer => encodeCommand({ kind: 'createTopic', config });
  t.is(written(unlisted).length, written(ordered).length + 1);
  t.deepEqual(readTopic(new Reader(written(unlisted), 7)), ordered, 'as the first release reads it');
});

test('an existing topic with different quotas counts as a different topic', async (t) => {
  const limited = { ...plain, maxSendRate: 5 };
  await using world = await worldWith(limited);
  const create = async (config: TopicConfig): Promise<string> =>
    (await world.request((reply) => world.leader.topics.create(config, reply))).kind;
  t.is(await create({ ...limited, unconsumed: 'keep', maxSendBytes: 0 }), 'done');
  for (const other of [plain, { ...limited, maxSendRate: 6 }, { ...limited, maxSendBytes: 1 }])
    t.is(await create(other), 'refused');
});

test('fewer queues, another type, non-numeric quotas and unknown topics are refused', async (t) => {
  await using world = await worldWith(plain);
  const { name } = plain;
  const refusal = async (update: object): Promise<string> => {
    const outcome = await world.request((reply) =>
      world.leader.topicUpdates.update({ name, ...update }, reply),
    );
    return outcome.kind === 'refused' ? `${outcome.code} ${outcome.message}` : outcome.kind;
  };
  t.is(
    await refusal({ queues: 1 }),
    'INVALID_ARGUMENT topic orders has 2 queues, and the number of queues cannot be reduced',
  );
  t.regex(
    await refusal({ type: 'FIFO' }),
    /INVALID_ARGUMENT topic orders has type NORMAL, .*cannot be changed/,
  );
  t.is(await refusal({ type: 'NORMAL' }), 'done');
  t.regex(await refusal({ queues: 1025 }), /LIMIT_EXCEEDED/);
  t.regex(await refusal({ maxSendRate: -1 }), /INVALID_ARGUMENT/);
  t.regex(await refusal({ maxSendBytes: 0.5 }), /INVALID_ARGUMENT/);
  t.regex(await refusal({ name: 'nothing' }), /TOPIC_NOT_FOUND/);
  t.deepEqual(world.store.topics.get(name), plain);
});

test('the next change builds on one that is not applied yet', async (t) => {
  await using world = await worldWith(plain);
  const { name } = plain;
  const first = world.issue((reply) => world.leader.topicUpdates.update({ name, queues: 8 }, reply));
  const second = world.issue((reply) => world.leader.topicUpdates.update({ name, queues: 4 }, reply));
  await world.settle();
  t.deepEqual(first.outcomes, [{ kind: 'done', value: { ...plain, queues: 8 } }]);
  t.like(second.outcomes[0], { kind: 'refused', code: 'INVALID_ARGUMENT' });
});

test('a topic deleted right after a change has no settings left', async (t) => {
  await using world = await worldWith(plain);
  const { name } = plain;
  const update = world.issue((reply) => world.leader.topicUpdates.update({ name, queues: 3 }, reply));
  world.issue((reply) => world.leader.topics.delete(name, reply));
  const late = world.issue((reply) => world.leader.topicUpdates.update({ name, queues: 4 }, reply));
  await world.settle();
  t.like(update.outcomes[0], { kind: 'done' });
  t.like(late.outcomes[0], { kind: 'refused', code: 'TOPIC_NOT_FOUND' });
});

test('added queues wait for what was sent before them, per consumer group', async (t) => {
  await using world = await worldWith(ordered);
  await send(world, 'a', 'a0');
  await world.value((reply) => world.leader.topicUpdates.update({ name: plain.name, queues: 64 }, reply));
  await send(world, 'a', 'a1');
  await send(world, 'b', 'b0');
  const first = await receive(world);
  t.deepEqual(bodies(first), ['a0']);
  t.deepEqual(bodies(await receive(world)), ['b0'], 'a0 is not acknowledged');
  t.deepEqual(bodies(await receive(world, 'others')), ['a0']);
  const parked = world.issue<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(receiveRequest({ pollMs: 5000 }), reply),
  );
  await ack(world, first);
  await world.settle();
  const [woken] = parked.outcomes;
  t.deepEqual(woken?.kind === 'done' && bodies(woken.value), ['a1']);
  t.deepEqual(bodies(await receive(world, 'others')), ['b0'], 'the other group still has a0');
});

test('messages deleted by retention block nothing', async (t) => {
  await using world = await worldWith(ordered);
  await send(world, 'a', 'a0');
  await world.value((reply) => world.leader.topicUpdates.update({ name: plain.name, queues: 64 }, reply));
  await send(world, 'b', 'b0');
  world.queues.kept.set(`${plain.name}/0`, 1);
  t.deepEqual(bodies(await receive(world)), ['b0']);
});

test('messages logged after a change go to the new queues, even before it is applied', async (t) => {
  await using world = await worldWith(ordered);
  const groups = ['a', 'b', 'c', 'd', 'e'];
  const sendAll = (round: number): { outcomes: Outcome<SendResult>[] } => {
    const specs = groups.map((messageGroup) => ({ id: `${messageGroup}${round}`, messageGroup, type: 2 }));
    return world.issue((reply) => world.leader.sends.send(sendGroup(...specs), reply));
  };
  const before = sendAll(0);
  world.issue((reply) => world.leader.topicUpdates.update({ name: plain.name, queues: 64 }, reply));
  const sameBatch = sendAll(1);
  const batch = world.propose();
  const inFlight = sendAll(2);
  world.propose();
  world.applyTo(world.log.last);
  const after = sendAll(3);
  await world.settle();
  const queuesOf = ({ outcomes: [outcome] }: ReturnType<typeof sendAll>): readonly number[] =>
    outcome?.kind === 'done' ? outcome.value.queueIds : [];
  t.is(batch?.recordCount, 2 * groups.length + 1);
  t.deepEqual(queuesOf(before), [0, 0, 0, 0, 0]);
  t.is(new Set(queuesOf(after)).size, groups.length);
  t.deepEqual(queuesOf(sameBatch), queuesOf(after));
  t.deepEqual(queuesOf(inFlight), queuesOf(after));
});

test('a change that the log refused changes nothing', async (t) => {
  await using world = await worldWith(ordered);
  const { name } = plain;
  const update = world.issue((reply) => world.leader.topicUpdates.update({ name, queues: 64 }, reply));
  const specs = ['a', 'b', 'c'].map((messageGroup) => ({ id: messageGroup, messageGroup, type: 2 }));
  const lost = world.issue((reply) => world.leader.sends.send(sendGroup(...specs), reply));
  world.refuse();
  t.like(update.outcomes[0], { kind: 'refused', code: 'OVERLOADED' });
  t.like(lost.outcomes[0], { kind: 'refused', code: 'OVERLOADED' });
  const stored = await world.value<SendResult>((reply) =>
    world.leader.sends.send(sendGroup(...specs), reply),
  );
  t.deepEqual(stored, { queueIds: [0, 0, 0], queueOffsets: [0, 1, 2] });
  t.deepEqual(world.store.topics.get(name), ordered);
});

test('growths are part of the state, also at boundaries, and are dropped with their messages', async (t) => {
  await using world = await worldWith(ordered);
  await send(world, 'a', 'a0');
  await world.value((reply) => world.leader.topicUpdates.update({ name: plain.name, queues: 2 }, reply));
  const growths = world.store.state.topics.get(plain.name)?.growths ?? [];
  t.deepEqual(
    growths.map(({ ends }) => ends),
    [[1]],
  );
  const copy = new ReplicatedState(new FakeQueues(), world.store.limits.dedupWindow);
  decodeImage(Buffer.concat([...encodeImage(world.store.state)]), copy);
  t.deepEqual(copy.topics.get(plain.name)?.growths, growths);
  await world.store.checkpoint(world.log.last);
  const position = growths[0]?.position ?? 0;
  for (const [floor, left] of [
    [position - 1, 1],
    [position, 0],
  ] as const) {
    await world.value((reply) => world.leader.advanceLegacyFloor({ index: 1, position: floor }, reply));
    t.is(world.store.state.topics.get(plain.name)?.growths.length, left);
  }
  await world.store.checkpoint(world.log.last);
  await using restarted = await world.reopened();
  t.deepEqual(restarted.state.topics.get(plain.name)?.growths, []);
});

test('a topic remembers a bounded number of growths, and a deleted one none', async (t) => {
  await using world = await worldWith(ordered);
  const grow = (queues: number): ReturnType<typeof world.request> =>
    world.request((reply) => world.leader.topicUpdates.update({ name: plain.name, queues }, reply));
  for (let queues = 2; queues <= 33; queues += 1) t.is((await grow(queues)).kind, 'done');
  t.like(await grow(34), { kind: 'refused', code: 'LIMIT_EXCEEDED' });
  t.is((await grow(33)).kind, 'done');
  await world.value((reply) => world.leader.topics.delete(plain.name, reply));
  await world.value((reply) => world.leader.topics.create({ ...ordered, queues: 2 }, reply));
  t.deepEqual(world.store.state.topics.get(plain.name)?.growths, []);
  await send(world, 'a', 'a0');
  await grow(3);
  t.deepEqual(bodies(await receive(world)), ['a0']);
});

test('messages of a NORMAL topic do not wait when queues are added', async (t) => {
  await using world = await worldWith({ ...plain, queues: 1 });
  await world.value((reply) => world.leader.sends.send(sendGroup({ id: 'x' }), reply));
  await world.value((reply) => world.leader.topicUpdates.update({ name: plain.name, queues: 2 }, reply));
  for (const id of ['y', 'z'])
    await world.value((reply) => world.leader.sends.send(sendGroup({ id }), reply));
  const seen = [...(await receive(world)), ...(await receive(world)), ...(await receive(world))];
  t.deepEqual(bodies(seen).toSorted(), ['x', 'y', 'z']);
});
