import { readFileSync } from 'node:fs';
import test from 'ava';
import { RunRandom } from '../../chaos/history/random.ts';
import { damageFiles, scrubbedKinds } from '../../chaos/live/faults/file-damage.ts';
import { connect } from '../../src/client/index.ts';
import { assert } from '../../src/errors/flotilla-error.ts';
import { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { flotilla } from '../cli/flotilla.ts';
import { eventually } from '../support/wait.ts';

const waitMs = 60_000;

test('a restarted broker repairs every kind of file, and fetches the snapshot that a rebuild needs', async (t) => {
  t.timeout(240_000);
  await using cluster = await LocalCluster.start({
    brokers: 3,
    segmentBytes: 1 << 20,
    sets: [
      'commitLog.retention.maxBytes=3MiB',
      'commitLog.retention.minSegments=2',
      'commitLog.scrubBytesPerSecond=64MiB',
    ],
  });
  await cluster.createTopic({ name: 'orders', queues: 1, retentionMs: Infinity });
  await using client = await connect({ addresses: cluster.namesrvAddresses });
  // A queue gets its own index file only after about 200 messages.
  await Promise.all(Array.from({ length: 256 }, () => client.send('orders', 'small')));
  for (let i = 0; i < 24; i++) await client.send('orders', Buffer.alloc(200_000, i));
  const hasFloors = async (): Promise<boolean> =>
    (await cluster.statuses()).filter(({ floorIndex }) => floorIndex > 0).length === 3;
  await eventually(waitMs, hasFloors, 'the floor moves');
  const leader = await cluster.leader();
  const victim = cluster.brokers.find(({ name }) => name !== leader);
  assert(victim !== undefined, 'the group has a follower');
  const { name, dataDir, logFile } = victim;
  const random = new RunRandom(1);

  for (const kinds of [scrubbedKinds, ['checkpoint', 'snapshot'] as const]) {
    await cluster.kill(name);
    const damaged = await damageFiles(dataDir, kinds, random);
    t.deepEqual([...new Set(damaged.map(({ kind }) => kind))], [...kinds]);
    const { code, stdout } = await flotilla(['log', 'verify', dataDir]);
    t.is(code, 4);
    t.regex(stdout, /state-\d+ is not a valid state snapshot/);
    cluster.restart(name);
    await cluster.waitReady({ name });
    for (const file of damaged)
      await eventually(waitMs, () => file.isResolved(), `the repair of ${file.path}`);
  }

  t.regex(readFileSync(logFile, 'utf8'), /repaired a damaged file.*\n.*rebuilt from the log/);
  await cluster.kill(name);
  const { code, stderr } = await flotilla(['log', 'verify', dataDir]);
  t.is(code, 0, stderr);
});
