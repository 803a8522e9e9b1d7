import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { eventually } from '../support/wait.ts';
import { startTlsCluster } from './tls-cluster.ts';

test('with raft.transport lane, brokers replicate over mutual TLS and survive the loss of the leader', async (t) => {
  const { cluster, run, caFile, adminFile } = await startTlsCluster(t, { sets: ['raft.transport=lane'] });
  const reporting = async (sample: string): Promise<readonly string[]> => {
    const names = cluster.brokers.map(async ({ name, adminAddress }) =>
      (await (await fetch(`http://${adminAddress}/metrics`)).text()).includes(`\n${sample}\n`) ? [name] : [],
    );
    return (await Promise.all(names)).flat();
  };
  await eventually(
    60_000,
    async () => (await reporting('flotilla_raft_lane_peers 2')).length === 3,
    'all brokers use lanes',
  );
  t.is((await run('topic', 'create', 'orders', '--queues', '1')).code, 0);
  const [accessKey = '', secretKey = ''] = readFileSync(adminFile, 'utf8').split(':');
  await using flotilla = await connect({
    addresses: cluster.brokers.map(({ clientAddress }) => clientAddress),
    credentials: { accessKey, secretKey },
    tls: { ca: readFileSync(caFile, 'utf8') },
  });
  const bodies = [100, 100_000, 2_000_000, 100, 100_000].map((bytes) => randomBytes(bytes));
  for (const [at, body] of bodies.entries()) {
    if (at === 3) {
      const [leader = ''] = await reporting('flotilla_raft_is_leader 1');
      await cluster.kill(leader);
    }
    await flotilla.send('orders', body, { timeoutMs: 60_000 });
  }
  for await (const { body, offset } of flotilla.reader('orders')) {
    t.true(bodies[offset]?.equals(body));
    if (offset === bodies.length - 1) break;
  }
});
