import test, { type ExecutionContext } from 'ava';
import { awayAfterMs } from '../../../src/gateway/forward/outages.ts';
import { changeGroup, resetGroup, retryGroup } from '../../../src/gateway/operations/consumer-groups.ts';
import { deleteOffsets } from '../../../src/gateway/operations/offsets.ts';
import { readMessages } from '../../../src/gateway/operations/read.ts';
import { spreadTopic } from '../../../src/gateway/operations/placements.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import {
  createTopic,
  deleteTopic,
  describeTopic,
  updateTopic,
} from '../../../src/gateway/operations/topics.ts';
import { defaultGroupSettings } from '../../../src/model/groups.ts';
import { moveCooldownMs, placed, versionOf, type Placement } from '../../../src/model/placement.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { Delivery } from '../../../src/store/api.ts';
import type { SpreadRequest } from '../../../src/store/leader/placements/spreading.ts';
import { bodyOf, plain, receiveRequest, sendGroup } from '../../store/support.ts';
import { names, partsOf, sendAll, specs, TopicGroups } from './topic-groups.ts';

const overBoth: SpreadRequest = { topic: plain.name, candidates: names, count: 2, goal: [], dryRun: false };

function spread(groups: TopicGroups, request = overBoth): Promise<TopicConfig> {
  return groups.value(groups.gateway(), spreadTopic, request);
}

function placementIn(groups: TopicGroups, name: string): Placement | undefined {
  return groups.world(name).store.topics.get(plain.name)?.placement;
}

const isKnownBy = (groups: TopicGroups, name: string, config: TopicConfig) => (): boolean =>
  versionOf(groups.world(name).store.topics.get(plain.name) ?? {}) >= versionOf(config);

test('after a spread, duplicates are detected and a gateway with a stale view finds the owner', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const gateway = groups.gateway();
  const before = await sendAll(groups, gateway, specs(40));
  t.deepEqual(partsOf(before), new Set([0]));
  using _reconciler = groups.reconciler('g0');
  const config = await spread(groups);
  // The view still shows a topic of one broker group.
  t.deepEqual(await sendAll(groups, gateway, specs(40)), before, 'duplicates are not stored');
  const fresh = await sendAll(groups, gateway, specs(40, 'fresh'));
  t.deepEqual(partsOf(fresh), new Set([0, 1]));
  t.deepEqual(await sendAll(groups, groups.gateway(), specs(40, 'fresh')), fresh);
  groups.show();
  t.deepEqual(await sendAll(groups, groups.gateway(), [...specs(40), ...specs(40, 'fresh')]), [
    ...before,
    ...fresh,
  ]);
  t.deepEqual(placementIn(groups, 'g1'), config.placement);
});

test('after a spread, a gateway with a stale view describes the queues of the new broker group', async (t) => {
  await using groups = await TopicGroups.with(plain);
  using _reconciler = groups.reconciler('g0');
  await spread(groups);
  t.deepEqual(partsOf(await sendAll(groups, groups.gateway(), specs(40))), new Set([0, 1]));
  const { queues } = await groups.value(groups.gateway(), describeTopic, plain.name);
  const stored = queues.reduce((sum, { maxOffset }) => sum + maxOffset, 0);
  t.is(stored, 40);
});

test('after a spread, a gateway with a stale view reads, resets and deletes offsets in the new broker group', async (t) => {
  await using groups = await TopicGroups.with(plain);
  using _reconciler = groups.reconciler('g0');
  await spread(groups);
  await sendAll(groups, groups.gateway(), specs(40));
  const { queues } = await groups.value(groups.gateway(), describeTopic, plain.name);
  const positions = queues.map(({ queueId }) => ({ queueId, queueOffset: 0 }));
  const request = { ...receiveRequest(), positions, dryRun: false, maxMessages: 100, maxBytes: 1 << 20 };
  const hasOffsets = (): boolean => groups.world('g1').store.state.topics.topicsOf(request.group).length > 0;
  t.is((await groups.value(groups.gateway(), readMessages, request)).records.length, 40);
  t.is((await groups.value(groups.gateway(), resetGroup, request)).length, queues.length);
  t.true(hasOffsets());
  await groups.value(groups.gateway(), deleteOffsets, request);
  t.false(hasOffsets());
});

