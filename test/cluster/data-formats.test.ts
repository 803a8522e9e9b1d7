import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { messageIdOf } from '../../chaos/client/messages.ts';
import { ClassicClient } from '../../src/classic-client/client.ts';
import { queryOffset } from '../../src/classic-client/requests/consume.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { connect } from '../../src/client/index.ts';
import { readIdentity } from '../../src/commitlog/open/identity.ts';
import { dataFormats } from '../../src/model/data-formats.ts';
import { plainDialer, signingDialer } from '../../src/net/dialer.ts';
import { repoRoot } from '../../src/proto/loader.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { flotilla as runCli } from '../cli/flotilla.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';
import { StompClient } from '../fronts/stomp/client.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

const root = { accessKey: 'root', secretKey: 'secret-of-the-root-user' };

/**
 * Starts single-broker groups on data written by an earlier build in the given data format. The data has messages (some
 * acknowledged), a user and a rule.
 */
async function start(t: ExecutionContext, format: number, groups: number) {
  const dataDir = tempDir(t);
  const fixture = join(repoRoot, `test/cluster/fixtures/data-format-${format}.tgz`);
  execFileSync('tar', ['-xzf', fixture, '-C', dataDir]);
  const file = (name: string, text: string): string => {
    writeFileSync(join(dataDir, name), text);
    return join(dataDir, name);
  };
  const cluster = await startInProcess({
    brokers: 1,
    groups,
    dataDir,
    segmentBytes: 1 << 20,
    mqtt: format >= dataFormats.sessions,
    stomp: format >= dataFormats.sessions,
    sets: [
      'auth.enabled=true',
      `auth.adminFile=${file('admin.key', `${root.accessKey}:${root.secretKey}`)}`,
      `auth.secretsKeyFile=${file('secrets.key', '01'.repeat(32))}`,
    ],
  });
  t.teardown(() => cluster.stop());
  const addresses = cluster.brokers.map(({ clientAddress }) => clientAddress);
  const flotilla = await connect({ addresses, credentials: root });
  t.teardown(() => flotilla.close());
  const read = async (topic: string): Promise<readonly string[]> => {
    const values: string[] = [];
    for await (const { value } of flotilla.reader(topic)) values.push(value.toString());
    return values;
  };
  const formats = (): readonly number[] =>
    cluster.brokers.map(({ dataDir: dir }) => readIdentity({ disk: systemDisk, dir }).format);
  return { brokers: cluster.brokers, addresses, flotilla, read, formats };
}

