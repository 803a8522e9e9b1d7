import test, { type ExecutionContext } from 'ava';
import { clusterLines } from '../../../src/cli/local/describe.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { haveMet } from '../../../src/local-cluster/meeting.ts';
import { connect } from '../../../src/client/index.ts';
import type { ClusterView } from '../../../src/model/cluster.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import { startGateway } from '../../gateway/harness.ts';
import { FakeBackend } from '../../support/fake-backend.ts';
import { tempDir } from '../../support/temp-dir.ts';
import { within } from '../../support/wait.ts';
import { flotilla, type Run } from '../flotilla.ts';

/** Spreads the topic from the only broker group that hosts it. */
async function spreadOrders(t: ExecutionContext, namesrv: string): Promise<void> {
  const update = (...options: readonly string[]): Promise<Run> =>
    flotilla(['topic', 'update', 'orders', ...options, '--namesrv', namesrv]);
  const plan = await update('--spread', '--dry-run');
  t.regex(plan.stdout, /g0 +100 % +50 %\n *g1 +0 % +50 %/, plan.stderr);
  t.true(plan.stderr.includes('would redistribute new messages for topic "orders"'));
  const done = await update('--spread', 'g0,g1');
  t.is(done.stdout, plan.stdout, 'the dry run changed nothing');
  t.is(done.code, 0, done.stderr);
  const again = await update('--spread', 'g0,g1');
  t.deepEqual([again.code, again.stdout], [0, plan.stdout], 'a second run shows the result');
  const back = await update('--spread', 'g1');
  t.regex(back.stderr, /less than a minute ago; try again in \d+ s[^]*CHANGE_PENDING/);
  const mixed = await update('--spread', '--queues', '3');
  t.is(mixed.code, 2);
  t.regex(mixed.stderr, /--spread cannot be combined/);
}

/** The view of a process that has not yet learned the second broker group's data format. */
class LateView extends FakeBackend {
  polls = 0;
  format: number = dataFormats.first;

  override get view(): ClusterView {
    this.polls += 1;
    const { clusterName, groups } = super.view;
    const known = groups.map((group) => ({ ...group, format: dataFormats.newest }));
    return {
      clusterName,
      groups: known.flatMap((group) => [group, { ...group, name: 'g1', format: this.format }]),
    };
  }
}

test('a local cluster is ready once every process knows that all broker groups can share topics', async (t) => {
  const brokers = [{ name: 'b0', live: true, address: 'a:1' }];
  const backends = [new LateView(brokers), new LateView(brokers)] as const;
  await using one = await startGateway({}, undefined, { backend: backends[0] });
  await using other = await startGateway({}, undefined, { backend: backends[1] });
  let isReady = false;
  const ready = haveMet([one.address, other.address], { groups: 2 }).then(() => {
    isReady = true;
  });
  for (const backend of backends) {
    const { polls } = backend;
    await within(4000, () => backend.polls > polls + 2, 'the backend is polled repeatedly');
    t.false(isReady);
    backend.format = dataFormats.newest;
  }
  await ready;
});

test('a local cluster of two broker groups spreads topics, and serves all of them at every broker', async (t) => {
  const dataDir = tempDir(t);
  const topics = ['orders', 'payments'];
  {
    await using cluster = await LocalCluster.start({ brokers: 1, groups: 2, dataDir, segmentBytes: 1 << 20 });
    t.deepEqual(
      cluster.brokers.map(({ name, group }) => [name, group]),
      [
        ['broker-0', 'g0'],
        ['broker-1', 'g1'],
      ],
    );
    await cluster.groupsMet();
    for (const address of [...cluster.namesrvAddresses, ...cluster.brokers.map((one) => one.clientAddress)]) {
      await using client = await connect(address);
      const { groups } = await client.admin.cluster();
      t.is(groups.filter(({ format = 0 }) => format >= dataFormats.spread).length, 2, address);
    }
    for (const name of topics) await cluster.createTopic({ name, queues: 1 });
    t.is(await cluster.leader({ group: 'g1' }), 'broker-1');
    const lines = await clusterLines(cluster);
    t.true(lines.some((line) => /broker-1 +g1 .* leader/.test(line)));

    for (const { clientAddress } of cluster.brokers) {
      await using client = await connect(clientAddress);
      const places = async (): Promise<string> =>
        (await client.admin.cluster()).groups.map((group) => [...group.topics.keys()].join()).join(' ');
      await within(
        10_000,
        async () => (await places()) === 'orders payments',
        'a topic in each broker group',
      );
      for (const name of topics) await client.send(name, 'hello');
    }
    const namesrv = cluster.brokers[0]?.clientAddress ?? '';
    for (const [groups, where] of [
      ['g0, g1', 'in each of g0, g1'],
      ['g1', 'in g1'],
    ] as const) {
      const created = await flotilla([
        'topic',
        'create',
        `on-${groups.length}`,
        '--groups',
        groups,
        '--namesrv',
        namesrv,
      ]);
      t.true(created.stderr.includes(`8 queues ${where}, READ_WRITE`), created.stderr);
    }
    await spreadOrders(t, namesrv);
    const plan = await flotilla(['cluster', 'decommission', 'broker-1', '--dry-run', '--namesrv', namesrv]);
    t.regex(plan.stderr, /cannot remove "broker-1": it is the only voter/, 'its broker group is found');
  }
  const refused = await flotilla(['dev', '--brokers', '1', '--data-dir', dataDir]);
  t.is(refused.code, 2);
  t.regex(refused.stderr, /belongs to 2 broker groups of 1: specify --brokers 1 --groups 2 or another/);
});
