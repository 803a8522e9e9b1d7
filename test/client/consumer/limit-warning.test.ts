import test from 'ava';
import { connect } from '../../../src/client/index.ts';
import { startInProcess } from '../../support/in-process-cluster.ts';
import { eventually } from '../../support/wait.ts';

test('a consumer of a real broker is warned when the retry quota pauses it', async (t) => {
  t.timeout(120_000);
  const cluster = await startInProcess({
    brokers: 1,
    sets: ['limits.retries=10', 'limits.leasesPerQueue=100'],
  });
  t.teardown(() => cluster.stop());
  let warnings = '';
  const record = ({ message }: Error): void => void (warnings += message);
  process.on('warning', record);
  t.teardown(() => void process.off('warning', record));
  await using client = await connect({
    addresses: cluster.namesrvAddresses,
    hooks: { failed: () => undefined },
  });
  await client.admin.createTopic({ name: 'orders', queues: 1 });
  await client.admin.updateGroup({ name: 'billing', retry: ['1h'] });
  await client.sendAll(
    'orders',
    Array.from({ length: 1000 }, () => 'order'),
  );
  void client
    .consumer('orders', { group: 'billing' })
    .run(() => Promise.reject(new Error('the database is down')));
  await eventually(
    60_000,
    () => warnings.includes('limits.retries'),
    () => `a warning: ${warnings}`,
  );
  t.regex(warnings, /consumer group billing has reached its maximum of 8 /);
});
