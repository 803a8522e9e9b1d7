import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { startInProcess, threeBrokers, type InProcessOptions } from '../support/in-process-cluster.ts';
import { within } from '../support/wait.ts';
import { readdirSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { waitForConvergence } from '../../chaos/live/watch/convergence.ts';
import { Probe } from '../../chaos/live/watch/probe.ts';
import type { LocalCluster, LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { flotilla } from '../cli/flotilla.ts';
import { makeLeader } from './leadership.ts';
import { findDamage, Load, type LoadOptions } from './load.ts';
import { tempDir } from '../support/temp-dir.ts';

const topic = 'orders';

interface Fixture {
  readonly cluster: LocalCluster;
  readonly load: Load;
  readonly broker: (name: string) => LocalBroker;
  /** Returns the name of a current follower. */
  readonly follower: () => Promise<LocalBroker>;
  /** Runs a command that must succeed, and returns its data. */
  readonly run: (...args: readonly string[]) => Promise<unknown>;
}

async function setUp(
  t: ExecutionContext,
  brokers: 1 | 3,
  { sets = [], processes = [], ...load }: LoadOptions & Pick<InProcessOptions, 'sets' | 'processes'> = {},
): Promise<Fixture> {
  t.timeout(300_000);
  const dataDir = tempDir(t);
  const cluster = await startInProcess({
    brokers,
    dataDir,
    segmentBytes: sets.length === 0 ? 4 << 20 : 1 << 20,
    sets,
    processes,
  });
  t.teardown(async () => cluster.stop());
  await cluster.createTopic({ name: topic, queues: 4 });
  const broker = (name: string): LocalBroker => {
    const found = cluster.brokers.find((each) => each.name === name);
    if (found === undefined) throw new Error(`no broker ${name}`);
    return found;
  };
  return {
    cluster,
    load: Load.start(t, topic, cluster, load),
    broker,
    follower: async () => {
      const leader = await cluster.leader();
      const found = cluster.brokers.find(({ name, running }) => name !== leader && running);
      if (found === undefined) throw new Error('no follower');
      return found;
    },
    run: async (...args) => {
      const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
      const { code, stdout, stderr } = await flotilla([...args, '--json'], env);
      t.is(code, 0, `flotilla ${args.join(' ')}: ${stderr}`);
      const data: unknown = stdout === '' ? undefined : JSON.parse(stdout);
      return data;
    },
  };
}

/** Checks that no message was lost, duplicated or refused, and that all members hold the same bytes. */
async function judge(
  t: ExecutionContext,
  { cluster, load }: Fixture,
  members: readonly LocalBroker[],
): Promise<void> {
  await load.stop();
  const { acked, failed, retriesMax, longestMs, reasons } = load;
  t.log({ acked: acked.size, retriesMax, longestMs: Math.round(longestMs), reasons: [...reasons] });
  t.deepEqual(failed, [], 'every send was acknowledged within its time');
  t.deepEqual(await findDamage(cluster, members, { topic, acked }), []);
}

test.serial('a broker whose disk was wiped is replaced under load, under the same name', async (t) => {
  const name = 'broker-2';
  const fixture = await setUp(t, 3, { processes: [name] });
  const { cluster, load, run, broker } = fixture;
  await makeLeader(cluster, 'broker-0');
  await load.more(200);
  const { peerAddress } = broker(name);
  await cluster.kill(name);
  cluster.wipe(name);
  cluster.restart(name);
  const plan = await run('cluster', 'replace', name, name, peerAddress, '--dry-run');
  t.like(plan, [{ action: 'remove' }, { action: 'add' }, { action: 'catch-up' }, { action: 'promote' }]);
  await load.more(200);
  await load.during(() => run('cluster', 'replace', name, name, peerAddress, '--yes'));
  await cluster.waitReady({ name });
  const again = await run('cluster', 'replace', name, name, peerAddress, '--yes', '--dry-run');
  t.deepEqual(again, [], 'nothing is left to do');
  t.deepEqual(await run('cluster', 'health', '--wait', '50s'), []);
  await load.more(200);
  t.true(broker(name).running);
  await judge(t, fixture, cluster.brokers);
});

test.serial(
  'a broker that was away while the disk of the leader was replaced catches up from that leader (R0)',
  async (t) => {
    const fixture = await setUp(t, 3, { sendMs: 60_000, processes: threeBrokers });
    const { cluster, load, run, broker } = fixture;
    await load.more(300);
    const { name: victim, dataDir } = await fixture.follower();
    const leader = await cluster.leader();
    const { name, peerAddress } =
      cluster.brokers.find((each) => ![victim, leader].includes(each.name)) ?? broker('');
    await cluster.kill(name);
    cluster.wipe(name);
    cluster.restart(name);
    await run('cluster', 'replace', name, name, peerAddress, '--yes');
    await cluster.waitReady({ name });
    await load.more(300);
    await run('cluster', 'transfer-leader', '--to', name);
    await cluster.kill(victim);
    truncateSync(join(dataDir, 'commitlog', '0'.repeat(20)), 100_000);
    // Without a third broker the new disk leads only if the damaged broker votes for it.
    await cluster.kill(leader);
    cluster.restart(victim);
    await cluster.waitReady({ name: victim });
    await load.more(100);
    cluster.restart(leader);
    await cluster.waitReady({ name: leader });
    await judge(t, fixture, cluster.brokers);
  },
);

test.serial(
  'a group grows from 1 to 3 to 5 and shrinks to 3 under load, with kills in between',
  async (t) => {
    const fixture = await setUp(t, 1, { processes: [...threeBrokers, 'broker-3', 'broker-4'] });
    const { cluster, load, run, broker } = fixture;
    const grow = async (): Promise<void> => {
      const { name, peerAddress } = await cluster.addBroker();
      await run('cluster', 'add', name, peerAddress, '--promote');
      await cluster.waitReady({ name });
      load.use(cluster.brokers);
    };
    const killAndRestart = async (...names: readonly string[]): Promise<void> => {
      await load.during(() => Promise.all(names.map(async (name) => cluster.kill(name))));
      await load.more(100);
      for (const name of names) cluster.restart(name);
      for (const name of names) await cluster.waitReady({ name });
    };
    await load.more(100);
    await grow();
    await grow();
    await killAndRestart(await cluster.leader());
    await grow();
    await grow();
    await killAndRestart(await cluster.leader(), (await fixture.follower()).name);
    const removed = [await cluster.leader(), (await fixture.follower()).name];
    for (const name of removed) await run('cluster', 'remove', name, '--yes', '--force');
    const members = cluster.brokers.filter(({ name }) => !removed.includes(name));
    load.use(members);
    for (const name of removed) {
      await within(
        60_000,
        () => readFileSync(broker(name).logFile, 'utf8').includes('removed from the broker group'),
        `${name} reports that it is removed`,
      );
      const ready = await fetch(`http://${broker(name).adminAddress}/readyz?verbose`);
      t.false(ready.ok);
      t.regex(await ready.text(), /removed from its broker group/);
      t.true(broker(name).running, 'it stays idle');
    }
    using admin = new AdminClient({ addresses: cluster.namesrvAddresses });
    const routed = async (): Promise<string> =>
      (await admin.clusterStatus()).groups.flatMap(({ brokers }) => brokers.map(({ name }) => name)).join();
    await within(
      60_000,
      async () => (await routed()) === members.map(({ name }) => name).join(),
      'routes follow',
    );
    for (const name of removed) await cluster.kill(name, 'SIGTERM');
    await killAndRestart(await cluster.leader());
    t.deepEqual(await run('cluster', 'health', '--wait', '50s'), []);
    await load.more(100);
    await judge(t, fixture, members);
  },
);

test.serial(
  'a rolling restart of all brokers fails no send, and no send needs more than one retry',
  async (t) => {
    const fixture = await setUp(t, 3, { processes: threeBrokers });
    const { cluster, load, run } = fixture;
    for (const { name } of cluster.brokers) {
      await load.during(() => cluster.kill(name, 'SIGTERM'));
      cluster.restart(name);
      await cluster.waitReady({ name });
      t.deepEqual(await run('cluster', 'health', '--wait', '50s'), [], `healthy before the next one`);
    }
    await load.more(100);
    await judge(t, fixture, cluster.brokers);
    t.true(load.retriesMax <= 1, `${load.retriesMax} retries`);
  },
);

function segments(dataDir: string): readonly string[] {
  return readdirSync(join(dataDir, 'commitlog')).filter((name) => /^\d{20}$/.test(name));
}

test.serial('a broker joins a group whose first segments are deleted (S11)', async (t) => {
  const retention = ['commitLog.retention.maxBytes=2MiB', 'commitLog.retention.minSegments=1'];
  const fixture = await setUp(t, 1, { sets: retention, bodyBytes: 16 << 10 });
  const { cluster, load, run } = fixture;
  const [firstBroker] = cluster.brokers;
  if (firstBroker === undefined) throw new Error('no broker');
  await load.more(250);
  await within(60_000, () => Number(segments(firstBroker.dataDir)[0]) > 0, 'the first segment is deleted');
  const { name, peerAddress } = await cluster.addBroker();
  await run('cluster', 'add', name, peerAddress, '--promote');
  await cluster.waitReady({ name });
  await run('cluster', 'transfer-leader', '--to', name);
  load.use(cluster.brokers);
  await load.more(200);
  await load.stop();
  t.deepEqual(load.failed, []);
  using probe = new Probe(cluster.brokers);
  await waitForConvergence(probe, 30_000);
  await cluster.stop();
  const joined = cluster.brokers.find((broker) => broker.name === name);
  if (joined === undefined) throw new Error(`no broker ${name}`);
  const both = segments(joined.dataDir).filter((segment) => segments(firstBroker.dataDir).includes(segment));
  // The active segment may differ at its end, because a stopping broker hands over leadership and the others start a new term.
  const kept = both.toSorted().slice(0, -1);
  t.true(kept.length > 0);
  for (const segment of kept) {
    const bytes = ({ dataDir }: LocalBroker): Buffer => readFileSync(join(dataDir, 'commitlog', segment));
    t.true(bytes(firstBroker).equals(bytes(joined)), segment);
  }
});
