import test, { type ExecutionContext } from 'ava';
import { credentials, Server } from '@grpc/grpc-js';
import { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { createAdminService } from '../../../src/fronts/native/admin/admin.ts';
import { systemPlatform } from '../../../src/gateway/forward/grpc-streams.ts';
import { storedMessage } from '../../../src/model/message/stored-message.ts';
import { placed } from '../../../src/model/placement.ts';
import { messageRecord } from '../../../src/model/message/message-record.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { ScaledClock } from '../../support/scaled-clock.ts';
import { FakeLeader, record } from '../forward/fake-leader.ts';
import { FakeView, groupInfo, topic } from '../forward/harness.ts';
import { listenLocally } from '../../support/listen-locally.ts';
import { Gateway } from '../../../src/gateway/gateway.ts';

const names = ['g0', 'g1'];
const bothWithTopic = names.map((name) => groupInfo([], undefined, { name }));

/** The admin service of a process that leads two broker groups, or only the first of them. */
async function twoGroups(
  t: ExecutionContext,
  { view = bothWithTopic, led = names, clock = systemClock } = {},
): Promise<{ readonly admin: AdminClient; readonly leaders: readonly FakeLeader[] }> {
  const leaders = names.map((name) => new FakeLeader(name));
  const router = new FakeView(view).router({
    platform: systemPlatform(clock, credentials.createInsecure()),
    localLeader: (group) => (led.includes(group) ? leaders[names.indexOf(group)] : undefined),
  });
  const { definition, implementation } = createAdminService(new Gateway({ backend: router }));
  const server = new Server();
  server.addService(definition, implementation);
  const port = await listenLocally(server);
  const admin = new AdminClient({ addresses: [`127.0.0.1:${port}`], timeoutMs: 20_000 });
  t.teardown(async () => {
    admin[Symbol.dispose]();
    server.forceShutdown();
    await router[Symbol.asyncDispose]();
  });
  return { admin, leaders };
}

function stored(id: string, storedMs: number): Buffer {
  const bytes = record('t', id);
  bytes.writeUInt16LE(id.length, messageRecord.messageIdBytes);
  bytes.writeUInt32LE(storedMs, messageRecord.storeTimestamp);
  return bytes;
}

test('messages are searched for in all broker groups, by time and page by page', async (t) => {
  const { admin, leaders } = await twoGroups(t);
  leaders[0]?.found.push({ position: 1, record: stored('a', 1) }, { position: 2, record: stored('d', 4) });
  leaders[1]?.found.push({ position: 7, record: stored('b', 2) }, { position: 8, record: stored('c', 3) });
  const wanted = { topic: 't', messageId: 'i', key: 'k', tag: 'x', fromMs: 1, toMs: 2 ** 40, max: 2 };
  const pages: string[] = [];
  let after = '';
  do {
    const { messages, next, missing } = await admin.call('SearchMessages', { ...wanted, after });
    pages.push(messages.map((found) => found.brokerGroup + storedMessage(found.record).messageId).join());
    t.deepEqual(missing, []);
    after = next;
  } while (after !== '');
  t.deepEqual(pages, ['g0a,g1b', 'g1c,g0d']);
  const begin = { position: 0, passed: 0 };
  t.deepEqual(leaders[1]?.searches[0], { brokerGroup: 'g1', wanted, from: begin });
  for (const bad of ['g0', 'g0:1', 'g0:x:1'])
    await t.throwsAsync(admin.call('SearchMessages', { ...wanted, after: bad }), {
      code: 'INVALID_ARGUMENT',
    });
  await t.throwsAsync(admin.call('SearchMessages', { ...wanted, topic: 'none', after: '' }), {
    code: 'TOPIC_NOT_FOUND',
  });
});

test.serial('a broker group that is down is named when it may have messages of the topic', async (t) => {
  const shared = { ...topic('t'), placement: placed(names, 1) };
  const view = [
    { ...groupInfo([], undefined), topics: new Map([['t', shared]]) },
    { ...groupInfo([], undefined, { name: 'g1', topics: [] }), hasUnknownTopics: true },
  ];
  const { admin, leaders } = await twoGroups(t, { view, led: ['g0'], clock: new ScaledClock(10) });
  leaders[0]?.found.push({ position: 1, record: stored('a', 1) });
  const wanted = { messageId: 'a', key: '', tag: '', fromMs: 0, toMs: 0, max: 2, after: '' };
  const found = await admin.call('SearchMessages', { ...wanted, topic: 't' });
  t.like(found, { messages: [{ brokerGroup: 'g0' }], missing: ['g1'] });
});

test('a trace merges the results of all broker groups', async (t) => {
  const { admin, leaders } = await twoGroups(t);
  const common = { topic: 't', group: 'c', clientId: 'c1', broker: 'a', term: 3, position: 2 ** 40 };
  const step = { ...common, step: 'delivered', attempt: 2, queueId: 0, queueOffset: 5 } as const;
  const consumption = {
    topic: 't',
    queueId: 0,
    queueOffset: 5,
    group: 'c',
    state: 'inHand',
    attempts: 2,
  } as const;
  const times = [
    [1, 3],
    [2, undefined],
  ] as const;
  for (const [at, leader] of leaders.entries()) {
    const steps = (times[at] ?? []).map((atMs) => ({ ...step, atMs, untilMs: atMs, brokerGroup: `g${at}` }));
    leader.trace = { steps, consumption: [consumption], gaps: [`gap ${at}`] };
  }
  const { steps, ...rest } = await admin.traceMessage('m', 't');
  t.deepEqual(
    steps.map(({ atMs, brokerGroup }) => [atMs, brokerGroup]),
    [
      [1, 'g0'],
      [2, 'g1'],
      [undefined, 'g1'],
      [3, 'g0'],
    ],
  );
  t.deepEqual(steps[0], { ...step, atMs: 1, untilMs: 1, brokerGroup: 'g0' });
  t.deepEqual(rest, { consumption: [consumption, consumption], gaps: ['gap 0', 'gap 1'] });
});

test('a trace lists the sync before the delivery, even if only a later entry proves the sync', async (t) => {
  const { admin, leaders } = await twoGroups(t);
  const place = {
    topic: 't',
    queueId: 0,
    queueOffset: 0,
    brokerGroup: 'g0',
    broker: 'a',
    term: 1,
    position: 0,
  };
  const common = { ...place, group: '', clientId: '', attempt: 0, untilMs: undefined };
  const times = [
    ['stored', 10],
    ['synced', 900],
    ['delivered', 12],
    ['acknowledged', 900],
  ] as const;
  for (const [at, leader] of leaders.entries()) {
    const steps = at === 0 ? times.map(([step, atMs]) => ({ ...common, step, atMs })) : [];
    leader.trace = { steps, consumption: [], gaps: [] };
  }
  t.deepEqual(
    (await admin.traceMessage('m', 't')).steps.map(({ step, atMs }) => `${step} ${atMs}`),
    ['stored 10', 'synced 12', 'delivered 12', 'acknowledged 900'],
  );
});
