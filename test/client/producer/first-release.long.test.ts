import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { LocalCluster } from '../../../src/local-cluster/local-cluster.ts';
import { buildFirstRelease, hasFirstRelease } from '../../cluster/first-release.ts';

const withHistory = hasFirstRelease() ? test : test.skip;

withHistory('brokers that take no packs store each message once, also when their leader dies', async (t) => {
  t.timeout(300_000);
  const program = buildFirstRelease();
  await using cluster = await LocalCluster.start({ brokers: 3, segmentBytes: 16 << 20, program });
  await cluster.createTopic({ name: 'orders', queues: 1 });
  await cluster.createTopic({ name: 'later', queues: 1, type: 'DELAY' });
  const addresses = cluster.brokers.map(({ clientAddress }) => clientAddress);
  await using flotilla = await connect({ addresses });
  const values = Array.from({ length: 5000 }, (_, n) => `order ${n}`);
  const sent = flotilla.sendAll('orders', values, { timeoutMs: 60_000 });
  await cluster.kill(await cluster.leader());
  t.is(await sent, 5000);
  t.deepEqual((await flotilla.send('orders', 'last')).place, { queueId: 0, offset: 5000 });
  const reminder = await flotilla.send('later', 'call back', { delayMs: 3_600_000 });
  await flotilla.recall(reminder);
});
