import test from 'ava';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { connect } from '../../src/client/index.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { defaultGroupSettings } from '../../src/model/groups.ts';
import { flotilla } from '../cli/flotilla.ts';
import { StompClient } from '../fronts/stomp/client.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { within } from '../support/wait.ts';

const sets = ['consumerGroups.idleExpiry=2s'];
const cluster = await startInProcess({ brokers: 1, groups: 2, segmentBytes: 4 << 20, stomp: true, sets });
const client = await connect({ addresses: cluster.namesrvAddresses });
const { admin } = client;
const run = (line: string) =>
  flotilla(line.split(' '), { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join() });

test.before(async () => {
  for (const address of [
    ...cluster.namesrvAddresses,
    ...cluster.brokers.map(({ clientAddress }) => clientAddress),
  ]) {
    using server = new AdminClient({ addresses: [address] });
    const isReady = async (): Promise<boolean> =>
      (await server.clusterStatus()).groups.filter(({ format }) => format === dataFormats.newest).length ===
      2;
    await within(60_000, isReady, `${address} knows both broker groups`);
  }
});

test.after.always(async () => {
  await client.close();
  await cluster.stop();
});

test('the CLI sets a retention, and asks before a shorter one expires messages', async (t) => {
  t.like(await run('topic create ledger --groups all --retention forever --max-backlog 1GiB'), { code: 0 });
  t.like(await run('produce ledger entry'), { code: 0 });
  const updated = await run(
    'topic update ledger --max-backlog-messages 5 --backlog-policy drop-oldest --json',
  );
  t.like(JSON.parse(updated.stdout), {
    retentionMs: 'forever',
    maxBacklogBytes: 2 ** 30,
    maxBacklogMessages: 5,
    backlogPolicy: 'drop-oldest',
  });
  t.like(await run('topic update ledger --retention 400d'), { code: 0 });
  const isOld = async (): Promise<boolean> =>
    (await admin.countMessagesBefore('ledger', new Date(Date.now() - 1000))) === 1;
  await within(60_000, isOld, 'the message is a second old');
  t.regex((await run('topic update ledger --retention 1s')).stderr, /1 message will expire.*pass --yes/s);
  t.is((await admin.topic('ledger')).config.retentionMs, 400 * 86_400_000);
  t.regex((await run('topic update ledger --retention default --yes')).stderr, /up to 1 message will expire/);
  t.is((await admin.topic('ledger')).config.retentionMs, undefined);
  t.regex((await run('topic update ledger --retention 0s')).stderr, /expected a duration/);
});

test('the CLI asks before a setting drops an existing backlog', async (t) => {
  await admin.createTopic({ name: 'clicks' });
  for (const body of ['a', 'b', 'c']) await client.send('clicks', body);
  t.like(await run('topic update clicks --max-backlog 10 --max-backlog-messages 2'), { code: 0 });
  t.regex(
    (await run('topic update clicks --backlog-policy drop-oldest')).stderr,
    /beyond 2 messages \(the topic stores 3 messages\) or 10 B .*pass --yes/s,
  );
  t.not((await admin.topic('clicks')).config.backlogPolicy, 'drop-oldest');
});

test("an older client's change keeps a consumer group's periods, and --defaults resets them", async (t) => {
  const set = await run('group set billing --dead-letter-retention forever --idle-expiry 7d --json');
  t.like(JSON.parse(set.stdout), { deadLetterRetention: 'forever', idleExpiry: '7d' });
  t.regex(set.stderr, /created consumer group "billing"/);
  using older = new AdminClient({ addresses: cluster.namesrvAddresses });
  await older.call('SetGroup', {
    group: 'billing',
    settings: { maxAttempts: 3, retryDelaysMs: [1000], consumeFrom: 'latest' },
  });
  t.like((await admin.group('billing')).settings, { maxAttempts: 3, deadLetterRetentionMs: Infinity });
  t.notRegex((await run('group set billing --defaults')).stderr, /created/);
  t.deepEqual((await admin.group('billing')).settings, defaultGroupSettings);
});

