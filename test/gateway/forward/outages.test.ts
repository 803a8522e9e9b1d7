import { credentials } from '@grpc/grpc-js';
import test from 'ava';
import type { Outcome } from '../../../src/errors/outcome.ts';
import { systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { describeGroup, listGroups } from '../../../src/gateway/operations/consumer-groups.ts';
import { searchMessages } from '../../../src/gateway/operations/messages.ts';
import type { Operation } from '../../../src/gateway/operations/operation.ts';
import { createTopic, describeTopic, listTopics } from '../../../src/gateway/operations/topics.ts';
import type { BrokerGroupInfo } from '../../../src/model/cluster.ts';
import { placed } from '../../../src/model/placement.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { FakeLeader } from './fake-leader.ts';
import { FakeView, topic } from './harness.ts';

/** Lets requests and responses arrive. */
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Broker groups g0 and g1, of which some have a leader. */
function world(...led: readonly string[]) {
  const clock = new FakeClock();
  const leaders = new Map(['g0', 'g1'].map((name) => [name, new FakeLeader(name)]));
  for (const [name, leader] of leaders) leader.topics.set(`of-${name}`, topic(`of-${name}`));
  const info = (name: string): BrokerGroupInfo => ({
    name,
    term: 1,
    leader: led.includes(name) ? 'b' : undefined,
    brokers: [],
    topics: new Map([[`known-in-${name}`, topic(`known-in-${name}`)]]),
  });
  const view = new FakeView([info('g0'), info('g1')]);
  const router = view.router({
    platform: systemPlatform(clock, credentials.createInsecure()),
    localLeader: (name) => (led.includes(name) ? leaders.get(name) : undefined),
  });
  const missing: string[] = [];
  /** Makes the request and advances the clock. */
  const call = async <Req, Res>(
    operation: Operation<Req, Res>,
    request: Req,
    { passMs = 0, isPartial = true, failsFast = false, leaderWaitMs = Infinity } = {},
  ): Promise<Outcome<Res>> => {
    const pending = router.call(operation, request, {
      deadlineMs: clock.monotonicMs() + 9000,
      signal: new AbortController().signal,
      failsFast,
      leaderWaitMs,
      onMissing: isPartial ? (names) => void missing.push(...names) : undefined,
    });
    await turn();
    clock.advance(passMs);
    return pending;
  };
  return {
    clock,
    view,
    info,
    leaders,
    missing,
    call,
    [Symbol.asyncDispose]: () => router[Symbol.asyncDispose](),
  };
}

test('a request waits out an election, then names the group that has no leader', async (t) => {
  await using cluster = world('g0');
  const { clock, missing, call } = cluster;
  let isDone = false;
  const listing = call(listTopics, null, { passMs: 4900 }).finally(() => (isDone = true));
  await turn();
  await turn();
  t.is(clock.monotonicMs(), 4900);
  t.false(isDone);
  clock.advance(200);
  t.deepEqual(await listing, { kind: 'done', value: [topic('of-g0')] });
  t.deepEqual(missing, ['g1']);
  t.like(await call(listTopics, null, { passMs: 300 }), { kind: 'done' });
  t.deepEqual(missing, ['g1', 'g1'], 'at once, as it has had none for long');
});

test('a fail-fast request does not wait for an election', async (t) => {
  await using cluster = world('g0');
  const { view, info, missing, call } = cluster;
  const options = { passMs: 50, failsFast: true };
  t.deepEqual(await call(listTopics, null, options), { kind: 'done', value: [topic('of-g0')] });
  t.like(await call(listGroups, null, { ...options, isPartial: false }), { code: 'NO_LEADER' });
  const topics = new Map([['both', { ...topic('both'), placement: placed(['g0', 'g1'], 1) }]]);
  for (const [name, config] of topics) cluster.leaders.get('g0')?.topics.set(name, config);
  view.set({ ...info('g0'), topics }, { ...info('g1'), topics });
  t.like(await call(describeTopic, 'both', options), { kind: 'done' });
  t.deepEqual(missing, ['g1', 'g1']);
});

test('the limit on waiting for a leader does not end a request that a leader is serving', async (t) => {
  const options = { passMs: 3000, isPartial: false, leaderWaitMs: 2500 };
  await using leaderless = world('g0');
  t.like(await leaderless.call(listTopics, null, options), { code: 'NO_LEADER' });
  await using slow = world('g0', 'g1');
  for (const leader of slow.leaders.values()) leader.held = true;
  const listing = slow.call(listTopics, null, options);
  await turn();
  t.is(slow.clock.monotonicMs(), 3000);
  for (const leader of slow.leaders.values()) leader.release();
  t.like(await listing, { kind: 'done' });
});

test('a caller that does not accept partial results gets a full result or an error', async (t) => {
  await using cluster = world('g0');
  cluster.clock.advance(60_000);
  const outcome = await cluster.call(listGroups, null, { passMs: 9100, isPartial: false });
  t.like(outcome, { kind: 'refused', code: 'NO_LEADER' });
});

test('an unknown resource may exist in a group that does not respond', async (t) => {
  for (const led of [['g0'], []]) {
    await using cluster = world(...led);
    cluster.clock.advance(60_000);
    const outcome = await cluster.call(describeGroup, 'nobody', { passMs: 300 });
    t.like(outcome, { kind: 'refused', code: 'NO_LEADER' });
    t.deepEqual(cluster.missing, []);
  }
  await using whole = world('g0', 'g1');
  t.like(await whole.call(describeGroup, 'nobody'), { kind: 'refused', code: 'GROUP_NOT_FOUND' });
});

test('a shared topic is described without unavailable groups if the caller allows it', async (t) => {
  await using cluster = world('g0');
  const { clock, view, info, leaders, missing, call } = cluster;
  const both = { ...topic('both'), placement: placed(['g0', 'g1'], 1) };
  for (const leader of leaders.values()) leader.topics.set('both', both);
  view.set(...['g0', 'g1'].map((name) => ({ ...info(name), topics: new Map([['both', both]]) })));
  clock.advance(60_000);
  const whole = await call(describeTopic, 'both', { passMs: 9100, isPartial: false });
  t.like(whole, { kind: 'refused', code: 'NO_LEADER' });
  t.deepEqual(missing, []);
  t.like(await call(describeTopic, 'both'), { kind: 'done', value: { queues: [{ queueId: 0 }] } });
  t.deepEqual(missing, ['g1']);
  view.set(
    ...['g0', 'g1'].map((name) => ({ ...info(name), leader: undefined, topics: new Map([['both', both]]) })),
  );
  clock.advance(60_000);
  t.like(await call(describeTopic, 'both', { passMs: 9100 }), { kind: 'refused', code: 'NO_LEADER' });
  t.deepEqual(missing, ['g1'], 'no group is left to respond');
});

test('a message search does not wait long for a broker group that is down', async (t) => {
  await using cluster = world('g0');
  cluster.clock.advance(60_000);
  const wanted = { topic: 't', messageId: 'i', key: '', tag: '', fromMs: 0, toMs: 0, max: 1 };
  const search = { brokerGroup: 'g1', wanted, from: { position: 0, passed: 0 } };
  const outcome = await cluster.call(searchMessages, search, { passMs: 300 });
  t.like(outcome, { kind: 'refused', code: 'NO_LEADER' });
});

test('while a broker group is down, topics can be created, but none that it has', async (t) => {
  await using cluster = world('g0');
  const { clock, leaders, call } = cluster;
  clock.advance(60_000);
  t.like(await call(createTopic, topic('new'), { passMs: 300 }), { kind: 'done' });
  t.true(leaders.get('g0')?.topics.has('new'));
  const described = call(describeTopic, 'latest', { passMs: 9100 });
  t.like(
    await described,
    { kind: 'refused', code: 'NO_LEADER' },
    'it may have received one before it was discovered',
  );
  const taken = await call(createTopic, topic('known-in-g1'), { passMs: 9100 });
  t.like(taken, { kind: 'refused', code: 'NO_LEADER' });
  t.false(leaders.get('g0')?.topics.has('known-in-g1'));
});

test('a new topic avoids a broker group whose outage has outlasted the wait', async (t) => {
  await using cluster = world('g0');
  const { clock, view, info, leaders, call } = cluster;
  view.set(info('g0'), { ...info('g1'), topics: new Map() });
  clock.advance(5100);
  t.like(
    await call(createTopic, topic('new'), { passMs: 300 }),
    { kind: 'done' },
    'though g1 has fewer topics',
  );
  t.true(leaders.get('g0')?.topics.has('new'));
});

test('no topic is created while the topics of an unavailable broker group are unknown', async (t) => {
  await using cluster = world('g0');
  const { clock, view, info, leaders, call } = cluster;
  view.set(info('g0'), { ...info('g1'), topics: new Map(), hasUnknownTopics: true });
  clock.advance(60_000);
  const outcome = await call(createTopic, topic('new'), { passMs: 300 });
  t.like(outcome, { kind: 'refused', code: 'NO_LEADER' });
  t.regex(
    outcome.kind === 'refused' ? outcome.message : '',
    /whether topic new exists.*"g1" has no leader.*forget g1/,
  );
  t.false(leaders.get('g0')?.topics.has('new'));
  view.set(info('g0'));
  t.like(await call(createTopic, topic('new')), { kind: 'done' }, 'the group is forgotten');
});