test('a retry reaches the waiting messages of every broker group', async (t) => {
  await using groups = await TopicGroups.with(plain);
  using _reconciler = groups.reconciler('g0');
  await spread(groups);
  await sendAll(groups, groups.gateway(), specs(20));
  const { group, topic } = receiveRequest();
  for (const world of names.map((name) => groups.world(name)))
    for (const queueId of world.store.state.topics.get(topic)?.queueIds ?? []) {
      const batch = await world.value<readonly Delivery[]>((reply) =>
        world.leader.receives.receive(receiveRequest({ attemptId: `a${queueId}` }), reply),
      );
      for (const { handle } of batch)
        await world.value((reply) =>
          world.leader.giveBacks.giveBack({ group, topic, handle, count: 1, invisibleMs: 3_600_000 }, reply),
        );
    }
  const { queues } = await groups.value(groups.gateway(), describeTopic, topic);
  const positions = queues.map(({ queueId }) => ({ queueId, from: 0, to: 20, generation: 0 }));
  const request = { group, topic, positions, deadLetter: false, includeExtended: false, dryRun: false };
  t.like(await groups.value(groups.gateway(), retryGroup, request), { messages: 20, remaining: [] });
});

test('a message waits until its new broker group knows the topic', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const config = await spread(groups);
  const gateway = groups.gateway();
  const sending = sendAll(groups, gateway, specs(20));
  for (let round = 0; round < 20; round++) await groups.settle();
  t.is(groups.world('g1').store.topics.size, 0);
  using _reconciler = groups.reconciler('g0');
  t.deepEqual(partsOf(await sending), new Set([0, 1]));
  t.true(isKnownBy(groups, 'g1', config)());
});

test('a new broker group learns from the NameServers what the home could not send it', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const config = await spread(groups);
  groups.leaderless.add('g0');
  groups.show();
  const gateway = groups.gateway();
  groups.skippedMs += awayAfterMs;
  using _reconciler = groups.reconciler('g1');
  const outcomes = await Promise.all(
    specs(20).map((spec) => groups.request(gateway, send, sendGroup(spec), 5000)),
  );
  t.deepEqual(new Set(outcomes.map(({ kind }) => kind)), new Set(['done']));
  t.deepEqual(placementIn(groups, 'g1'), config.placement);
});

/** A minute after the move, resends the messages that were stored before it. */
async function followed(t: ExecutionContext, groups: TopicGroups, config: TopicConfig): Promise<void> {
  await groups.until(isKnownBy(groups, 'g1', config));
  t.true((placementIn(groups, 'g0')?.formerOwners.length ?? 0) > 0, 'former owners are queried');
  // The cooldown begins when the home's leader learns that all groups have the placement.
  while (placementIn(groups, 'g0')?.formerOwners.length !== 0) {
    groups.skippedMs += moveCooldownMs;
    for (let turn = 0; turn < 50; turn++) await groups.settle();
  }
  t.deepEqual(placementIn(groups, 'g1'), placementIn(groups, 'g0'));
}

test('after the cooldown, former owners are no longer queried and the topic can move again', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const config = await spread(groups);
  const back = { ...overBoth, candidates: ['g0'], count: 1 };
  t.like(await groups.request(groups.gateway(), spreadTopic, back), {
    kind: 'refused',
    code: 'CHANGE_PENDING',
  });
  t.deepEqual(await spread(groups), config, 'a retry succeeds');
  using _reconciler = groups.reconciler('g0');
  await followed(t, groups, config);
  const fresh = await sendAll(groups, groups.gateway(), specs(20));
  t.deepEqual(partsOf(fresh), new Set([0, 1]));
  const again = await spread(groups, back);
  t.deepEqual(again.placement?.groups, ['g0', 'g1'], 'a broker group without slices may hold messages');
  t.deepEqual(await sendAll(groups, groups.gateway(), specs(20)), fresh);
  t.deepEqual(partsOf(await sendAll(groups, groups.gateway(), specs(20, 'later'))), new Set([0]));
});

