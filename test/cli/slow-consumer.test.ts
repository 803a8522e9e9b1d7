// Needs real processes, because the command writes to its own stdout and stderr.
import { setTimeout } from 'node:timers/promises';
import test from 'ava';
import { connect } from '../../src/client/index.ts';
import { startInProcess } from '../support/in-process-cluster.ts';
import { flotilla } from './flotilla.ts';

test('group describe shows the lag time, rate and cause of a slow consumer', async (t) => {
  const cluster = await startInProcess({ brokers: 1, segmentBytes: 1 << 20 });
  t.teardown(() => cluster.stop());
  await cluster.createTopic({ name: 'jobs', queues: 1 });
  await using client = await connect({ addresses: cluster.namesrvAddresses });
  await client.sendAll(
    'jobs',
    Array.from({ length: 5000 }, (_, at) => String(at)),
  );
  await using consumer = client.consumer('jobs', { group: 'slow', concurrency: 1, prefetch: 1 });
  await new Promise<void>((resolve) => {
    void consumer.run(() => {
      resolve();
      return setTimeout(50);
    });
  });
  const describe = ['group', 'describe', 'slow', '--namesrv', cluster.namesrvAddresses.join()];
  const [table, json] = await Promise.all([flotilla(describe), flotilla([...describe, '--json'])]);
  t.regex(table.stdout, /^lag time \d/m);
  t.regex(table.stdout, /^rate on jobs over 2.* s: 0 sent and [\d.]+ acknowledged per second$/m);
  t.regex(table.stderr, /Consumers of jobs acknowledge .* Next: add consumers/);
  t.regex(json.stdout, /"lagMs": [1-9]/);
});
