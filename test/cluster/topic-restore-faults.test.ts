import { once } from 'node:events';
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { clusterConnection, withAdmin } from '../../src/cli/shared/cluster-client.ts';
import { connect } from '../../src/client/index.ts';
import { listSegments } from '../../src/commitlog/format/paths.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { flotilla, flotillaInShell, startFlotilla } from '../cli/flotilla.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { tempDir } from '../support/temp-dir.ts';
import { eventually } from '../support/wait.ts';
import { startTlsCluster } from './tls-cluster.ts';
import { drain, numbers, printedCommand, processOnly, stored } from './topic-restores.ts';

const waitMs = 90_000;
const bodies = numbers(1500);

function objectsIn(root: string, folder: string): string[] {
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((name) => join(root, name))
    .filter((path) => path.includes(folder) && statSync(path, { throwIfNoEntry: false })?.isFile() === true)
    .sort();
}

test.serial(
  'with TLS and users, a restore of archived messages resumes and survives a leader kill',
  async (t) => {
    t.timeout(600_000);
    const root = tempDir(t);
    const {
      cluster,
      dir,
      caFile: ca,
      adminFile,
      run,
    } = await startTlsCluster(t, {
      segmentBytes: 1 << 20,
      sets: [
        `archive.url=file://${root}`,
        'archive.interval=100ms',
        'commitLog.retention.maxBytes=2MiB',
        'commitLog.retention.minSegments=1',
      ],
    });
    const options = { namesrv: cluster.namesrvAddresses, ca, credentials: adminFile, timeout: waitMs };
    await using client = await connect(clusterConnection(options));
    const keyFile = join(dir, 'alice.key');
    writeFileSync(keyFile, (await run('user', 'set', 'alice')).stdout);
    await run('acl', 'allow', 'alice', 'topic:orders', 'admin');
    await client.admin.createTopic({ name: 'orders', queues: 2, retentionMs: 86_400_000 });
    await client.sendAll(
      'orders',
      bodies.map((body) => body.padEnd(4096)),
    );
    await client.send('orders', 'the last one');
    const left = await processOnly(client, 'orders', 'billing', (body) => Number(body) % 100 > 0);
    const floorOf = (path = ''): number => Number(path.slice(-20));
    await eventually(
      waitMs,
      () => floorOf(objectsIn(root, '/bases/').at(-1)) >= 3 << 20,
      'messages have left the log',
    );
    const asAlice = ['--namesrv', options.namesrv.join(), '--ca', ca, '--credentials', keyFile];
    const command = printedCommand(await flotilla(['topic', 'delete', 'orders', '--yes', ...asAlice]));
    const at = command.split(' ')[4] ?? '';
    t.regex((await flotillaInShell(`${command} --as stolen`)).stderr, /FORBIDDEN/);

    // The leader uploads a missing object again for as long as its log has the entries.
    const segments = (): number[] =>
      cluster.brokers.flatMap(({ dataDir }) => listSegments({ disk: systemDisk, dir: dataDir }));
    const newest = Math.max(...segments());
    await client.admin.createTopic({ name: 'filler', queues: 1 });
    await client.sendAll(
      'filler',
      numbers(40).map((body) => body.padEnd(100_000)),
    );
    await eventually(waitMs, () => Math.min(...segments()) > newest, 'the topic has left every log');

    // An object disappears between the plan and the copy, which stops the copy halfway.
    await withAdmin(options, async (admin) => {
      const request = { name: 'orders', atMs: Date.parse(at), run: 'first' };
      const seen = new Set<string>();
      const reach = (phase: string, dryRun: boolean): Promise<unknown> =>
        eventually(
          waitMs,
          async () => {
            const status = await admin
              .call('RestoreTopic', { ...request, dryRun })
              .catch((error: unknown) => ({ phase: String(error) }));
            seen.add(status.phase);
            return status.phase.includes(phase);
          },
          () => `${phase}; the responses were: ${[...seen].join('; ')}`,
        );
      await reach('planned', true);
      const object =
        objectsIn(root, '/log/').find((path) => readFileSync(path).includes('the last one')) ?? '';
      renameSync(object, join(dir, 'object'));
      await reach('disappeared from the archive', false);
      renameSync(join(dir, 'object'), object);
    });
    const { length } = await stored(client, 'orders');
    t.true(length > 0 && length <= bodies.length, `${length} messages`);

    const leader = (await client.admin.cluster()).groups[0]?.leader ?? '';
    const child = startFlotilla(command.split(' '));
    let notes = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (notes += text));
    await Promise.all([once(child, 'close'), once(child.stderr, 'data').then(() => cluster.kill(leader))]);
    t.is(child.exitCode, 0, notes);
    t.regex(notes, /an earlier run has already copied/);
    t.deepEqual(await stored(client, 'orders'), [...bodies, 'the last one']);
    t.deepEqual((await drain(client, 'orders', 'billing')).sort(), left);

    const [damaged = ''] = objectsIn(root, '/queues/orders/');
    writeFileSync(damaged, readFileSync(damaged).fill(7, 20_000, 20_010));
    const partial = await run('topic', 'restore', 'orders', '--at', at, '--as', 'rest');
    t.is(partial.code, 4, partial.stderr);
    const lost = Number(/(\d+) messages cannot be restored/.exec(partial.stderr)?.[1]);
    t.is((await stored(client, 'rest')).length + lost, bodies.length + 1);
  },
);

test.serial(
  'without an archive, a deletion promises nothing and a restore says why it cannot work',
  async (t) => {
    t.timeout(300_000);
    const cluster = await startInProcess({ brokers: 1, segmentBytes: 1 << 20 });
    t.teardown(() => cluster.stop());
    const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join() };
    await flotilla(['topic', 'create', 'orders'], env);
    const deleted = await flotilla(['topic', 'delete', 'orders', '--yes'], env);
    t.is(deleted.code, 0);
    t.notRegex(deleted.stderr, /restore/);
    t.regex((await flotilla(['topic', 'restore', 'orders', '--at', '1s'], env)).stderr, /has no archive/);
  },
);
