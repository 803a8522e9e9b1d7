import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla, type Run } from '../cli/flotilla.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

const count = 40;

test.serial(
  'R61 a broker group that lost two of three disks recovers from the third, and refuses an old disk',
  async (t) => {
    t.timeout(300_000);
    const dataDir = tempDir(t);
    const cluster = await LocalCluster.start({ brokers: 3, dataDir, segmentBytes: 1 << 20 });
    t.teardown(async () => cluster.stop());
    const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
    const run = (...args: readonly string[]): Promise<Run> => flotilla(args, env);
    const must = async (...args: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await run(...args);
      t.is(code, 0, `${args.join(' ')}: ${stderr}`);
      return stdout + stderr;
    };
    const bodies = async (group: string): Promise<readonly string[]> => {
      const { stdout } = await run('consume', 'orders', '-g', group, '-o', 'body');
      return stdout.split('\n').filter((line) => line !== '');
    };
    await must('topic', 'create', 'orders', '--queues', '2');
    await must('produce', 'orders', 'kept', '--count', String(count));

    const early = await run('broker', 'recover', '--yes');
    t.is(early.code, 1);
    t.regex(early.stderr, /cannot recover broker group "g0": .*"broker-\d" leads the broker group/);

    const leader = await cluster.leader();
    const [left, lost, old] = [
      ...cluster.brokers.filter(({ name }) => name !== leader),
      ...cluster.brokers.filter(({ name }) => name === leader),
    ];
    if (left === undefined || lost === undefined || old === undefined) throw new Error('three brokers');
    const oldDisk = join(dataDir, 'old-disk');
    await Promise.all([lost, old].map(({ name }) => cluster.kill(name)));
    cpSync(old.dataDir, oldDisk, { recursive: true });
    for (const { name } of [lost, old]) cluster.wipe(name);

    await within(60_000, async () => (await run('broker', 'recover', '--dry-run')).code === 0, 'no leader');
    const dry = await run('broker', 'recover', '--dry-run', '--json');
    t.like(JSON.parse(dry.stdout), [{ broker: left.name, voters: { length: 3 } }]);
    t.regex(dry.stderr, new RegExp(`do not respond: .*${old.name}`));
    t.regex(dry.stderr, /acknowledged after that time may be lost/);
    const unconfirmed = await run('broker', 'recover');
    t.is(unconfirmed.code, 2);
    t.regex(unconfirmed.stderr, /pass --yes/);
    t.is((await run('produce', 'orders', 'refused', '--timeout', '1s')).code, 3, 'nothing was changed');

    await must('broker', 'recover', '--yes');
    await must('produce', 'orders', 'after', '--count', '10');
    const got = await bodies('audit');
    t.is(got.filter((body) => body === 'kept').length, count);
    t.is(got.filter((body) => body === 'after').length, 10);
    t.regex((await run('broker', 'recover', '--yes')).stderr, /leads the broker group/);

    cluster.restart(lost.name);
    await must('cluster', 'add', lost.name, lost.peerAddress, '--promote');

    cpSync(oldDisk, old.dataDir, { recursive: true });
    cluster.restart(old.name);
    const ready = async (): Promise<string> =>
      fetch(`http://${old.adminAddress}/readyz?verbose`).then(
        (response) => response.text(),
        () => '',
      );
    await within(
      60_000,
      async () => (await ready()).includes('recovered without this broker'),
      'it is reported',
    );
    t.regex(readFileSync(old.logFile, 'utf8'), /was recovered without this broker; it stays idle/);
    await must('produce', 'orders', 'later', '--count', '10');
    t.deepEqual(new Set(await bodies('audit')), new Set(['later']));

    await cluster.kill(old.name, 'SIGTERM');
    rmSync(old.dataDir, { recursive: true });
    cluster.restart(old.name);
    await must('cluster', 'add', old.name, old.peerAddress, '--promote');
    await must('cluster', 'health', '--wait', '50s');
    t.is((await bodies('again')).length, count + 20, 'from any broker');
  },
);
