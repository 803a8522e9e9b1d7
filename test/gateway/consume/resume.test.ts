import test, { type ExecutionContext } from 'ava';
import { Reader, Writer } from '../../../src/bytes/bytes.ts';
import { refused } from '../../../src/errors/outcome.ts';
import type { ClusterBackend } from '../../../src/gateway/backend.ts';
import { Feed, type FeedHost } from '../../../src/gateway/receive/feed.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import { send } from '../../../src/gateway/operations/send.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { clientKey } from '../../../src/model/identity/client-key.ts';
import { placed } from '../../../src/model/placement.ts';
import type { TopicConfig } from '../../../src/model/topics.ts';
import type { Credit, Resume } from '../../../src/proto/consume/requests.ts';
import type { Delivery } from '../../../src/store/api.ts';
import { messageEnd } from '../../../src/model/message/record-fields.ts';
import { bodyOf, plain, receiveRequest, sendGroup } from '../../store/support.ts';
import { TopicGroups } from '../forward/topic-groups.ts';

// The clocks of the stores stand still in these tests, so no lease expires: a lost batch is either resumed or never delivered.

const single: TopicConfig = { ...plain, type: 'FIFO', queues: 1 };
const shared: TopicConfig = { ...single, queues: 2, placement: placed(['g0', 'g1'], 7, 2) };
/** Message groups of `shared`, by the broker group that owns their queue. */
const accountIn = { g0: 'a', g1: 'b' } as const;
const timeoutMs = 15_000;

async function open(t: ExecutionContext, topic: TopicConfig): Promise<TopicGroups> {
  const groups = await TopicGroups.with(topic, topic.placement?.groups ?? ['g0']);
  t.teardown(() => groups[Symbol.asyncDispose]());
  return groups;
}

async function store(groups: TopicGroups, messageGroup: string, ...ids: readonly string[]): Promise<void> {
  const messages = ids.map((id) => ({ id, type: 2, messageGroup }));
  await groups.value(groups.gateway(), send, sendGroup(...messages));
}

/** A delivery may hold several records, one after the other. */
function bodiesOf(deliveries: readonly Delivery[]): readonly string[] {
  const bodies: string[] = [];
  for (const { record } of deliveries)
    for (let at = 0; at < record.length; at = messageEnd(record, at))
      bodies.push(bodyOf(record.subarray(at, messageEnd(record, at))));
  return bodies;
}

/** Leases what a broker group has as one batch of an earlier stream, which broke before it delivered the batch. */
async function loseBatch(groups: TopicGroups, name: string, batch: number): Promise<number> {
  const world = groups.world(name);
  const request = receiveRequest({ attemptId: `mine.${batch}`, invisibleMs: 60_000, runBytes: 2 ** 20 });
  const lost = await world.value<readonly Delivery[]>((reply) =>
    world.leader.receives.receive(request, reply),
  );
  return bodiesOf(lost).length;
}

type Stream = Partial<Credit & Pick<Resume, 'id' | 'epoch'> & Pick<FeedHost, 'failed'>>;

/** Opens the next stream of a client that has received only batch 1. Returns the bodies that the stream delivers. */
function resume(
  t: ExecutionContext,
  backend: ClusterBackend,
  {
    messages = 100,
    bytes = 2 ** 25,
    id = 'mine',
    epoch,
    failed = ({ message }) => t.fail(message),
  }: Stream = {},
): readonly string[] {
  const bodies: string[] = [];
  const { group, topic, filter, clientId } = receiveRequest();
  const subscription = {
    group,
    topic,
    filter,
    clientId,
    leaseMs: 60_000,
    resume: { id, arrived: [1], ...(epoch !== undefined && { epoch }) },
  };
  const feed = new Feed(backend, subscription, {
    authorize: () => undefined,
    isFull: () => false,
    deliver: ({ deliveries }) => {
      bodies.push(...bodiesOf(deliveries));
      return 0;
    },
    failed,
    threw: (error) => t.fail(String(error)),
  });
  t.teardown(() => feed.close());
  feed.grant({ messages, bytes });
  return bodies;
}

/** Runs the leaders until the condition holds or the test has waited long enough. */
async function runUntil(groups: TopicGroups, condition: () => boolean): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  await groups.until(() => condition() || performance.now() > endMs);
}

test('a lost batch is resumed although its broker group is the last to show a leader', async (t) => {
  const groups = await open(t, shared);
  await store(groups, accountIn.g1, 'lost');
  t.is(await loseBatch(groups, 'g1', 2), 1);
  await store(groups, accountIn.g0, 'other');
  // The gateway's clock is set back, so that its wait for the leader cannot time out on a slow machine.
  groups.skippedMs = -3_600_000;
  // A NameServer that has just restarted learns of one leader after the other.
  groups.leaderless.add('g1');
  groups.show();
  const bodies = resume(t, groups.gateway());
  for (let turn = 0; turn < 5; turn++) await groups.settle();
  groups.leaderless.clear();
  groups.show();
  await runUntil(groups, () => bodies.length === 2);
  t.deepEqual(bodies.toSorted(), ['lost', 'other']);
});

