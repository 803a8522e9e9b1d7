import test, { type ExecutionContext } from 'ava';
import { Server } from '@grpc/grpc-js';

import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { createAdminService } from '../../../src/fronts/native/admin/admin.ts';
import type { LocalReplica } from '../../../src/gateway/admin/local-replica.ts';
import { done, refused, unknown } from '../../../src/errors/outcome.ts';
import type { MemberService } from '../../../src/gateway/admin/members.ts';
import { FakeLeader, record } from '../forward/fake-leader.ts';
import { FakeView, groupInfo, topic } from '../forward/harness.ts';
import type { BrokerStatus } from '../../../src/model/brokers.ts';
import { messageRecord } from '../../../src/model/message/message-record.ts';
import type { GroupMembers, Survivor } from '../../../src/model/members.ts';
import { listenLocally } from '../../support/listen-locally.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';
import { membersFrom } from '../../../src/proto/admin-wire.ts';

const brokerStatus: BrokerStatus = {
  name: 'a',
  group: 'g0',
  role: 'leader',
  term: 3,
  leader: 'a',
  lastIndex: 2 ** 40,
  durableIndex: 4,
  commitIndex: 3,
  appliedIndex: 2,
  seeding: { fromBroker: 'broker-1', doneBytes: 3, totalBytes: 9 },
  floorIndex: 0,
  disk: undefined,
  archive: { url: 's3://bucket', lagMs: 250, bytes: 2 ** 40 },
  durability: 'page-cache',
  faulty: false,
  damagedRanges: 3,
  ready: true,
  membership: 'voter',
  problems: [],
  clockMs: 1_800_000_000_000,
  version: '1.2.3',
  startedAtMs: 1_700_000_000_000,
  diskUsedPercent: 78,
  storeTimeLeadMs: 28_800_000,
  notices: ['a quota is nearly used up'],
  sendLatency: { p50Ms: 0.5, p99Ms: 7 },
  clients: { count: 2, ids: ['x', 'y'] },
  diagnostics: undefined,
};

function stored(topicName: string, id: string): Buffer {
  const bytes = record(topicName, id);
  bytes.writeUInt16LE(id.length, messageRecord.messageIdBytes);
  bytes.writeUInt32LE(7, messageRecord.queueOffset);
  return bytes;
}

const extent = {
  cluster: 'test',
  group: 'g0',
  segmentBytes: 2 ** 30,
  format: 2,
  floor: Buffer.from('floor'),
  endIndex: 2 ** 40,
  hasArchive: true,
};

const replica: LocalReplica = {
  group: 'g0',
  status: () => Promise.resolve(brokerStatus),
  readQueue: (name, queueId, from, max) =>
    Promise.resolve(queueId === 1 && from === 2 && max === 3 ? [stored(name, 'id-1')] : []),
  relocateArchive: () => Promise.resolve(done({ url: '' })),
  describeLog: () => Promise.resolve(done(extent)),
  readLog: (part) => Promise.resolve(Buffer.from(JSON.stringify(part))),
};

async function serve(t: ExecutionContext, local?: LocalReplica, members?: MemberService): Promise<string> {
  const leader = new FakeLeader();
  leader.topics.set('t', topic('t'));
  const router = new FakeView([{ ...groupInfo([], undefined), leader: 'a' }]).router({
    localLeader: () => leader,
  });
  const gateway = new Gateway({
    backend: router,
    local: { ...(local && { replica: local }), ...(members && { members }) },
  });
  const caller = gateway.authenticate(undefined, { protocol: 'grpc', address: 'client:1' });
  if (caller.kind === 'done') for (const id of ['x', 'y']) caller.value.clients.markBusy(id);
  const { definition, implementation } = createAdminService(gateway);
  const server = new Server();
  server.addService(definition, implementation);
  const port = await listenLocally(server);
  t.teardown(async () => {
    server.forceShutdown();
    await router[Symbol.asyncDispose]();
  });
  return `127.0.0.1:${port}`;
}

function client(t: ExecutionContext, ...addresses: string[]): AdminClient {
  const admin = new AdminClient({ addresses, timeoutMs: 20_000 });
  t.teardown(() => admin[Symbol.dispose]());
  return admin;
}

