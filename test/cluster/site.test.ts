import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { connectAsync } from 'mqtt';
import { MessageStamp, messageIdOf } from '../../chaos/client/messages.ts';
import { MessagingClient } from '../../chaos/client/messaging-client.ts';
import { AdminClient } from '../../src/client/admin/admin-client.ts';
import { connect } from '../../src/client/index.ts';
import { readIdentity } from '../../src/commitlog/open/identity.ts';
import { statusCode } from '../../src/fronts/rocketmq5/status.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import { routedBrokers } from '../../src/model/cluster.ts';
import { splitAddress } from '../../src/net/address.ts';
import { systemDisk } from '../../src/runtime/disk.ts';
import { flotilla, type Run } from '../cli/flotilla.ts';
import { tempDir } from '../support/temp-dir.ts';
import { eventually, within } from '../support/wait.ts';

const namesOf = (brokers: readonly { readonly name: string }[]): string[] => brokers.map(({ name }) => name);

async function adminPage({ adminAddress }: LocalBroker, path: string): Promise<string> {
  const response = await fetch(`http://${adminAddress}${path}`).catch(() => undefined);
  return response === undefined ? '' : `${response.status} ${await response.text()}`;
}

/** A broker group with three voters at the site `main` and three standbys at the site `dr`. */
async function twoSites(t: ExecutionContext) {
  const dataDir = tempDir(t);
  const cluster = await LocalCluster.start({
    brokers: 3,
    dataDir,
    segmentBytes: 1 << 20,
    sets: ['site=main'],
    mqtt: true,
  });
  t.teardown(async () => cluster.stop());
  const env = { FLOTILLA_NAMESRV: cluster.namesrvAddresses.join(',') };
  const run = (...args: readonly string[]): Promise<Run> => flotilla([...args, '--timeout', '60s'], env);
  const must = async (...args: readonly string[]): Promise<Run> => {
    const result = await run(...args);
    if (result.code !== 0) throw new Error(`${args.join(' ')}: ${result.stdout}${result.stderr}`);
    return result;
  };
  const add = async (brokers: readonly LocalBroker[]): Promise<void> => {
    for (const { name, peerAddress } of brokers) await must('cluster', 'add', name, peerAddress);
  };
  const main = cluster.brokers;
  const dr: LocalBroker[] = [];
  while (dr.length < 3) dr.push(await cluster.addBroker('g0', 'dr'));
  await cluster.createTopic({ name: 'orders', queues: 2 });
  await add(dr);
  return { cluster, dataDir, main, dr, run, must, add };
}

/** Sends continuously through the SDK, which knows only the NameServer and is never restarted. */
async function produce(t: ExecutionContext, cluster: LocalCluster) {
  const client = await connect(cluster.namesrvAddresses.join(','));
  const state = {
    acked: [] as string[],
    failures: [] as unknown[],
    isPaused: false,
    isIdle: false,
    isOver: false,
  };
  const loop = (async (): Promise<void> => {
    for (let number = 0; !state.isOver; await sleep(100)) {
      state.isIdle = state.isPaused;
      if (state.isPaused) continue;
      const body = `m${number++}`;
      await client.send('orders', body, { timeoutMs: 60_000 }).then(
        () => state.acked.push(body),
        (error: unknown) => state.failures.push(error),
      );
    }
  })();
  t.teardown(async () => {
    state.isOver = true;
    await client.close();
    await loop;
  });
  const more = (): Promise<void> => {
    const target = state.acked.length + 10;
    state.isPaused = false;
    return within(90_000, () => state.acked.length >= target, 'more sends');
  };
  const pause = (): Promise<void> => {
    state.isPaused = true;
    return within(90_000, () => state.isIdle, 'the last send');
  };
  return { state, more, pause };
}

async function checkStandbys(
  t: ExecutionContext,
  cluster: LocalCluster,
  standbys: readonly LocalBroker[],
): Promise<void> {
  using admin = new AdminClient({ addresses: cluster.namesrvAddresses, timeoutMs: 60_000 });
  const active = namesOf(cluster.brokers).filter((name) => !namesOf(standbys).includes(name));
  const isRouted = async (): Promise<boolean> => {
    const [group] = (await admin.clusterStatus()).groups;
    return group?.brokers.length === 6 && namesOf(routedBrokers(group)).join() === active.join();
  };
  await eventually(60_000, isRouted, 'routes list exactly the active site');
  for (const standby of standbys) {
    await eventually(
      60_000,
      async () => (await adminPage(standby, '/readyz')).startsWith('200'),
      'it is ready',
    );
    t.regex(await adminPage(standby, '/readyz?routed&verbose'), /^503 .*the broker is a standby/s);
    using client = new MessagingClient(standby.clientAddress, 'direct');
    const end = await client.send(new MessageStamp('orders', 64).request([messageIdOf('m', 1)]), 60_000);
    t.like(end, { response: { status: { code: statusCode.HA_NOT_AVAILABLE } } });
  }
  // With its default settings, MQTT.js tries the next address only if the connection closes without a CONNACK.
  const inOrder = [...standbys, ...cluster.brokers.filter(({ name }) => active.includes(name))];
  const servers = inOrder.map(({ mqttAddress = '' }) => splitAddress(mqttAddress));
  const device = await connectAsync('mqtt://127.0.0.1', { servers, reconnectPeriod: 50 });
  await device.endAsync();
}