function numbered(word: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${word} ${at}`);
}

/** Release 0.1.0 stored five messages, of which a consumer group acknowledged two. */
test('format 1 data opens intact, and keeps its format until the upgrade is finalized', async (t) => {
  const { flotilla, read, formats } = await start(t, dataFormats.first, 1);
  const { admin } = flotilla;
  t.deepEqual(
    await read('orders'),
    [0, 1, 2, 3, 4].map((at) => messageIdOf('order', at)),
  );
  t.like(await admin.group('billing'), { queues: [{ committedOffset: 2, lag: 3 }] });
  t.like(await admin.users.list(), [{ name: 'alice', rules: [{ name: 'orders', actions: ['pub'] }] }]);

  t.deepEqual(formats(), [dataFormats.first]);
  await admin.members.finalizeUpgrade(dataFormats.newest);
  t.deepEqual(formats(), [dataFormats.newest]);
});

/** Messages of all types, single ones and packs, and dead letters. */
test('format 2 data opens intact, and the older release can open it until the upgrade is finalized', async (t) => {
  const { addresses, flotilla, read, formats } = await start(t, dataFormats.packs, 1);
  using admin = new AdminClient({
    addresses,
    dialer: signingDialer(plainDialer, { ...root, secretKey: Buffer.from(root.secretKey) }),
  });
  const topics = (await admin.listTopics()).map(({ name, type, queues }) => `${name} ${type} ${queues}`);
  t.deepEqual(topics, [
    '%DLQ%billing NORMAL 1',
    'accounts FIFO 2',
    'alerts PRIORITY 1',
    'orders NORMAL 2',
    'payments TRANSACTION 1',
    'reminders DELAY 1',
  ]);
  const billing = await admin.describeGroup('billing');
  t.is(billing.settings.maxAttempts, 5);
  t.deepEqual(
    billing.queues.map(({ committedOffset, lag }) => [committedOffset, lag]),
    [
      [8, 12],
      [0, 0],
    ],
  );
  t.like(await admin.listUsers(), [{ name: 'alice', rules: [{ name: 'orders', actions: ['pub'] }] }]);

  t.deepEqual(await read('orders'), numbered('order', 20));
  t.deepEqual(await read('accounts'), numbered('step', 5));
  t.deepEqual(await read('%DLQ%billing'), ['order 6', 'order 7']);
  await flotilla.send('orders', 'one more');

  t.deepEqual(formats(), [dataFormats.packs]);
  await admin.call('FinalizeUpgrade', { group: 'g0', format: dataFormats.newest });
  t.deepEqual(formats(), [dataFormats.newest]);
  t.is((await read('orders')).length, 21);
});

/** A topic that both share, one that was just spread, and a drained broker. */
test('format 3 data opens intact; broker groups get modes once all upgrades are finalized', async (t) => {
  const { flotilla, read, formats, addresses } = await start(t, dataFormats.spread, 2);
  const { admin } = flotilla;
  const hasLeader = async (): Promise<boolean> =>
    (await admin.cluster()).groups.filter(({ leader }) => leader !== undefined).length === 2;
  await within(60_000, hasLeader, 'both groups have a leader');
  const topics = await admin.topics();
  t.deepEqual(
    topics.map(({ name, placement }) => [name, placement?.groups.length]),
    [
      ['clicks', 2],
      ['orders', 2],
    ],
  );
  t.deepEqual((await read('clicks')).toSorted(), numbered('click', 20).toSorted());
  t.deepEqual(await read('orders'), numbered('order', 5));
  const { settings, queues } = await admin.group('billing');
  t.is(settings.maxAttempts, 5);
  t.is(
    queues.reduce((sum, { lag }) => sum + lag, 0),
    12,
  );
  t.like(await admin.users.list(), [{ name: 'alice', rules: [{ name: 'orders', actions: ['pub'] }] }]);
  t.like(await admin.members.list({ brokerGroup: 'g1' }), { members: [{ mode: 'drained' }] });

  using client = new AdminClient({
    addresses,
    dialer: signingDialer(plainDialer, { ...root, secretKey: Buffer.from(root.secretKey) }),
  });
  t.deepEqual(formats(), [dataFormats.spread, dataFormats.spread]);
  await t.throwsAsync(client.setBrokerGroupMode('g1', 'draining'), { code: 'CHANGE_PENDING' });
  for (const brokerGroup of ['g0', 'g1'])
    await admin.members.finalizeUpgrade(dataFormats.newest, { brokerGroup });
  const isKnown = async (): Promise<boolean> =>
    (await admin.cluster()).groups.every(({ format }) => format === dataFormats.newest);
  await within(60_000, isKnown, 'the NameServer knows the new format');
  await client.setBrokerGroupMode('g1', 'draining');
  const isDraining = async (): Promise<boolean> =>
    (await admin.cluster()).groups.find(({ name }) => name === 'g1')?.mode === 'draining';
  await within(60_000, isDraining, 'all processes see that the broker group is draining');
});

/** A FIFO topic that both share; a consumer group has handled the first of six messages of each account. */
test('format 4 data opens intact; a shared FIFO topic gets more queues once all upgrades are finalized', async (t) => {
  const { flotilla, read, formats } = await start(t, dataFormats.moves, 2);
  const { admin } = flotilla;
  const hasLeader = async (): Promise<boolean> =>
    (await admin.cluster()).groups.filter(({ leader }) => leader !== undefined).length === 2;
  await within(60_000, hasLeader, 'both groups have a leader');
  t.deepEqual((await read('clicks')).toSorted(), numbered('click', 20).toSorted());
  const { queues } = await admin.group('billing');
  t.is(
    queues.reduce((sum, { lag }) => sum + lag, 0),
    20,
  );

  t.deepEqual(formats(), [dataFormats.moves, dataFormats.moves]);
  await t.throwsAsync(admin.updateTopic({ name: 'accounts', queues: 8 }), { code: 'CHANGE_PENDING' });
  for (const brokerGroup of ['g0', 'g1'])
    await admin.members.finalizeUpgrade(dataFormats.newest, { brokerGroup });
  const isKnown = async (): Promise<boolean> =>
    (await admin.cluster()).groups.every(({ format }) => format === dataFormats.newest);
  await within(60_000, isKnown, 'the NameServer knows the new format');
  t.is((await admin.updateTopic({ name: 'accounts', queues: 8 })).queues, 8);

  const accounts = ['a', 'b', 'c', 'd'];
  for (const account of accounts) await flotilla.send('accounts', `${account} 6`, { messageGroup: account });
  const got: string[] = [];
  const signal = AbortSignal.timeout(100_000);
  flotilla
    .consumer('accounts', { group: 'billing', signal })
    .run(({ value }) => void got.push(value.toString()))
    .catch(() => undefined);
  await within(60_000, () => got.length >= 24, 'all remaining messages are delivered');
  for (const account of accounts)
    t.deepEqual(
      got.filter((text) => text.startsWith(account)),
      numbered(account, 7).slice(1),
      'order is preserved across the change',
    );
});

/** A shared FIFO topic in its cooldown: it grew from 4 to 8 queues after the third of five messages of each account. The first is consumed. */
test('format 5 data opens intact, even in the middle of a cooldown', async (t) => {
  const { flotilla, read, formats } = await start(t, dataFormats.growth, 2);
  const { admin } = flotilla;
  const hasLeader = async (): Promise<boolean> =>
    (await admin.cluster()).groups.filter(({ leader }) => leader !== undefined).length === 2;
  await within(60_000, hasLeader, 'both groups have a leader');
  t.deepEqual((await read('orders')).toSorted(), numbered('order', 5));
  t.like((await admin.topic('accounts')).config, { queues: 8, placement: { groups: ['g0', 'g1'] } });

  t.deepEqual(formats(), [dataFormats.growth, dataFormats.growth]);
  for (const brokerGroup of ['g0', 'g1'])
    await admin.members.finalizeUpgrade(dataFormats.newest, { brokerGroup });
  t.deepEqual(formats(), [dataFormats.newest, dataFormats.newest]);

  const got: string[] = [];
  const consumer = flotilla.consumer('accounts', { group: 'billing' });
  const running = consumer.run(({ value }) => void got.push(value.toString()));
  await within(60_000, () => got.length >= 16, 'the backlog is consumed');
  await consumer.close();
  await running;
  for (const account of ['a', 'b', 'c', 'd'])
    t.deepEqual(
      got.filter((text) => text.startsWith(account)),
      numbered(account, 5).slice(1),
    );
});

/**
 * Release 0.3.0 stored classic messages and an offset, audit records, a retained message, and a backlog for an MQTT session, a shared
 * subscription and a durable subscription. A selector consumed the second of three tasks. The sessions expire after 100 years.
 */
test('format 6 data is upgraded intact, with the state of classic, MQTT and STOMP clients', async (t) => {
  const { brokers, flotilla, read, formats } = await start(t, dataFormats.sessions, 1);
  const { clientAddress = '', mqttAddress = '', stompAddress = '' } = brokers[0] ?? {};
  const { admin } = flotilla;
  t.deepEqual(formats(), [dataFormats.sessions]);
  const retention = { name: 'orders', retentionMs: Infinity };
  await t.throwsAsync(admin.updateTopic(retention), { code: 'CHANGE_PENDING', message: /finalize-upgrade/ });
  await admin.members.finalizeUpgrade(dataFormats.newest);
  t.like(await admin.updateTopic(retention), retention);
  t.deepEqual(await read('orders'), numbered('order', 5));
  t.like(await admin.users.list(), [{ name: 'alice', rules: [{ name: 'orders', actions: ['pub'] }] }]);
  t.like((await admin.auditLog({ action: 'user' })).records, [{ user: 'root', outcome: 'done' }]);

  using classic = new ClassicClient({ credentials: root, timeoutMs: 60_000 });
  t.is(await classic.call(clientAddress, queryOffset('billing', { topic: 'orders', queueId: 0 })), 2);

  const session = { username: root.accessKey, password: root.secretKey, clean: false };
  const app = await connectClient(t, mqttAddress, { clientId: 'app', ...session });
  t.deepEqual(await app.take(1), ['status online']);
  await app.mqtt.subscribeAsync('config', { qos: 1 });
  t.deepEqual(await app.take(1), ['config v1']);
  const worker = await connectClient(t, mqttAddress, { clientId: 'worker', ...session });
  t.deepEqual(await worker.take(1), ['jobs resize']);

  const login = { login: root.accessKey, passcode: root.secretKey, 'client-id': 'shop' };
  const stomp = await StompClient.connect(t, stompAddress, login);
  stomp.send('SUBSCRIBE', { id: 1, destination: '/topic/prices', 'durable-subscription-name': 'all' });
  t.deepEqual(await stomp.bodies(1), ['price 0']);
  stomp.send('SUBSCRIBE', { id: 2, destination: '/queue/tasks' });
  t.deepEqual(await stomp.bodies(2), ['red', 'green']);
});

/** Release 0.3.0 backed up five messages, of which a consumer group had acknowledged two. */
test('a backup of format 6 is verified and restored', async (t) => {
  const [backup, dataDir] = [tempDir(t), tempDir(t)];
  execFileSync('tar', ['-xzf', join(repoRoot, 'test/cluster/fixtures/backup-format-6.tgz'), '-C', backup]);
  t.like(await runCli(['backup', 'verify', backup]), { code: 0 });
  const identity = ['--cluster', 'local', '--name', 'broker-0', '--yes'];
  t.like(await runCli(['backup', 'restore', backup, join(dataDir, 'broker-0'), ...identity]), { code: 0 });
  const cluster = await startInProcess({ brokers: 1, dataDir, segmentBytes: 1 << 20 });
  t.teardown(() => cluster.stop());
  const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join() };
  const { stdout } = await runCli(['consume', 'orders', '-g', 'billing', '-n', '3', '-o', 'body'], env);
  t.deepEqual(stdout.trim().split('\n'), numbered('order', 5).slice(2));
});
