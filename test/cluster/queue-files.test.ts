import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { idBytes } from '../../chaos/client/messages.ts';
import { bodyOf } from '../../chaos/live/workloads/amqp/context.ts';
import { connect } from '../../src/client/index.ts';
import { paths } from '../../src/commitlog/format/paths.ts';
import { listQueueFiles } from '../../src/commitlog/offline/queue-files.ts';
import { queueFilePath } from '../../src/commitlog/queue-files/queue-file.ts';
import type { LocalCluster, LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { flotilla } from '../cli/flotilla.ts';
import { flipLastBit } from '../commitlog/queue-transfer.ts';
import { connectClient } from '../fronts/mqtt/connection/clients.ts';
import { startInProcess, threeBrokers } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';
import { eventually, within } from '../support/wait.ts';
import { protocolClients } from './protocol-clients.ts';

const waitMs = 90_000;
const options = {
  segmentBytes: 1 << 20,
  sets: ['commitLog.retention.maxBytes=3MiB', 'commitLog.retention.minSegments=1'],
  mqtt: true,
  amqp: true,
  stomp: true,
};
const ids = ['a', 'b', 'c'].map((letter) => letter.repeat(idBytes));
const protocols = Object.entries(protocolClients).map(([name, open]) => ({ topic: `via-${name}`, open }));
const mqttSubscriptions = [
  { clientId: 'via-mqtt-session-0', name: 'devices/0', filter: 'devices/0' },
  { clientId: 'via-mqtt-shared-0', name: 'jobs', filter: '$share/workers/jobs' },
];

async function run(cluster: LocalCluster, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await flotilla(args, {
    FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(),
  });
  if (code !== 0) throw new Error(`${args.join(' ')}: ${stderr}`);
  return stdout;
}

function pathsOf(dir: string, topic: string): string[] {
  const files = listQueueFiles({ disk: systemDisk, dir }).filter((file) => file.topic === topic);
  return files.map((file) => queueFilePath(dir, file));
}

/** Stores messages for every protocol, and other traffic until no broker has those messages in its log. */
async function storeBacklogs(t: ExecutionContext, cluster: LocalCluster, broker: LocalBroker): Promise<void> {
  await using client = await connect({ addresses: broker.clientAddress });
  for (const topic of ['spare', ...protocols.map((protocol) => protocol.topic)]) {
    await cluster.createTopic({ name: topic, type: 'MIXED', queues: 1, retentionMs: Infinity });
    await client.sendAll(topic, ids.map(bodyOf));
  }
  const publisher = await connectClient(t, broker.mqttAddress ?? '', { clientId: 'publisher' });
  for (const { clientId, name, filter } of mqttSubscriptions) {
    const session = { clientId, clean: false, properties: { sessionExpiryInterval: 3600 } };
    const { mqtt } = await connectClient(t, broker.mqttAddress ?? '', session);
    await mqtt.subscribeAsync(filter, { qos: 1 });
    await mqtt.endAsync();
    for (const id of ids) await publisher.mqtt.publishAsync(name, id, { qos: 1 });
  }
  await publisher.mqtt.endAsync();
  await cluster.createTopic({ name: 'traffic', queues: 1 });
  const last = Math.max(...(await cluster.statuses()).map(({ lastIndex }) => lastIndex));
  for (let i = 0; i < 30; i++) await client.send('traffic', Buffer.alloc(200_000));
  await eventually(
    waitMs,
    async () => (await cluster.statuses()).filter(({ floorIndex }) => floorIndex >= last).length === 3,
    'the floor passes the messages',
  );
}

async function consumeBacklogs(t: ExecutionContext, broker: LocalBroker): Promise<void> {
  const consume = async ({ topic, open }: (typeof protocols)[number]): Promise<void> => {
    const received = new Set<string>();
    const onMessage = (body: string): void => void received.add(body.slice(0, idBytes));
    const client = await open({ t, broker, topic, index: 0, isReconnecting: true, onMessage });
    const hasAll = async (): Promise<boolean> => {
      await client.poll?.();
      return received.size >= ids.length;
    };
    await within(waitMs, hasAll, `the backlog of ${topic}`).finally(() => client.close());
    t.deepEqual([...received].toSorted(), ids, topic);
  };
  await Promise.all(protocols.map(consume));
}

test('a replaced broker and a restored backup serve queue files through every protocol', async (t) => {
  t.timeout(300_000);
  const cluster = await startInProcess({ brokers: 3, processes: threeBrokers, ...options });
  t.teardown(async () => cluster.stop());
  const leader = await cluster.leader();
  const [replaced, damaged] = cluster.brokers.filter(({ name }) => name !== leader);
  if (replaced === undefined || damaged === undefined) throw new Error('no followers');
  await storeBacklogs(t, cluster, replaced);
  const backup = tempDir(t);
  await run(cluster, 'backup', 'create', backup);

  await cluster.kill(damaged.name);
  const removed = pathsOf(damaged.dataDir, 'spare');
  t.true(removed.length > 0);
  for (const path of pathsOf(damaged.dataDir, 'via-sdk')) flipLastBit(path);
  rmSync(join(paths.queueFiles(damaged.dataDir), 'spare'), { recursive: true });
  await t.throwsAsync(run(cluster, 'log', 'verify', damaged.dataDir), { message: /via-sdk.* is damaged/ });
  cluster.restart(damaged.name);
  await within(waitMs, () => removed.every(existsSync), 'the missing files are fetched');

  const { name, peerAddress } = replaced;
  await cluster.kill(name);
  cluster.wipe(name);
  cluster.restart(name);
  await run(cluster, 'cluster', 'replace', name, name, peerAddress, '--yes');
  await run(cluster, 'cluster', 'transfer-leader', '--to', name);
  await consumeBacklogs(t, replaced);
  t.is(await cluster.leader(), name);
  await cluster.stop();

  const dataDir = tempDir(t);
  const restoredDir = join(dataDir, 'broker-0');
  const [dump] = await Promise.all([
    run(cluster, 'log', 'dump', backup, '--queue-files', '--topic', 'spare'),
    run(
      cluster,
      'backup',
      'restore',
      backup,
      restoredDir,
      '--cluster',
      'local',
      '--name',
      'broker-0',
      '--yes',
    ),
  ]);
  t.true(ids.every((id) => dump.includes(id)));
  for (const path of pathsOf(restoredDir, 'spare')) rmSync(path);
  const restored = await startInProcess({ brokers: 1, dataDir, ...options });
  t.teardown(async () => restored.stop());
  for (const broker of restored.brokers) await consumeBacklogs(t, broker);
  const health = await flotilla(['cluster', 'health', '--namesrv', restored.namesrvAddresses.join()]);
  t.regex(
    health.stdout,
    /no reachable broker has intact queue files for offsets 0 to 2 in queue 0 of topic "spare", so/,
  );
});