test.serial(
  'a cluster switches to its second site, loses it, fails over, and takes the lost site back',
  async (t) => {
    t.timeout(600_000);
    const { cluster, dataDir, main, dr, run, must, add } = await twoSites(t);
    const sites = async (): Promise<unknown> => JSON.parse((await must('site', 'status', '--json')).stdout);
    const activeIs = (site: string): readonly object[] =>
      ['dr', 'main'].map((each) =>
        each === site
          ? { site: each, role: 'active', voters: 3 }
          : { site: each, role: 'standby', voters: 0 },
      );
    const load = await produce(t, cluster);
    await load.more();
    await checkStandbys(t, cluster, dr);
    t.like(await sites(), activeIs('main'));
    const pages = await Promise.all(main.map((broker) => adminPage(broker, '/metrics')));
    t.regex(pages.join(''), /^flotilla_standby_lag_seconds\{broker="broker-3",site="dr"\} \d/m);
    t.regex(pages.join(''), /^flotilla_standby_lag_bytes\{broker="broker-5",site="dr"\} \d/m);
    const early = await run('site', 'failover', 'dr', '--yes');
    t.is(early.code, 1);
    t.regex(early.stderr, /cannot fail over to site "dr": .*flotilla site switch/);
    const redundant = await must('site', 'failover', 'main', '--yes');
    t.regex(redundant.stderr, /site "main" is already active, so nothing was changed/);
    t.notRegex(redundant.stderr, /broker rejoin/);

    await must('site', 'switch', 'dr', '--yes', '--route-wait', '1s');
    await load.more();
    await checkStandbys(t, cluster, main);

    // The standbys miss five messages, and then the active site is lost.
    await load.pause();
    const hasCaughtUp = async (): Promise<boolean> => {
      const statuses = await cluster.statuses();
      return statuses.length === 6 && new Set(statuses.map(({ durableIndex }) => durableIndex)).size === 1;
    };
    await eventually(60_000, hasCaughtUp, 'the standbys have every entry');
    await Promise.all(main.map(({ name }) => cluster.kill(name)));
    await must('produce', 'orders', 'lost', '--count', '5');
    await Promise.all(dr.map(({ name }) => cluster.kill(name)));
    const identities = (): string[] =>
      main.map((broker) => readIdentity({ disk: systemDisk, dir: broker.dataDir }).diskId);
    const before = identities();
    for (const { name } of main) cluster.restart(name);
    const isPossible = async (): Promise<boolean> => {
      const { code, stdout } = await run('site', 'failover', 'main', '--dry-run', '-o', 'name');
      return code === 0 && stdout.trim().split('\n').length === 3;
    };
    await eventually(120_000, isPossible, 'all standbys respond');
    t.regex((await run('site', 'failover', 'main')).stderr, /cannot be undone.*pass --yes/s);
    const failover = await must('site', 'failover', 'main', '--yes', '--json');
    t.like(JSON.parse(failover.stdout), [{ site: 'main', voters: 3, responding: 3 }]);
    t.regex(failover.stderr, /site "main" is now active.*broker rejoin/);
    t.deepEqual(identities(), before, 'every standby keeps its disk');
    await load.more();

    const saved: string[] = [];
    for (const { name, dataDir: dir } of dr) {
      const file = join(dataDir, `${name}.ndjson`);
      await must('broker', 'rejoin', dir, '--save', file, '--yes');
      saved.push(readFileSync(file, 'utf8'));
      cluster.restart(name);
    }
    const bodies = saved.map((text) => text.match(/"body":"\w+"/g) ?? []);
    t.deepEqual(new Set(bodies.flat()), new Set(['"body":"lost"']));
    t.is(Math.max(...bodies.map(({ length }) => length)), 5);
    await add(dr);
    await checkStandbys(t, cluster, dr);

    await must('site', 'switch', 'dr', '--yes', '--route-wait', '1s');
    await load.more();
    await load.pause();
    t.like(await sites(), activeIs('dr'));
    await must('cluster', 'health', '--wait', '60s');
    t.deepEqual(load.state.failures, []);
    const { stdout } = await must('consume', 'orders', '-g', 'audit', '-o', 'body');
    t.deepEqual(stdout.trim().split('\n').toSorted(), load.state.acked.toSorted());
    t.regex((await must('audit', '--action', 'cluster.failover', '--json')).stdout, /"site": ?"main"/);

    const [stopped] = main;
    if (stopped === undefined) throw new Error('the site has no broker');
    await cluster.kill(stopped.name);
    const misplaced = await run('broker', 'rejoin', stopped.dataDir, '--save', join(dataDir, 'no', 'file'));
    t.regex(misplaced.stderr, /the directory .* does not exist/);
    const needless = await run('broker', 'rejoin', stopped.dataDir, '--save', join(dataDir, 'none'), '--yes');
    t.regex(needless.stderr, /was not recovered without it/);
    t.deepEqual(identities(), before);
  },
);
