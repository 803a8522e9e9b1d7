import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla as cli } from '../cli/flotilla.ts';
import { wordsOf } from '../dashboard/support.ts';
import { sharedOfficial } from '../support/official/client.ts';
import { within } from '../support/wait.ts';
import { startSecondBrokerGroup } from './two-broker-groups.ts';

const official = sharedOfficial();

test('clients, sizes and configuration are reported, also without a majority', async (t) => {
  const cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 8 << 20 });
  t.teardown(() => cluster.stop());
  const [namesrv = ''] = cluster.namesrvAddresses;
  const run = (...args: string[]): ReturnType<typeof cli> => cli([...args, '--namesrv', namesrv]);
  const page = async (path: string): Promise<string> =>
    wordsOf(await (await fetch(`http://${cluster.namesrvs[0]?.adminAddress}${path}`)).text());
  await using flotilla = await connect({ addresses: namesrv });
  const { admin } = flotilla;
  await admin.createTopic({ name: 'orders' });
  const producer = await official().producer(namesrv, ['orders']);
  await official().send(producer, { topic: 'orders', body: Buffer.alloc(3000) });
  await official().simple(namesrv, 'billing', 1000, { topic: 'orders' });

  const { clients, missing } = await admin.clients({ group: 'billing' });
  t.deepEqual(missing, []);
  t.like(clients, [{ protocol: 'grpc', library: 'Node.js' }]);
  t.regex((await run('cluster', 'clients')).stdout, /grpc +Node\.js +\d+\.\d+.* orders \(billing\)/);
  t.regex(await page('/clients?group=billing'), /Node\.js .* orders as billing .* 1 client/);
  await official().call('shutdown', { client: producer });
  await within(20_000, async () => (await admin.clients()).clients.length === 1, 'the producer has left');

  // The SDK's first send goes through the address that it was given.
  await admin.createTopic({ name: 'clicks' });
  await flotilla.send('clicks', 'x');
  t.like((await admin.clients({ topic: 'clicks' })).clients, [{ connections: [{ server: namesrv }] }]);

  t.regex((await run('topic', 'sizes', 'orders')).stdout, /KiB +3\.\d KiB +.*consumer/);
  t.regex(await page('/cluster/disk'), /Held in g0 .* clicks its first consumer accepted/);

  await startSecondBrokerGroup(t, cluster);
  await within(20_000, async () => (await admin.cluster()).groups.length === 2, 'g1 has registered');
  t.regex((await run('cluster', 'config')).stdout, /commitLog\.segmentBytes +4MiB +other/);
  t.regex((await run('cluster', 'config', 'other')).stdout, /segmentBytes +4MiB .* broker-0, broker-1/);
  t.regex((await run('cluster', 'config', 'othre')).stderr, /MEMBER_NOT_FOUND/);
  t.regex(await page('/cluster/config'), /commitLog\.segmentBytes 4MiB other/);
  t.regex(await page('/cluster/config/other'), /commitLog\.segmentBytes differs from broker-0/);

  const leader = await cluster.leader();
  const [survivor, follower] = cluster.brokers.map(({ name }) => name).filter((name) => name !== leader);
  for (const name of [leader, follower ?? '']) await cluster.kill(name);
  t.regex((await run('topic', 'sizes', 'orders')).stdout, /orders +1 +3\.\d KiB/);
  await within(20_000, async () => /orders .* 3\.\d KiB/.test(await page('/topics')), 'the size is shown');
  const partial = await run('cluster', 'clients');
  t.not(partial.code, 0);
  t.regex(partial.stdout, /billing/);
  t.regex(partial.stderr, new RegExp(`incomplete: .*${leader}`));
  t.regex(await page('/clients'), new RegExp(`Clients may be missing: .*${leader}`));

  await cluster.kill(survivor ?? '');
  t.like(await admin.topicSizes('orders'), {
    topics: [{ bytes: undefined, missing: ['g0'] }],
    missing: [{ name: 'g0', code: 'UNREACHABLE' }],
  });
});