test('a move finishes without a leaderless broker group, which catches up later', async (t) => {
  await using groups = await TopicGroups.with(plain);
  using _reconciler = groups.reconciler('g0');
  await groups.until(isKnownBy(groups, 'g1', await spread(groups)));
  for (let turn = 0; turn < 50; turn++) await groups.settle();
  groups.leaderless.add('g1');
  groups.show();
  while (placementIn(groups, 'g0')?.formerOwners.length !== 0) {
    groups.skippedMs += moveCooldownMs;
    for (let turn = 0; turn < 50; turn++) await groups.settle();
  }
  t.not(placementIn(groups, 'g1')?.formerOwners.length, 0);
  groups.leaderless.delete('g1');
  groups.show();
  await groups.until(() => placementIn(groups, 'g1')?.formerOwners.length === 0);
  t.deepEqual(placementIn(groups, 'g1'), placementIn(groups, 'g0'));
});

test('a new leader resumes a move after any step', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const config = await spread(groups);
  groups.world('g0').elect();
  {
    using _reconciler = groups.reconciler('g0');
    await groups.until(isKnownBy(groups, 'g1', config));
  }
  groups.world('g0').elect();
  using _nextReconciler = groups.reconciler('g0');
  await followed(t, groups, config);
});

test('a consumer group gets all messages of the new part, also one that began with the latest', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const gateway = groups.gateway();
  const settings = { ...defaultGroupSettings, consumeFrom: 'latest' } as const;
  await groups.value(gateway, changeGroup, { kind: 'set', group: 'workers', settings });
  await sendAll(groups, gateway, specs(3, 'before'));
  t.deepEqual(await groups.value(gateway, receive, receiveRequest()), []);
  using _reconciler = groups.reconciler('g0');
  await groups.until(isKnownBy(groups, 'g1', await spread(groups)));
  await sendAll(groups, gateway, specs(30));
  groups.show();
  const bodies = new Set<string>();
  for (let tries = 0; bodies.size < 30 && tries < 20; tries++)
    for (const { record } of await groups.value(gateway, receive, receiveRequest()))
      bodies.add(bodyOf(record));
  t.deepEqual(
    [...bodies].toSorted(),
    specs(30)
      .map(({ id }) => id)
      .toSorted(),
  );
});

test('settings that change right after a spread are the same everywhere, and a deletion leaves nothing', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const { name } = plain;
  await spread(groups);
  const update = groups.value(groups.gateway(), updateTopic, { name, maxSendRate: 5 });
  const describing = await groups.value(groups.gateway(), describeTopic, name);
  t.deepEqual(
    describing.config.placement?.groups,
    ['g0', 'g1'],
    'a group that does not have the topic yet has nothing to report',
  );
  using _reconciler = groups.reconciler('g0');
  t.is((await update).maxSendRate, 5);
  for (const group of names) t.is(groups.world(group).store.topics.get(name)?.maxSendRate, 5);
  await groups.value(groups.gateway(), deleteTopic, name);
  for (let turn = 0; turn < 50; turn++) await groups.settle();
  for (const group of names) t.is(groups.world(group).store.topics.size, 0);
});

test('a change that races with a spread is applied again', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const { name } = plain;
  using _reconciler = groups.reconciler('g0');
  const [config, changed] = await Promise.all([
    spread(groups),
    groups.value(groups.gateway(), updateTopic, { name, maxSendRate: 5 }),
  ]);
  await groups.until(isKnownBy(groups, 'g1', config));
  t.is(changed.maxSendRate, 5);
  for (const group of names) t.is(groups.world(group).store.topics.get(name)?.maxSendRate, 5);
});