test('a resumed stream delivers from the other broker groups if one stays without a leader', async (t) => {
  const groups = await open(t, shared);
  await store(groups, accountIn.g0, 'other');
  groups.leaderless.add('g1');
  groups.show();
  const bodies = resume(t, groups.gateway());
  await runUntil(groups, () => bodies.length === 1);
  t.deepEqual(bodies, ['other']);
});

test('a lost batch is resumed although the first receives of the stream fail', async (t) => {
  const groups = await open(t, single);
  await store(groups, 'a', 'lost');
  // The receive for batch 2 was still waiting when the stream broke.
  t.is(await loseBatch(groups, 'g0', 3), 1);
  const gateway = groups.gateway();
  const call = gateway.call.bind(gateway);
  gateway.call = () => Promise.resolve(refused('NO_LEADER', 'no leader is known yet'));
  const bodies = resume(t, gateway);
  gateway.call = call;
  await runUntil(groups, () => bodies.length === 1);
  t.deepEqual(bodies, ['lost']);
});

for (const [unit, credit] of Object.entries({ bytes: { bytes: 4 }, messages: { messages: 1 } }))
  test(`a lost batch is resumed whole although the new stream asks for fewer ${unit}`, async (t) => {
    const groups = await open(t, single);
    await store(groups, 'a', 'a', 'b', 'c');
    t.is(await loseBatch(groups, 'g0', 2), 3);
    const bodies = resume(t, groups.gateway(), credit);
    await runUntil(groups, () => bodies.length === 3);
    t.deepEqual(bodies, ['a', 'b', 'c']);
  });

test('a resumed stream gets every batch that a half-open stream has lost, at its first attempt', async (t) => {
  const groups = await open(t, { ...plain, queues: 1 });
  const ids = Array.from({ length: 200 }, (_, at) => `m${at}`);
  const gateway = groups.gateway();
  for (const [at, id] of ids.entries()) {
    await groups.value(gateway, send, sendGroup({ id }));
    await loseBatch(groups, 'g0', at + 2);
  }
  const bodies = resume(t, gateway, { messages: 1000 });
  await runUntil(groups, () => bodies.length === ids.length);
  t.deepEqual(bodies.toSorted(), ids.toSorted());
  const leases = groups
    .world('g0')
    .store.state.topics.get(plain.name)
    ?.progress(receiveRequest().group, 0)?.leases;
  t.deepEqual(new Set([...(leases?.active.values() ?? [])].map(({ attempt }) => attempt)), new Set([1]));
});

for (const [hosts, topic] of Object.entries({ 'one broker group': single, 'two broker groups': shared }))
  test(`a resumed stream ends its predecessor on another server, with ${hosts}`, async (t) => {
    const groups = await open(t, topic);
    const ends: string[] = [];
    const old = resume(t, groups.gateway(), { epoch: 1, failed: ({ code }) => ends.push(code) });
    await runUntil(groups, () => groups.world('g0').leader.receives.waitingCount >= 4);
    const bodies = resume(t, groups.gateway(), { epoch: 2 });
    await runUntil(groups, () => ends.length > 0);
    t.is(ends[0], 'RESOURCE_LOCKED');
    await store(groups, 'a', 'a', 'b');
    await runUntil(groups, () => bodies.length === 2);
    t.deepEqual({ old, bodies }, { old: [], bodies: ['a', 'b'] });
  });

test('a late request of a replaced stream cannot take the batch that its client is handling', async (t) => {
  const groups = await open(t, single);
  await store(groups, 'a', 'a');
  const bodies = resume(t, groups.gateway(), { epoch: 2, messages: 1 });
  await runUntil(groups, () => bodies.length === 1);
  const late = receiveRequest({ attemptId: 'mine.2', epoch: 1 });
  t.like(await groups.request(groups.gateway(), receive, late), { code: 'RESOURCE_LOCKED' });
});

test("a resumed stream ends neither another user's stream nor one without an epoch", async (t) => {
  const groups = await open(t, single);
  resume(t, groups.gateway(), { id: clientKey('bob', 'mine'), epoch: 1 });
  resume(t, groups.gateway(), { id: clientKey('alice', 'mine') });
  resume(t, groups.gateway(), { id: clientKey('alice', 'mine'), epoch: 2 });
  const { receives } = groups.world('g0').leader;
  await runUntil(groups, () => receives.waitingCount === 12);
  t.is(receives.waitingCount, 12);
});

test("a stream's epoch is forwarded, but not to an older leader", (t) => {
  const forward = (format: number): number | undefined => {
    const writer = new Writer();
    receive.request.write(writer, receiveRequest({ epoch: 300 }), format);
    return receive.request.read(new Reader(writer.finish()), 'g0').epoch;
  };
  t.deepEqual([dataFormats.streamEpochs, dataFormats.streamEpochs - 1].map(forward), [300, undefined]);
});
