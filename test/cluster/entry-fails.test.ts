import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { connect } from '../../src/client/index.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import type { BrokerStatus } from '../../src/model/brokers.ts';
import { flotilla } from '../cli/flotilla.ts';
import { appendEntries, stored, unknownCommand } from '../store/append-entries.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';
import { eventually } from '../support/wait.ts';

const waitMs = 60_000;
const segmentBytes = 1 << 20;

async function run(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await flotilla(args);
  assert(code === 0, `${args.join(' ')}: ${stderr}`);
  return stdout;
}

async function settingFor(dir: string, save: string): Promise<string> {
  const output = await run('log', 'replay', dir, '--save', save);
  return `commitLog.skipRecords=${/^commitLog.skipRecords: (.*)$/m.exec(output)?.[1]}`;
}

async function idsOn({ clientAddress }: LocalBroker): Promise<string[]> {
  using admin = new AdminClient({ addresses: [clientAddress], timeoutMs: waitMs });
  const messages = await admin.readQueue('orders', 0, { offset: 0, maxMessages: 10 });
  return messages.map(({ messageId }) => messageId);
}

async function settled(
  cluster: LocalCluster,
  also: (all: readonly BrokerStatus[]) => boolean,
): Promise<void> {
  const isSettled = async (): Promise<boolean> => {
    const all = await cluster.statuses();
    const indexes = new Set(all.flatMap((one) => [one.appliedIndex, one.durableIndex, one.lastIndex]));
    return all.length === cluster.brokers.length && indexes.size === 1 && also(all);
  };
  await eventually(waitMs, isSettled, 'the replicas settle');
}

const isArchived = (all: readonly BrokerStatus[]): boolean =>
  all.some(({ role, archive }) => role === 'leader' && archive?.lagMs === 0);

test('the runbook recovers a broker group, its backup and its archive from an entry that crashes every replica', async (t) => {
  t.timeout(300_000);
  const [dataDir, out, backup, url] = [tempDir(t), tempDir(t), tempDir(t), `file://${tempDir(t)}`];
  const sets = [`archive.url=${url}`, 'archive.interval=100ms'];
  await using broken = await LocalCluster.start({ brokers: 3, dataDir, segmentBytes, sets });
  await broken.createTopic({ name: 'orders', queues: 1, retentionMs: Infinity });
  await settled(broken, isArchived);
  await Promise.all(broken.brokers.map(({ name }) => broken.kill(name)));
  const entries = [[stored('a', 0), unknownCommand, stored('gap', 2)], [stored('b', 1)]];
  const [index] = await Promise.all(broken.brokers.map((broker) => appendEntries(broker.dataDir, entries)));
  for (const { name } of broken.brokers) broken.restart(name);
  const crashed = (): LocalBroker[] => broken.brokers.filter(({ running }) => !running);
  await eventually(waitMs, () => crashed().length >= 2, 'a majority crashes');
  const advice = new RegExp(
    `cannot apply committed entry ${index}: .*flotilla log replay DATA_DIR --from ${index}`,
  );
  for (const { logFile } of crashed()) t.regex(readFileSync(logFile, 'utf8'), advice);
  await broken.stop();

  const setting = await settingFor(join(dataDir, 'broker-0'), join(out, 'skipped'));
  t.regex(readFileSync(join(out, 'skipped'), 'utf8'), /"body":"gap"/);
  sets.push(setting, 'commitLog.retention.maxBytes=2MiB', 'commitLog.retention.minSegments=1');
  await using cluster = await startInProcess({ brokers: 3, dataDir, segmentBytes, sets });
  await using client = await connect({ addresses: cluster.namesrvAddresses });
  const ids = ['a', 'b', (await client.send('orders', 'gap')).messageId];
  await settled(cluster, isArchived);
  await run('backup', 'create', backup, '--namesrv', cluster.namesrvAddresses.join());
  const archive = tempDir(t);
  cpSync(new URL(url), archive, { recursive: true });
  const copies = [backup, `file://${archive}`].map((source) => ({ source, dir: tempDir(t) }));
  for (const { source, dir } of copies)
    await run(
      'backup',
      'restore',
      source,
      join(dir, 'broker-0'),
      '--cluster',
      'local',
      '--name',
      'broker-0',
      '--yes',
      ...(source === backup ? [] : ['--take-over']),
    );

  // The queue files must hold the resent message, and not the skipped one that had its offset.
  await cluster.createTopic({ name: 'traffic', queues: 1 });
  for (let i = 0; i < 16; i++) await client.send('traffic', Buffer.alloc(200_000));
  await settled(cluster, (all) => all.every(({ floorIndex }) => floorIndex > 0));
  for (const broker of cluster.brokers) t.deepEqual(await idsOn(broker), ids);
  await cluster.stop();
  const snapshots = cluster.brokers.map((broker) => {
    const folder = join(broker.dataDir, 'commitlog');
    return readFileSync(
      join(folder, readdirSync(folder).findLast((name) => name.startsWith('state-')) ?? ''),
      'hex',
    );
  });
  t.is(new Set(snapshots).size, 1);

  for (const { dir } of copies) {
    t.is(await settingFor(join(dir, 'broker-0'), join(dir, 'skipped')), setting);
    await using restored = await startInProcess({
      brokers: 1,
      dataDir: dir,
      segmentBytes,
      sets: [setting],
    });
    for (const broker of restored.brokers) t.deepEqual(await idsOn(broker), ids);
  }
});
