import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { connect } from '../../../src/client/index.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { flotilla } from '../../cli/flotilla.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { eventually } from '../../support/wait.ts';
import { bucket, programs, startServer } from './servers.ts';

const url = `s3://${bucket}/prod`;
const env = { AWS_EC2_METADATA_DISABLED: 'true' };
const segmentBytes = 1 << 20;
/** SeaweedFS lists the folders of these topics out of byte order. */
const topics = ['orders', 'orders-eu'];
const bodies = Array.from({ length: 4000 }, (_, at) => String(at).padEnd(1024, ` of ${at}`));

async function start(
  t: ExecutionContext,
  brokers: 1 | 3,
  dataDir: string,
  sets: readonly string[],
): Promise<LocalCluster> {
  const cluster = await LocalCluster.start({ brokers, dataDir, segmentBytes, sets, env });
  t.teardown(() => cluster.stop());
  return cluster;
}

/** Stores backlogs that are larger than the log, and resolves when the archive has all messages and the only copy of most. */
async function fill(cluster: LocalCluster): Promise<void> {
  await using client = await connect({ addresses: cluster.namesrvAddresses });
  for (const topic of topics) {
    await client.admin.createTopic({ name: topic, queues: 2 });
    await client.admin.resetGroup({ group: `audit-${topic}`, topic, to: 'earliest', create: true });
    await client.sendAll(
      topic,
      bodies.map((body) => Buffer.from(body)),
    );
  }
  const isArchived = async (): Promise<boolean> =>
    (await cluster.statuses()).some(
      ({ archive }) => archive?.lagMs === 0 && archive.bytes > 5 * segmentBytes,
    );
  await eventually(120_000, isArchived, 'the archive has the log and the queue files');
}

async function readAll(cluster: LocalCluster, topic: string): Promise<string[]> {
  await using client = await connect({ addresses: cluster.namesrvAddresses });
  const read: string[] = [];
  await using reader = client.reader(topic);
  for await (const { value } of reader) if (read.push(value.toString()) === bodies.length) break;
  return read;
}

async function restoresEverything(t: ExecutionContext): Promise<void> {
  t.timeout(300_000);
  const server = await startServer('SeaweedFS');
  t.teardown(async () => server[Symbol.asyncDispose]());
  const { endpoint, credentialsFile } = server.access;
  const sets = [
    `archive.url=${url}`,
    'archive.maxLocalBytes=0B',
    `archive.endpoint=${endpoint}`,
    `archive.credentialsFile=${credentialsFile}`,
    'archive.interval=200ms',
    'commitLog.retention.maxBytes=2MiB',
    'commitLog.retention.minSegments=1',
  ];
  const backup = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await flotilla(
      ['backup', ...args, '--endpoint', endpoint, '--archive-credentials', credentialsFile],
      env,
    );
    t.is(code, 0, stderr);
    t.notRegex(stderr, /warning/i);
  };

  const original = await start(t, 3, tempDir(t), sets);
  await fill(original);
  await Promise.all(original.brokers.map(({ name }) => original.kill(name)));
  for (const { name } of original.brokers) original.wipe(name);
  await original.stop();

  await backup('verify', url);
  const home = tempDir(t);
  await backup(
    'restore',
    url,
    join(home, 'broker-0'),
    '--cluster',
    'local',
    '--name',
    'broker-0',
    '--take-over',
    '--yes',
  );
  const restored = await start(t, 1, home, sets);
  for (const topic of topics)
    t.true((await readAll(restored, topic)).sort().join() === bodies.toSorted().join(), topic);

  // The command needs neither the endpoint nor the store's credentials.
  const namesrv = restored.namesrvAddresses.join();
  const deleted = await flotilla(['topic', 'delete', 'orders', '--yes', '--namesrv', namesrv], env);
  const undone = await flotilla(/`flotilla (.+)`/.exec(deleted.stderr)?.[1]?.split(' ') ?? [], env);
  t.is(undone.code, 0, undone.stderr);
  t.true((await readAll(restored, 'orders')).sort().join() === bodies.toSorted().join());
}

const title = 'a restore from SeaweedFS has every message after all brokers are destroyed';
if (programs === undefined) test.skip(`${title} (opt-in: npm run test:s3)`, () => undefined);
else test(title, restoresEverything);