test('topics are created, listed, described and deleted', async (t) => {
  const admin = client(t, await serve(t));
  const fifo = { name: 'orders', type: 'FIFO', queues: 3, permission: 'READ' } as const;
  t.deepEqual(await admin.createTopic(fifo), fifo);
  t.deepEqual(await admin.listTopics(), [fifo, topic('t')]);
  t.deepEqual(await admin.describeTopic('orders'), {
    config: fifo,
    pending: 7,
    expired: 3,
    queues: [{ queueId: 0, minOffset: 0, maxOffset: 2 ** 40 }],
  });
  await admin.deleteTopic('orders');
  await t.throwsAsync(admin.deleteTopic('orders'), { code: 'TOPIC_NOT_FOUND' });
  await t.throwsAsync(admin.describeTopic('orders'), { code: 'TOPIC_NOT_FOUND' });
});

test('a topic update keeps the settings that it omits', async (t) => {
  const admin = client(t, await serve(t));
  const quotas = { maxSendRate: 100, maxSendBytes: 2 ** 40 };
  const limited = await admin.createTopic({ ...topic('limited'), unconsumed: 'drop', ...quotas });
  t.deepEqual(limited, { ...topic('limited'), unconsumed: 'drop', ...quotas });
  t.deepEqual(await admin.updateTopic({ name: 'limited', queues: 9, maxSendRate: 0, type: 'NORMAL' }), {
    ...topic('limited'),
    queues: 9,
    unconsumed: 'drop',
    maxSendBytes: 2 ** 40,
  });
  const changed = await admin.updateTopic({ name: 'limited', permission: 'READ', unconsumed: 'keep' });
  t.deepEqual(changed, { ...topic('limited'), queues: 9, permission: 'READ', maxSendBytes: 2 ** 40 });
  t.deepEqual((await admin.describeTopic('limited')).config, changed);
  await t.throwsAsync(admin.updateTopic({ name: 'nothing', queues: 2 }), { code: 'TOPIC_NOT_FOUND' });
  await t.throwsAsync(admin.updateTopic({ name: 'limited', queues: 1025 }), { code: 'INVALID_ARGUMENT' });
});

test('bad settings are refused with the field that is wrong', async (t) => {
  const admin = client(t, await serve(t));
  await t.throwsAsync(admin.createTopic({ ...topic('x'), queues: 0 }), {
    code: 'INVALID_ARGUMENT',
    message: /queues/,
  });
  await t.throwsAsync(admin.createTopic(topic('a b')), { code: 'INVALID_ARGUMENT', message: /topic name/ });
  // As for clients, the naming rules apply to the name without its namespace.
  const long = `tenant%${'n'.repeat(127)}`;
  t.is((await admin.createTopic(topic(long))).name, long);
  for (const name of [`${long}n`, 'tenant%', 'tenant%TBW102'])
    await t.throwsAsync(admin.createTopic(topic(name)), { code: 'INVALID_ARGUMENT', message: /topic name/ });
});

test('consumer groups and the cluster are described', async (t) => {
  const admin = client(t, await serve(t));
  const group = await admin.describeGroup('c');
  t.deepEqual(group.queues, [
    { topic: 't', queueId: 1, committedOffset: 2, maxOffset: 300, lag: 200, leased: 4 },
  ]);
  t.deepEqual(group.subscriptions, [{ topic: 't', filter: 'sql a > 1', clientId: 'c1' }]);
  await t.throwsAsync(admin.describeGroup('nobody'), { code: 'GROUP_NOT_FOUND' });
  const view = await admin.clusterStatus();
  t.like(view, { clusterName: 'test', groups: [{ name: 'g0', term: 1, leader: 'a', brokers: [] }] });
  t.deepEqual([...(view.groups[0]?.topics.values() ?? [])], [topic('t')]);
});

test('a broker reports its state and reads its own replica', async (t) => {
  const admin = client(t, await serve(t, replica));
  t.deepEqual(await admin.brokerStatus(), brokerStatus);
  const [message, ...more] = await admin.readQueue('t', 1, { offset: 2, maxMessages: 3 });
  t.deepEqual(more, []);
  t.like(message, { topic: 't', messageId: 'id-1', queueOffset: 7, queueId: 0 });
  t.is(message?.message.toString(), 'id-1');
});

test('a process without a replica reports that it has none', async (t) => {
  const admin = client(t, await serve(t));
  await t.throwsAsync(admin.brokerStatus(), { code: 'INVALID_ARGUMENT', message: /no replica/ });
  await t.throwsAsync(admin.readQueue('t', 0, { offset: 0, maxMessages: 1 }), { code: 'INVALID_ARGUMENT' });
});

