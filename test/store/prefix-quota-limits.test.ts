import { randomBytes, randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import test from 'ava';
import { measureOlder } from '../../src/broker/storage/usage/older-sizes.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import type { Outcome } from '../../src/errors/outcome.ts';
import { placed, spread } from '../../src/model/placement.ts';
import type { PrefixQuota, PrefixUsage } from '../../src/model/prefix-quotas.ts';
import type { TopicConfig } from '../../src/model/topics.ts';
import type { Delivery } from '../../src/store/api.ts';
import { message, plain, receiveRequest, sendGroup, World, type MessageSpec } from './support.ts';

const prefix = 'a-';
const body = 'x'.repeat(10_000);
const full = /^QUOTA_EXCEEDED: the quota on the name prefix "a-" has reached its max-held of /;
const textOf = (outcome: Outcome<unknown> | undefined): string =>
  outcome?.kind === 'refused' ? `${outcome.code}: ${outcome.message}` : (outcome?.kind ?? 'waiting');
const configOf = (name: string): TopicConfig => ({ ...plain, name, type: 'MIXED', queues: 1 });
const specOf = (topic: string): MessageSpec => ({ topic, id: randomUUID(), body });
const usageOf = (world: World): PrefixUsage => world.leader.prefixQuotas.usage(prefix);

async function setQuota(world: World, quota: Partial<PrefixQuota>): Promise<void> {
  await world.value((reply) => world.leader.quotaSettings.set({ prefix, ...quota }, reply));
}

async function create(world: World, name: string, change: Partial<TopicConfig> = {}): Promise<string> {
  const config = { ...configOf(name), ...change };
  return textOf(await world.request((reply) => world.leader.topics.create(config, reply)));
}

async function open(quota: Partial<PrefixQuota>, topics = ['a-in', 'a-out', 'b-in']): Promise<World> {
  const world = await World.open();
  for (const name of topics) await create(world, name);
  await setQuota(world, quota);
  return world;
}

async function pass(world: World, ms: number): Promise<void> {
  world.nowMs += ms;
  world.leader.tick();
  await world.settle();
}

function start(world: World, ...specs: MessageSpec[]): () => string {
  const { outcomes } = world.issue((reply) => world.leader.sends.send(sendGroup(...specs), reply));
  return () => textOf(outcomes[0]);
}

async function send(world: World, topic: string, change: Partial<MessageSpec> = {}): Promise<string> {
  const result = start(world, { ...specOf(topic), ...change });
  await world.settle();
  return result();
}

/** Sends until the first refusal, and returns the number of stored messages. */
async function fill(world: World, topic: string, change: Partial<MessageSpec> = {}): Promise<number> {
  let stored = 0;
  while (stored < 50 && (await send(world, topic, change)) === 'done') stored += 1;
  return stored;
}

function receive(world: World, topic: string, group = 'workers'): Promise<readonly Delivery[]> {
  return world.value((reply) => world.leader.receives.receive(receiveRequest({ topic, group }), reply));
}

async function commit(
  world: World,
  from: string,
  input: Delivery | undefined,
  ...to: string[]
): Promise<string> {
  const entries = input === undefined ? [] : [{ handle: input.handle, messageId: '' }];
  const request = {
    key: randomBytes(16),
    sends: to.map((topic) => sendGroup(specOf(topic))),
    acks: input === undefined ? [] : [{ group: 'workers', topic: from, entries }],
  };
  return textOf(await world.request((reply) => world.leader.sessions.commits.commit(request, reply)));
}

async function deadLetterAll(world: World, topic: string, group = 'workers'): Promise<void> {
  for (const { handle } of await receive(world, topic, group))
    await world.value((reply) =>
      world.leader.deadLetters.giveUp({ group, topic, handle, attempts: 1 }, reply),
    );
  await pass(world, 1000);
}

function redrive(world: World, group: string, to: string) {
  const request = { topic: `%DLQ%${group}`, queueId: 0, from: 0, until: 99, max: 64, to, dryRun: false };
  return world.value<{ moved: number; problem: string }>((reply) =>
    world.leader.redrives.redrive(request, reply),
  );
}

test('S160 after a restart, only the topics under a max-held wait until their backlog is measured', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000 });
  t.is(await fill(world, 'a-in'), 5);
  // A restarted broker knows no sizes.
  const topic = world.store.state.topics.get('a-in');
  assert(topic !== undefined, 'the topic is missing');
  topic.bytes.of(0, 0);
  const sources = { store: world.store, queueFiles: { find: () => undefined, sizeOf: () => 0 } };
  const disk = new EventEmitter();
  const measured = once(disk, 'ready').then(async () => {
    for await (const _ of measureOlder(sources, topic));
  });
  world.elect();
  world.host.measureOlder = (asked) => (asked === topic ? measured : undefined);
  const expired = start(world, specOf('a-out'));
  t.is(await send(world, 'b-in'), 'done');
  t.is(expired(), 'waiting');
  t.regex(await commit(world, '', undefined, 'a-out'), /^OVERLOADED: the leader is still measuring/);
  t.true(world.leader.prefixQuotas.isReportIncomplete);
  await pass(world, 1000);
  t.regex(expired(), /^OVERLOADED: the leader is still measuring/);
  const waiting = start(world, specOf('a-out'));
  disk.emit('ready');
  await measured;
  await pass(world, 50);
  t.regex(waiting(), full);
  t.false(world.leader.prefixQuotas.isReportIncomplete);
});