test('the buffer for messages that wait for a new broker group is bounded', async (t) => {
  await using groups = await TopicGroups.with(plain);
  await spread(groups, { ...overBoth, candidates: ['g1'], count: 1 });
  const gateway = groups.gateway();
  const body = 'x'.repeat(16_000);
  const request = sendGroup(...specs(64).map((spec) => ({ ...spec, body })));
  // Allows a slow machine enough time to make all the requests.
  const timeoutMs = 3_600_000;
  const sendOne = async (): Promise<string> => {
    const outcome = await groups.request(gateway, send, request, timeoutMs);
    if (outcome.kind !== 'refused') return outcome.kind;
    return outcome.code === 'NO_LEADER' ? outcome.code : outcome.message;
  };
  const sending: Promise<string>[] = [];
  // Send sequentially, because the leader has its own limit.
  for (let sent = 0; sent < 40; sent++) {
    sending.push(sendOne());
    await groups.settle();
  }
  groups.skippedMs += timeoutMs;
  t.deepEqual([...new Set(await Promise.all(sending))].toSorted(), [
    'NO_LEADER',
    'too many messages are waiting for a placement change to complete; retry later',
  ]);
});

test('a dry run, or a topic that cannot be shared, changes nothing', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const wanted = await spread(groups, { ...overBoth, dryRun: true });
  t.deepEqual(wanted.placement?.groups, ['g0', 'g1']);
  t.is(placementIn(groups, 'g0'), undefined);
  t.deepEqual(await spread(groups, { ...overBoth, candidates: ['g0'], count: 1 }), plain);
  await groups.value(groups.gateway(), deleteTopic, plain.name);
  t.like(await groups.request(groups.gateway(), spreadTopic, overBoth), { code: 'TOPIC_NOT_FOUND' });
  t.like(await groups.request(groups.gateway(), send, sendGroup({ id: 'a' })), { code: 'TOPIC_NOT_FOUND' });
});

test('a deleted topic is recreated in another broker group while the view still shows it', async (t) => {
  await using groups = await TopicGroups.with(plain);
  const gateway = groups.gateway();
  await groups.value(gateway, deleteTopic, plain.name);
  await groups.value(gateway, createTopic, { ...plain, placement: placed(['g1'], 1) });
  t.deepEqual(placementIn(groups, 'g1')?.groups, ['g1']);
});

test('a gateway with a stale view does not create a topic again that was recreated in another broker group', async (t) => {
  await using groups = await TopicGroups.with(plain);
  await groups.value(groups.gateway(), deleteTopic, plain.name);
  await groups.value(groups.gateway(), createTopic, { ...plain, placement: placed(['g1'], 1) });
  await groups.value(groups.gateway(), createTopic, plain);
  t.false(groups.world('g0').store.topics.has(plain.name));
});

test('a topic that replaces a multi-group topic is created in only one broker group, although the view is stale', async (t) => {
  await using groups = await TopicGroups.with({ ...plain, placement: placed(['g0', 'g1'], 1) });
  await groups.value(groups.gateway(), deleteTopic, plain.name);
  await groups.value(groups.gateway(), createTopic, plain);
  t.is([...groups.worlds.values()].filter(({ store }) => store.topics.has(plain.name)).length, 1);
});

test('a gateway with a stale view sends to a topic that was recreated in another broker group', async (t) => {
  await using groups = await TopicGroups.with({ ...plain, placement: placed(['g0'], 1) });
  await groups.value(groups.gateway(), deleteTopic, plain.name);
  await groups.value(groups.gateway(), createTopic, { ...plain, placement: placed(['g1'], 2) });
  t.is((await sendAll(groups, groups.gateway(), specs(4))).length, 4);
});
