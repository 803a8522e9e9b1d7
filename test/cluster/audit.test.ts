import { readFileSync } from 'node:fs';
import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla } from '../cli/flotilla.ts';

test('audit records are logged at any log level, and survive a failover and a restart of all brokers', async (t) => {
  await using cluster = await LocalCluster.start({ brokers: 3, logLevel: 'silent' });
  const addresses = cluster.namesrvAddresses;
  const audit = (...args: string[]): ReturnType<typeof flotilla> =>
    flotilla(['audit', '--namesrv', addresses.join(','), '--timeout', '60s', ...args]);
  await using client = await connect({ addresses });
  const options = { timeoutMs: 60_000 };
  await client.admin.createTopic({ name: 'orders', queues: 2 }, options);
  await client.admin.resetGroup({ group: 'billing', topic: 'orders', to: 'latest', create: true }, options);
  await client.admin.deleteTopic('orders', options);
  const { records } = await client.admin.auditLog({ outcome: 'done' }, options);
  t.like(records, [
    { action: 'topic.delete', resource: 'topic:orders' },
    { action: 'group.reset', resource: 'group:billing', details: { topic: 'orders', to: '0:0,1:0' } },
    { action: 'topic.create', details: { queues: '2' } },
  ]);

  await using direct = await connect({ addresses: cluster.brokers[0]?.clientAddress ?? '' });
  await t.throwsAsync(direct.admin.deleteTopic('unknown', options), { code: 'TOPIC_NOT_FOUND' });
  const logOf = ([first]: readonly { logFile: string }[]): string =>
    readFileSync(first?.logFile ?? '', 'utf8');
  t.regex(logOf(cluster.namesrvs), /"resource":"topic:orders".*audit: topic.delete done/);
  t.regex(logOf(cluster.brokers), /"resource":"topic:unknown".*audit: topic.delete refused/);
  t.notRegex(logOf(cluster.brokers), /broker started/);

  const leader = await cluster.leader();
  await cluster.kill(leader);
  await cluster.leader();
  t.deepEqual((await client.admin.auditLog({ outcome: 'done' }, options)).records, records);

  for (const { name } of cluster.brokers) if (name !== leader) await cluster.kill(name);
  for (const { name } of cluster.brokers) cluster.restart(name);
  await cluster.leader();
  t.deepEqual(JSON.parse((await audit('--outcome', 'done', '--json')).stdout), records);
  const table = await audit('--action', 'topic', '--resource', 'orders', '--since', '1h', '--limit', '1');
  t.regex(table.stdout, /^TIME .*\n\S+ +- +127\.0\.0\.1 +native +topic\.delete +topic:orders +done +-\n$/);
  t.regex(table.stderr, /raise --limit/);
  for (const args of [
    ['--since', 'yesterday'],
    ['--action', 'topics'],
  ])
    t.is((await audit(...args)).code, 2);
});