test('the client tries the next address, and lists them all if none responds', async (t) => {
  const dead = '127.0.0.1:1';
  t.is((await client(t, dead, await serve(t)).listTopics()).length, 1);
  await t.throwsAsync(client(t, dead).listTopics(), { code: 'UNREACHABLE', message: /127\.0\.0\.1:1/ });
});

const groupMembers: GroupMembers = {
  peakVoters: 3,
  group: 'g0',
  term: 4,
  leader: 'a',
  version: 7,
  index: 2 ** 40,
  committed: true,
  commitIndex: 2 ** 41,
  lastIndex: 2 ** 42,
  format: 1,
  members: [
    {
      name: 'b',
      role: 'learner',
      site: 'dr',
      isStandby: true,
      address: undefined,
      diskId: undefined,
      seenDiskId: 'disk',
      leads: false,
      state: 'seed',
      matchIndex: 1,
      lagEntries: 2,
      lagBytes: 2 ** 43,
      lagMs: 80,
      lastContactMs: 3,
      alive: true,
      busy: true,
      caughtUp: false,
      stalledMs: 20_000,
      knownFormat: 2,
      mode: 'drained',
    },
  ],
};

const survivor: Survivor = {
  broker: 'c',
  site: 'dr',
  archiveUrl: 'file:///archive',
  lastIndex: 7,
  lastTerm: 3,
  durableIndex: 6,
  announcedIndex: 9,
  newestMs: 1000,
  voters: [
    { name: 'a', answers: false },
    { name: 'c', answers: true },
  ],
  obstacle: 'its disk failed',
};

function memberService(requests: unknown[]): MemberService {
  const respond = (...request: readonly unknown[]) => {
    requests.push(request);
    return Promise.resolve(done(groupMembers));
  };
  return {
    group: 'g0',
    members: () => Promise.resolve(done(groupMembers)),
    transferLeader: async (target) => {
      requests.push(target);
      return target === 'x' ? unknown('not yet') : done(target ?? 'best');
    },
    add: async (member) => respond('add', member),
    promote: async (name) =>
      name === 'b' ? respond('promote', name) : refused('CHANGE_PENDING', 'it is still catching up'),
    remove: async (name, options) => respond('remove', name, options),
    setMode: async (name, mode) => respond('mode', name, mode),
    finalizeUpgrade: async (format) => respond('finalize', format),
    survivor: () => Promise.resolve(done(survivor)),
    acceptRollback: () => Promise.resolve(done(null)),
    recover: () => {
      requests.push('recover');
      return Promise.resolve(done({ ...survivor, newestMs: undefined, obstacle: undefined }));
    },
  };
}

test('members are listed and changed, with all details known to the leader', async (t) => {
  const requests: unknown[] = [];
  const admin = client(t, await serve(t, replica, memberService(requests)));
  t.deepEqual(await admin.groupMembers('g0'), groupMembers);
  t.deepEqual(
    membersFrom(await admin.call('AddMember', { group: 'g0', name: 'b', address: 'h:1' })),
    groupMembers,
  );
  t.deepEqual(membersFrom(await admin.call('PromoteMember', { group: 'g0', name: 'b' })), groupMembers);
  await admin.removeMember('g0', 'b', { force: true });
  t.deepEqual(
    membersFrom(await admin.call('SetMemberMode', { group: 'g0', name: 'b', mode: 'drained' })),
    groupMembers,
  );
  t.deepEqual(membersFrom(await admin.call('FinalizeUpgrade', { group: 'g0', format: 2 })), groupMembers);
  t.is(await admin.transferLeader('g0', undefined), 'best');
  t.is(await admin.transferLeader('g0', 'c'), 'c');
  t.deepEqual(requests, [
    ['add', { name: 'b', address: 'h:1' }],
    ['promote', 'b'],
    ['remove', 'b', { force: true }],
    ['mode', 'b', 'drained'],
    ['finalize', 2],
    undefined,
    'c',
  ]);
});

test('a broker reports its remaining data, and recovers alone only on request', async (t) => {
  const requests: unknown[] = [];
  const admin = client(t, await serve(t, replica, memberService(requests)));
  t.deepEqual(await admin.survivor('g0'), survivor);
  t.deepEqual(requests, []);
  t.like(await admin.recoverGroup('g0'), { broker: 'c', newestMs: undefined, obstacle: undefined });
  t.deepEqual(requests, ['recover']);
});

