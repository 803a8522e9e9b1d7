import test, { type ExecutionContext } from 'ava';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, json, topic as typed, type Flotilla } from '../../src/client/index.ts';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla, flotillaInShell, type Run } from '../cli/flotilla.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { eventually } from '../support/wait.ts';
import { storeMqttState } from './mqtt-state.ts';
import { drain, numbers, printedCommand, processOnly, stored } from './topic-restores.ts';

interface Running {
  readonly root: string;
  readonly cluster: LocalCluster;
  readonly client: Flotilla;
}
let shared: Running;

test.before(async (t) => {
  t.timeout(300_000);
  const root = mkdtempSync(join(tmpdir(), 'flotilla-archive-'));
  const sets = [`archive.url=file://${root}`, 'archive.interval=200ms'];
  const cluster = await startInProcess({
    brokers: 1,
    groups: 2,
    segmentBytes: 4 << 20,
    mqtt: true,
    sets,
  });
  await cluster.groupsMet();
  shared = { root, cluster, client: await connect({ addresses: cluster.namesrvAddresses }) };
});

test.after.always(async () => {
  const { root, cluster, client } = shared;
  await client.close();
  await cluster.stop();
  rmSync(root, { recursive: true });
});

const topic = (...args: string[]): Promise<Run> =>
  flotilla(['topic', ...args, '--namesrv', shared.cluster.namesrvAddresses.join()]);

/** Deletes a topic, and returns a function that runs the printed command and returns its notes. */
async function remove(
  t: ExecutionContext,
  name: string,
): Promise<(more?: string, code?: number) => Promise<string>> {
  t.timeout(300_000);
  const command = printedCommand(await topic('delete', name, '--yes'));
  return async (more = '', expected = 0) => {
    const { code, stderr } = await flotillaInShell(`${command} ${more}`);
    t.is(code, expected, stderr);
    return stderr;
  };
}

test.serial(
  'a spread topic returns with its settings, its packs and the progress of each consumer group',
  async (t) => {
    const { client } = shared;
    const settings = { name: 'orders', queues: 2, retentionMs: 86_400_000, maxSendRate: 9000 };
    await client.admin.createTopic({ ...settings, brokerGroups: ['g0', 'g1'] });
    for (const body of numbers(40)) await client.send('orders', body, { id: `id-${body}` });
    await client.sendAll('orders', numbers(100).slice(40));
    const left = await processOnly(client, 'orders', 'billing', (body) => Number(body) % 7 !== 0);
    await drain(client, 'orders', 'shipping');
    const undo = await remove(t, 'orders');
    t.regex(await undo('--dry-run'), /would restore .* 100 messages\n.*billing, shipping/);
    await t.throwsAsync(client.admin.topic('orders'), { code: 'TOPIC_NOT_FOUND' });
    await undo();
    await undo('--as orders-copy');
    t.regex(await undo(), /already restored/);
    for (const name of ['orders', 'orders-copy']) {
      const { config, queues } = await client.admin.topic(name);
      t.like(config, { ...settings, name });
      t.is(queues.length, 4);
      await client.admin.message('id-00005', { topic: name });
      t.deepEqual(await stored(client, name), numbers(100));
      t.deepEqual((await drain(client, name, 'billing')).sort(), left);
      t.deepEqual(await drain(client, name, 'shipping'), []);
    }
    t.is((await client.admin.auditLog({ action: 'topic.restore' })).records.length, 2);
  },
);

test.serial('delayed messages return, even if the recreated topic has reused an id', async (t) => {
  const { client } = shared;
  const settings = { name: 'remind|ers', type: 'DELAY', queues: 1, brokerGroups: ['g0'] } as const;
  const { name } = settings;
  await client.admin.createTopic(settings);
  for (const id of numbers(10)) await client.send(name, id, { id, delayMs: 3_600_000 });
  await client.send(name, 'due', { id: 'reused', delayMs: 50 });
  await eventually(60_000, async () => (await client.admin.topic(name)).pending === 10, 'one is due');
  await client.send(name, 'soon', { delayMs: 2000 });
  const undo = await remove(t, name);
  await client.admin.createTopic(settings);
  await client.send(name, 'new', { id: 'reused', delayMs: 3_600_000 });
  await undo();
  await eventually(60_000, async () => (await stored(client, name)).join() === 'due,soon', 'two are due');
  t.like(await client.admin.topic(name), { pending: 11 });
});

test.serial('an open transaction can commit after the restore, and priorities are kept', async (t) => {
  const { client } = shared;
  await client.admin.createTopic({ name: 'payments', type: 'TRANSACTION' });
  const payments = client.transactions(typed('payments', json<number>()), () => 'unknown');
  await payments.run(1, () => Promise.resolve());
  await payments.run(2, async () => {
    t.regex(await (await remove(t, 'payments'))(), /1 delayed or uncommitted message/);
    t.deepEqual(await stored(client, 'payments'), ['1']);
  });
  t.deepEqual(await stored(client, 'payments'), ['1', '2']);

  await client.admin.createTopic({ name: 'jobs', type: 'PRIORITY', queues: 3 });
  for (const priority of [1, 0, 2]) await client.send('jobs', String(priority), { priority });
  await (
    await remove(t, 'jobs')
  )();
  t.deepEqual(await drain(client, 'jobs', 'workers'), ['2', '1', '0']);
});