test('S160 max-held applies to the sum over the prefix, until consumers release bytes', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000 });
  t.is(await send(world, 'a-out'), 'done');
  t.is(await fill(world, 'a-in'), 4);
  t.regex(await send(world, 'a-out'), full);
  t.is(await send(world, 'b-in'), 'done');
  world.elect();
  t.regex(await send(world, 'a-out'), full);
  t.deepEqual(world.leader.prefixQuotas.notices(), [
    'the quota on the name prefix "a-" is at 101 % of its max-held of 48.8 KiB; consume messages, shorten the retention, delete dead letters, wait for delayed messages to be delivered, or ask an administrator to raise the quota',
  ]);
  for (const input of await receive(world, 'a-in')) t.is(await commit(world, 'a-in', input), 'done');
  t.is(await fill(world, 'a-out'), 4);
  await world.value((reply) => world.leader.topics.delete('a-out', reply));
  t.like(usageOf(world), { heldBytes: 0, topics: 1 });
  t.deepEqual(world.leader.prefixQuotas.notices(), []);
});

test('the backlog of an implicit queue counts only while the topic has no real consumer group', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000 });
  await world.value((reply) =>
    world.leader.sharedGroups.begin({ topic: 'a-in', group: 'queue-a-in' }, reply),
  );
  t.is(await fill(world, 'a-in'), 5);
  await pass(world, 1000);
  t.regex(await send(world, 'a-out'), full);
  for (const input of await receive(world, 'a-in')) t.is(await commit(world, 'a-in', input), 'done');
  t.is(await fill(world, 'a-out'), 5);
});

test('each of two overlapping quotas applies, from when it is set until it is deleted', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000 });
  await send(world, 'a-in');
  await setQuota(world, { prefix: 'a-i', maxHeldBytes: 20_000 });
  t.is(await fill(world, 'a-in'), 1);
  await setQuota(world, { prefix: 'a-i', maxHeldBytes: 0 });
  t.is(await fill(world, 'a-in'), 3);
  await setQuota(world, { maxHeldBytes: 0 });
  t.is(await send(world, 'a-in'), 'done');
});

test('sends in flight and delayed messages count as held', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000 });
  t.is(await send(world, 'a-in', { type: 3, deliveryMs: world.nowMs + 5000 }), 'done');
  const results = Array.from({ length: 9 }, () => start(world, specOf('a-out')));
  await world.settle();
  t.is(results.filter((result) => result() === 'done').length, 4);
  await pass(world, 5000);
  t.is((await receive(world, 'a-in')).length, 1, 'the due message is delivered');
});

test('S160 a full quota accepts a duplicate, but not new messages behind one', async (t) => {
  await using world = await open({ maxHeldBytes: 5000, maxSendBytes: 100 });
  t.is(await send(world, 'a-in', { id: 'first' }), 'done');
  t.is(await send(world, 'a-in', { id: 'first' }), 'done');
  t.regex(start(world, { ...specOf('a-in'), id: 'first' }, specOf('a-in'))(), full);
});

test('S160 a full quota admits draining commits up to three times its usage, and no other commits', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000 });
  await send(world, 'b-in');
  t.is(await fill(world, 'a-in'), 5);
  t.regex(await commit(world, 'a-in', undefined, 'a-out'), full);
  t.regex(await commit(world, 'b-in', (await receive(world, 'b-in'))[0], 'a-out'), full);
  const [first, second, third, ...others] = await receive(world, 'a-in');
  t.is(await commit(world, 'a-in', first, 'a-out'), 'done');
  t.is(await commit(world, 'a-in', second, ...Array.from({ length: 12 }, () => 'a-out')), 'done');
  t.regex(await commit(world, 'a-in', third, 'a-out'), full);
  for (const input of [third, ...others]) t.is(await commit(world, 'a-in', input, 'b-in'), 'done');
});

for (const group of ['a-workers', 'workers'])
  test(`S160 the dead letters of ${group} count, and a full quota stops neither them nor their redrive`, async (t) => {
    await using world = await open({ maxHeldBytes: 50_000 });
    t.is(await fill(world, 'a-in'), 5);
    await deadLetterAll(world, 'a-in', group);
    t.regex(await send(world, 'a-in'), full);
    t.is(usageOf(world).topics, 2);
    t.like(await redrive(world, group, ''), { moved: 5 });
  });