test('a log is described and read by its broker group only', async (t) => {
  const admin = client(t, await serve(t, replica));
  t.deepEqual(await admin.logExtent('g0'), extent);
  const part = { of: 'state', position: 2 ** 40, offset: 3, bytes: 4 } as const;
  t.deepEqual(JSON.parse((await admin.readLog('g0', part)).toString()), part);
  const entries = { of: 'log', index: 7, bytes: 4 } as const;
  t.deepEqual(JSON.parse((await admin.readLog('g0', entries)).toString()), entries);
  await t.throwsAsync(admin.readLog('g1', part), { code: 'INVALID_ARGUMENT', message: /group "g0"/ });
  await t.throwsAsync(admin.logExtent('g1'), { code: 'INVALID_ARGUMENT', message: /group "g0"/ });
});

test('a refused membership change reports the reason', async (t) => {
  const requests: unknown[] = [];
  const admin = client(t, await serve(t, replica, memberService(requests)));
  await t.throwsAsync(admin.call('PromoteMember', { group: 'g0', name: 'c' }), {
    code: 'CHANGE_PENDING',
    message: /catching up/,
  });
  await t.throwsAsync(admin.transferLeader('g0', 'x'), { code: 'OUTCOME_UNKNOWN' });
  await t.throwsAsync(admin.groupMembers('g1'), { code: 'INVALID_ARGUMENT', message: /group "g0"/ });
  await t.throwsAsync(admin.call('AddMember', { group: 'g0', name: 'a b', address: 'h:1' }), {
    code: 'INVALID_ARGUMENT',
  });
  await t.throwsAsync(admin.call('AddMember', { group: 'g0', name: 'b', address: 'h' }), {
    code: 'INVALID_ARGUMENT',
  });
  await t.throwsAsync(client(t, await serve(t)).groupMembers('g0'), { code: 'INVALID_ARGUMENT' });
  const follower: MemberService = {
    ...memberService(requests),
    members: () => Promise.resolve(refused('NOT_LEADER', '"b" does not lead group "g0"; "a" does')),
  };
  const away = client(t, await serve(t, replica, follower));
  await t.throwsAsync(away.groupMembers('g0'), { code: 'NOT_LEADER', message: /"a" does/ });
});

test('both kinds of consumer group settings round-trip, and others are refused', async (t) => {
  const admin = client(t, await serve(t));
  const growing = { kind: 'exponential', initialMs: 100, maxMs: 2 ** 25, multiplier: 1.25 } as const;
  for (const retry of [growing, { kind: 'list', delaysMs: [5, 43_200_000] } as const]) {
    const settings = { maxAttempts: 3, consumeFrom: 'latest', retry } as const;
    await admin.setGroup('c', settings);
    t.deepEqual((await admin.describeGroup('c')).settings, settings);
  }
  const bad = { maxAttempts: 3, consumeFrom: 'latest', retry: { kind: 'list', delaysMs: [] } } as const;
  await t.throwsAsync(admin.setGroup('c', bad), { code: 'INVALID_ARGUMENT' });
  const good = { ...bad, retry: growing };
  for (const name of ['a b', 'DEFAULT_CONSUMER', 'tenant%DEFAULT_CONSUMER'])
    await t.throwsAsync(admin.setGroup(name, good), { code: 'INVALID_ARGUMENT', message: /group name/ });
  t.deepEqual(await admin.listGroups(), [
    { group: 'c', configured: true, topics: 1, lag: 2 ** 40, leased: 2, lagMs: 2 ** 33 },
  ]);
  await admin.deleteGroup('c');
  t.is((await admin.describeGroup('c')).settings.maxAttempts, 17);
  const letters = { group: 'c', topic: '%DLQ%c', brokerGroup: 'g0', queueId: 0, from: 3, end: 7, left: 4 };
  t.deepEqual(await admin.listDeadLetters(), [letters]);
  const total = { name: 't', sent: 2 ** 40, stored: 5, groups: [{ group: 'c', lag: 2 }] };
  t.deepEqual(await admin.topicTotals('g0'), [total]);
  const step = { topic: '%DLQ%c', brokerGroup: 'g0', queueId: 0, from: 3, until: 7, max: 2, to: '' };
  t.deepEqual(await admin.redrive({ ...step, dryRun: false }), {
    isGroupOnly: false,
    moved: 2,
    skipped: 1,
    next: 6,
    problem: 'no topic',
  });
});