for (const type of ['FIFO', 'MIXED_FIFO'] as const)
  test.serial(
    `a ${type} topic that grew and moved stays in order while its producer keeps sending`,
    async (t) => {
      const { client } = shared;
      const name = `ledger-${type}`;
      const sent: string[] = [];
      const groupOf = (body: string): string => `account-${Number(body) % 8}`;
      const send = async (count: number): Promise<void> => {
        for (const id of numbers(sent.length + count).slice(sent.length)) {
          await client.send(name, id, { id, messageGroup: groupOf(id) });
          sent.push(id);
        }
      };
      await client.admin.createTopic({ name, type, queues: 3, brokerGroups: ['g1'] });
      await send(8);
      await drain(client, name, name);
      await send(16);
      await client.admin.updateTopic({ name, queues: 4 });
      await send(16);
      await client.admin.spreadTopic({ name, brokerGroups: ['g0', 'g1'] });
      await send(16);
      const undo = await remove(t, name);
      const sending = eventually(
        120_000,
        () =>
          send(8).then(
            () => true,
            () => false,
          ),
        'sends succeed again',
      );
      await Promise.all([undo(), sending]);
      const byGroup = (bodies: readonly string[]): string[] =>
        bodies.toSorted((a, b) => groupOf(a).localeCompare(groupOf(b)));
      t.deepEqual(byGroup(await drain(client, name, name)), byGroup(sent.slice(8)));
    },
  );

test.serial(
  'a topic that was recreated elsewhere keeps its backlog, and nothing processed is redelivered',
  async (t) => {
    const { client } = shared;
    await client.admin.createTopic({ name: 'events', queues: 4, brokerGroups: ['g0'] });
    await client.sendAll('events', numbers(50));
    const left = await processOnly(client, 'events', 'idle', (body) => body < '00040');
    await drain(client, 'events', 'running');
    await drain(client, 'events', 'replay');
    const at = new Date().toISOString();
    t.regex((await topic('restore', 'events', '--at', at)).stderr, /has not been deleted since .* --as/);
    await client.admin.deleteTopic('events');
    await client.admin.createTopic({ name: 'events', type: 'MIXED', queues: 1, brokerGroups: ['g1'] });
    await client.send('events', 'new');
    const seen: string[] = [];
    const consumer = client.consumer('events', { group: 'running' });
    const running = consumer.run(({ body }) => void seen.push(body.toString()));
    const { code, stderr } = await topic('restore', 'events', '--at', at);
    t.is(code, 0, stderr);
    t.regex(stderr, /not restored: the setting "queues" was 4 and is now 1/);
    await client.send('events', 'newer');
    await eventually(60_000, () => seen.includes('newer'), 'the consumer continues');
    await consumer.close();
    await running;
    t.deepEqual(seen, ['new', 'newer']);
    t.deepEqual((await drain(client, 'events', 'idle')).sort(), [...left, 'new', 'newer']);
    await client.admin.resetGroup({ group: 'replay', topic: 'events', to: 'earliest' });
    t.is((await drain(client, 'events', 'replay')).length, 52);
  },
);

test.serial('the MQTT topic gets its retained messages back, and its sessions are listed', async (t) => {
  const address = shared.cluster.brokers[0]?.mqttAddress ?? '';
  await storeMqttState(t, address);
  t.regex(await (await remove(t, 'mqtt'))(), /1 retained message[^]*not restored: the sessions/);
  const { mqtt, take } = await connectClient(t, address);
  await mqtt.subscribeAsync('config', { qos: 1 });
  t.regex((await take(1)).join(), /v1/);
});

test.serial('a mistake changes nothing, and its error says what to do', async (t) => {
  const { client } = shared;
  for (const name of ['gone', 'other']) {
    await client.admin.createTopic({ name });
    await client.send(name, name);
  }
  const undo = await remove(t, 'gone');
  const errorOf = async (name: string, at: string): Promise<string> => {
    const { code, stderr } = await topic('restore', name, '--at', at);
    t.is(code, 1, stderr);
    return stderr;
  };
  const now = new Date().toISOString();
  t.regex(await errorOf('gnoe', now), /has no topic gnoe/);
  t.regex(await errorOf('gone', '30d'), /does not cover .* restorable times of broker group g0 are \d/);
  t.regex(await errorOf('gone', '2999-01-01T00:00Z'), /in the future/);
  t.regex(await undo('--as other', 1), /already exists and has messages/);
  const [, at = ''] = /already deleted .* --at (\S+Z)/.exec(await errorOf('gone', now)) ?? [];
  await t.throwsAsync(client.admin.topic('gone'), { code: 'TOPIC_NOT_FOUND' });
  t.regex((await topic('restore', 'other')).stderr, /cannot find the last deletion of topic other[^]*--at/);
  t.like(JSON.parse((await topic('restore', 'gone', '--dry-run', '--json')).stdout), { at, messages: 1 });
  t.like(await topic('restore', 'gone', '--at', at), { code: 0, stdout: 'gone\n' });
  t.regex(await errorOf('gone', now), /was already restored/);
  t.deepEqual([await stored(client, 'gone'), await stored(client, 'other')], [['gone'], ['other']]);
});

test.serial(
  'the default time is that of the last deletion, even after the brokers have restarted',
  async (t) => {
    const { client, cluster } = shared;
    for (const body of ['first', 'last']) {
      await client.admin.createTopic({ name: 'twice' });
      await client.send('twice', body);
      await remove(t, 'twice');
    }
    for (const { name } of cluster.brokers) {
      await cluster.kill(name, 'SIGTERM');
      cluster.restart(name);
    }
    await cluster.waitReady();
    await cluster.groupsMet();
    const { code, stderr } = await topic('restore', 'twice');
    t.is(code, 0, stderr);
    t.deepEqual(await stored(client, 'twice'), ['last']);
  },
);