test('a pause applies in all broker groups, and other changes keep it', async (t) => {
  const group = 'held';
  await admin.createTopic({ name: 'held', brokerGroups: 'all' });
  t.regex((await run('group pause held')).stderr, /does not exist.*--create/s);
  t.deepEqual(JSON.parse((await run('group pause held --create --json')).stdout), { group, paused: true });
  using older = new AdminClient({ addresses: cluster.namesrvAddresses });
  await older.setGroup(group, { ...defaultGroupSettings, idleExpiryMs: Infinity });
  t.like(
    (await admin.groups()).find((one) => one.group === group),
    { paused: true },
  );
  for (let at = 0; at < 16; at += 1) await client.send('held', `m${at}`);
  await using consumer = client.consumer('held', { group });
  t.deepEqual(await consumer.receive({ waitMs: 300 }), []);
  t.like(await run('group resume held'), { code: 0 });
  let received = 0;
  await within(
    30_000,
    async () => (received += (await consumer.receive({ waitMs: 100 })).length) === 16,
    'the backlog arrives',
  );
});

test('a consumer group gives up a multi-group topic while it consumes another', async (t) => {
  const group = 'queue-jobs';
  await admin.updateGroup({ group, idleExpiryMs: Infinity });
  for (const topic of ['jobs', 'old-jobs']) {
    await admin.createTopic({ name: topic, brokerGroups: 'all' });
    await admin.resetGroup({ group, topic, to: 'earliest' });
  }
  const stomp = await StompClient.connect(t, cluster.brokers[0]?.stompAddress ?? '');
  await stomp.request('SUBSCRIBE', { id: 1, destination: '/queue/jobs', ack: 'client' });
  t.like(await run(`group delete ${group} --topic old-jobs --yes`), { code: 0 });
  t.regex(
    (await run(`group delete ${group} --topic old-jobs --yes`)).stderr,
    /no progress on topic old-jobs/,
  );
  stomp.send('SEND', { destination: '/queue/jobs' }, 'resize');
  t.deepEqual(await stomp.bodies(1), ['resize']);
  await t.throwsAsync(admin.deleteGroup(group, { topic: 'jobs' }), { code: 'CHANGE_REFUSED' });
  t.is((await admin.group(group)).queues.length, 16);
});

test('an idle durable subscription expires in every broker group, and a connected one does not', async (t) => {
  await admin.createTopic({ name: 'prices', brokerGroups: 'all' });
  const subscribe = async (name: string): Promise<StompClient> => {
    const stomp = await StompClient.connect(t, cluster.brokers[0]?.stompAddress ?? '', { 'client-id': name });
    await stomp.request('SUBSCRIBE', {
      id: 1,
      destination: '/topic/prices',
      'durable-subscription-name': name,
    });
    return stomp;
  };
  const groupOf = async (name: string): Promise<string | undefined> =>
    (await admin.groups()).find(({ group }) => group.startsWith(`jms-${name}-`))?.group;
  const [present, absent] = [await subscribe('present'), await subscribe('absent')];
  const [kept, expired] = [await groupOf('present'), await groupOf('absent')];
  await absent.request('DISCONNECT');
  present.send('SEND', { destination: '/topic/prices' }, 'missed');
  t.deepEqual(await present.bodies(1), ['missed']);
  await within(90_000, async () => (await groupOf('absent')) === undefined, 'the subscription expires');
  const returned = await subscribe('absent');
  t.not(await groupOf('absent'), expired);
  t.is(await groupOf('present'), kept);
  present.send('SEND', { destination: '/topic/prices' }, 'new');
  t.deepEqual(await returned.bodies(1), ['new']);
});

test('S54 a consumer group that only one broker group knows keeps its messages in all of them', async (t) => {
  const topics = ['invoices', 'unread'];
  for (const name of topics) await admin.createTopic({ name, brokerGroups: 'all', retentionMs: 1000 });
  await admin.updateGroup({ group: 'archive', idleExpiryMs: Infinity });
  using raw = new AdminClient({ addresses: cluster.namesrvAddresses });
  await raw.call('ResetGroup', {
    group: 'archive',
    topic: 'invoices',
    positions: [{ queueId: 0, queueOffset: 0 }],
  });
  for (const topic of topics) for (let i = 0; i < 40; i++) await client.send(topic, `m${i}`);
  const stored = async (topic: string): Promise<number> =>
    (await admin.topic(topic)).queues.reduce((sum, queue) => sum + queue.maxOffset - queue.minOffset, 0);
  await within(
    60_000,
    async () => (await stored('unread')) === 0,
    'the newer messages of the other topic expire',
  );
  t.is(await stored('invoices'), 40);
});