test('neither a redrive from outside nor a restore adds to a full quota', async (t) => {
  await using world = await open({ maxHeldBytes: 5000 });
  await send(world, 'b-in');
  await deadLetterAll(world, 'b-in');
  await fill(world, 'a-in');
  const { moved, problem } = await redrive(world, 'workers', 'a-out');
  t.is(moved, 0);
  t.regex(`QUOTA_EXCEEDED: ${problem}`, full);
  const plan = { topic: 'b-in', atMs: 5, owners: ['g0'], holdsSends: false, isRetainedOnly: false };
  const progress = { ...plan, cursors: [], copied: 1, unreadable: 0, isDone: false };
  const records = [{ record: message(specOf('a-out')), queue: 0, finished: [] }];
  const write = { target: 'a-out', after: undefined, progress, records, commands: [], bytes: 20_000 };
  t.regex(textOf(await world.request((reply) => world.leader.restores.write(write, reply))), full);
});

test('the MQTT topic never counts, but a topic with the same settings does', async (t) => {
  await using world = await open({ prefix: 'm', maxHeldBytes: 5000 }, ['mqtt']);
  await create(world, 'mine', { type: 'NORMAL', index: 'levels', retentionMs: 3_600_000 });
  t.is(await fill(world, 'mine'), 1);
  t.is(await send(world, 'mqtt'), 'done');
});

test('max-topics is exact for concurrent creations, and never refuses an existing or arriving topic', async (t) => {
  await using world = await open({ maxTopics: 4 });
  const issued = ['a-1', 'a-1', 'a-2', 'a-3'].map((name) =>
    world.issue((reply) => world.leader.topics.create(configOf(name), reply)),
  );
  await world.settle();
  const refusal =
    'QUOTA_EXCEEDED: the quota on the name prefix "a-" has reached its max-topics of 4; delete a topic, or ask an administrator to raise the quota';
  t.deepEqual(
    issued.map(({ outcomes }) => textOf(outcomes[0])),
    ['done', 'done', 'done', refusal],
  );
  t.deepEqual([await create(world, 'a-1'), await create(world, 'b-1')], ['done', 'done']);
  t.is(await create(world, 'a-part', { placement: placed(['g1', 'g0'], 1) }), 'done');
  await world.value((reply) => world.leader.topics.delete('a-1', reply));
  t.deepEqual([await create(world, 'a-3'), await create(world, 'a-4')], ['done', refusal]);
  const config = { ...configOf('a-moved'), placement: spread(placed(['g1'], 1), ['g0'], 2) };
  t.is(
    textOf(await world.request((reply) => world.leader.placements.take({ config, consumers: [] }, reply))),
    'done',
  );
});

test('a send waits for max-send-bytes, and is refused after 1 s', async (t) => {
  await using world = await open({ maxSendBytes: 4000 });
  t.is(await send(world, 'a-in'), 'done');
  const first = start(world, specOf('a-in'));
  await pass(world, 1000);
  t.regex(
    first(),
    /^QUOTA_EXCEEDED: the quota on the name prefix "a-" has reached its max-send-bytes of 3.9 KiB per second/,
  );
  const second = start(world, specOf('a-in'));
  t.is(second(), 'waiting');
  await pass(world, 600);
  t.is(second(), 'done');
});

test('a greedy topic gets the rest of the rate, and starves neither a quiet topic nor draining commits', async (t) => {
  await using world = await open({ maxSendBytes: 100_000 }, ['a-in', 'a-out', 'a-greedy']);
  const greedy: (() => string)[] = [];
  for (let second = 0; second < 10; second++) {
    for (let step = 0; step < 4; step++) {
      for (let i = 0; i < 8; i++) greedy.push(start(world, specOf('a-greedy')));
      await pass(world, 250);
    }
    t.is(await send(world, 'a-in'), 'done');
    t.is(
      await commit(
        world,
        'a-in',
        (await receive(world, 'a-in'))[0],
        ...Array.from({ length: 3 }, () => 'a-out'),
      ),
      'done',
    );
  }
  const stored = greedy.filter((result) => result() === 'done').length + 40;
  t.true(stored >= 100 && stored <= 120, `${stored} messages in 10 s`);
  t.true(
    Math.abs(usageOf(world).sendBytes - 100_000) < 20_000,
    `${usageOf(world).sendBytes} bytes per second`,
  );
});

test('the leader enforces the sum of its own usage and the reports of the other broker groups', async (t) => {
  await using world = await open({ maxHeldBytes: 50_000, maxTopics: 3, maxSendBytes: 100_000 });
  const report = (usage: PrefixUsage): void =>
    world.leader.prefixQuotas.setReports([new Map([[prefix, usage]])]);
  report({ heldBytes: 30_000, sendBytes: 0, topics: 1 });
  t.is(await fill(world, 'a-in'), 2);
  t.regex(await create(world, 'a-new'), /max-topics of 3/);
  await setQuota(world, { maxHeldBytes: 0 });
  for (const [sendBytes, stored] of [
    [20_000, 8],
    [100_000, 5],
  ] as const) {
    report({ heldBytes: 0, sendBytes, topics: 0 });
    await pass(world, 5000);
    await pass(world, 5000);
    t.is(await fill(world, 'a-in'), stored);
    await pass(world, 1000);
  }
});
