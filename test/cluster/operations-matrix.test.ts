/** Backup, restore, replace, decommission and recover, for each size of a broker group and with old and new names. */
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { Listener } from '../../src/net/listener.ts';
import { flotilla, startFlotilla, type Run } from '../cli/flotilla.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { freePort } from '../support/free-port.ts';
import { tempDir } from '../support/temp-dir.ts';
import { within } from '../support/wait.ts';

const sets = ['commitLog.disk.ballastBytes=1MiB'];

class Operator {
  readonly #t: ExecutionContext;
  readonly #address: string;

  constructor(t: ExecutionContext, address: string) {
    this.#t = t;
    this.#address = address;
  }

  run(...args: readonly string[]): Promise<Run> {
    return flotilla(args, { FLOTILLA_NAMESRV: this.#address, FLOTILLA_TIMEOUT: '60s' });
  }

  async must(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(...args);
    if (code !== 0) this.#t.fail(`${args.join(' ')}: ${stdout}${stderr}`);
    return stdout + stderr;
  }

  /** The group has these members, still has the first message, and stores a new one. */
  async expect(members: readonly string[]): Promise<void> {
    await this.must('produce', 'orders', 'later');
    const listed = (await this.run('cluster', 'members', '-o', 'name')).stdout.trim().split('\n');
    this.#t.deepEqual(listed.toSorted(), members.toSorted());
    this.#t.regex(
      await this.must('consume', 'orders', '--from', 'earliest', '-n', '1', '-o', 'body'),
      /^first\n/,
    );
  }
}

async function start(
  t: ExecutionContext,
  brokers: 1 | 3 | 5,
  killed: readonly number[],
): Promise<{ cluster: LocalCluster; operator: Operator; names: string[] }> {
  t.timeout(400_000);
  const processes = killed.map((number) => `broker-${number}`);
  const cluster = await startInProcess({ brokers, processes, segmentBytes: 1 << 20, sets });
  t.teardown(() => cluster.stop());
  const operator = new Operator(t, cluster.namesrvAddresses.join());
  await cluster.createTopic({ name: 'orders', queues: 1 });
  await operator.must('produce', 'orders', 'first');
  return { cluster, operator, names: cluster.brokers.map(({ name }) => name) };
}

async function restoreAs(t: ExecutionContext, backup: string, name: string): Promise<void> {
  const dataDir = join(tempDir(t), 'data');
  const { stderr } = await flotilla([
    'backup',
    'restore',
    backup,
    dataDir,
    '--cluster',
    'new',
    '--name',
    name,
  ]);
  const [client, peer] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const printed = /`flotilla (broker start .*)`/.exec(stderr)?.[1] ?? t.fail(stderr);
  const args = printed.replace('127.0.0.1:10912', peer).replace('127.0.0.1:10911', client).split(' ');
  const broker = startFlotilla([...args, '--listen', client, '--peer-listen', peer, '--set', ...sets]);
  t.teardown(() => broker.kill('SIGKILL'));
  await new Operator(t, client).expect([name]);
  broker.kill('SIGKILL');
}

for (const size of [1, 3, 5] as const)
  test.serial(
    `a group of ${size} is backed up, restored under both names, and has a broker replaced`,
    async (t) => {
      const { cluster, operator, names } = await start(t, size, size === 1 ? [] : [size]);
      const backup = tempDir(t);
      await operator.must('backup', 'create', backup);
      for (const name of ['broker-0', 'renamed']) await restoreAs(t, backup, name);

      const fresh = await cluster.addBroker();
      await operator.must('cluster', 'replace', 'broker-0', fresh.name, fresh.peerAddress, '--yes');
      const members = [...names.slice(1), fresh.name];
      await operator.expect(members);
      await cluster.kill('broker-0', 'SIGINT');
      await operator.must('cluster', 'health', '--wait', '60s');

      if (size === 1) {
        t.regex(
          (await operator.run('cluster', 'decommission', fresh.name, '--yes')).stderr,
          /CHANGE_REFUSED/,
        );
        t.regex((await operator.run('broker', 'recover', '--yes')).stderr, /leads the broker group/);
        return operator.expect(members);
      }
      await cluster.kill(fresh.name);
      cluster.wipe(fresh.name);
      cluster.restart(fresh.name);
      await operator.must('cluster', 'replace', fresh.name, fresh.name, fresh.peerAddress, '--yes');
      await operator.expect(members);
      await operator.must('cluster', 'decommission', fresh.name, '--yes', '--force');
      return operator.expect(names.slice(1));
    },
  );

for (const size of [3, 5] as const)
  test.serial(
    `a group of ${size} is recovered, reports its single copy, and takes an old and a new name`,
    async (t) => {
      const { cluster, operator, names } = await start(t, size, size === 3 ? [1, 2] : [2, 3, 4]);
      await operator.must('cluster', 'health', '--wait', '60s');
      const lost = cluster.brokers.slice((size - 1) / 2);
      await Promise.all(lost.map(({ name }) => cluster.kill(name)));
      const [old = t.fail()] = lost;
      const proxy = await Listener.listen(old.peerAddress, (socket) => socket.destroy());
      t.teardown(() => proxy.close());
      const refusal = async (): Promise<string> => (await operator.run('broker', 'recover', '--yes')).stderr;
      await within(
        60_000,
        async () => (await refusal()).includes('still accepts connections'),
        'an open port counts',
      );
      const force = ['broker', 'recover', '--ignore-open-ports'];
      await within(60_000, async () => (await operator.run(...force, '--dry-run')).code === 0, 'no leader');
      const output = await operator.must(...force, '--yes');
      proxy.close();
      const survivor = names.find((name) => output.includes(`"${name}" is now the leader`)) ?? t.fail(output);
      await operator.expect([survivor]);
      t.regex((await operator.run('cluster', 'health')).stdout, /shrunk from three or more voters to one/);

      cluster.wipe(old.name);
      cluster.restart(old.name);
      const fresh = await cluster.addBroker();
      for (const { name, peerAddress } of [old, fresh])
        await operator.must('cluster', 'add', name, peerAddress, '--promote');
      await operator.expect([survivor, old.name, fresh.name]);
      await operator.must('cluster', 'health', '--wait', '60s');
    },
  );
