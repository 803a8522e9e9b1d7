import test from 'ava';
import { SimBucket } from '../../../chaos/sim/platform/sim-bucket.ts';
import { copyBytes, keysOf, problemsOf, Scenario } from './scenario.ts';

const vanished = /has vanished; mount .* `flotilla backup relocate --group g0`/;

test.serial(
  'S90 no leader uploads into an empty mount point, and the backup resumes with the share',
  async (t) => {
    const scenario = await Scenario.start();
    const { cluster, mounts } = scenario;
    scenario.configure({ maxLocalBytes: 0 });
    const mountPoint = new SimBucket(cluster.loop);
    for (const node of cluster.nodes) mounts.set(node, mountPoint);
    await scenario.until(() => vanished.test(problemsOf(scenario.leader)));
    const inFlight = keysOf(mountPoint);
    await scenario.restart();
    await scenario.pass(3000);
    t.regex(problemsOf(scenario.leader), vanished);
    t.deepEqual(keysOf(mountPoint), inFlight);
    mounts.clear();
    await scenario.fill();
    await scenario.until(() =>
      cluster.nodes.every((node) => problemsOf(node) === '' && copyBytes(node) === 0),
    );
    t.is(await scenario.unreadable(scenario.leader), 0);
    t.deepEqual(await scenario.verify(), []);
  },
);

for (const [what, hasObjects, text] of [
  ['an empty directory', false, 'lacks the folder'],
  ['an old copy of the share', true, 'has shown no upload'],
] as const)
  test.serial(`a follower with ${what} reports it and keeps its copies`, async (t) => {
    const scenario = await Scenario.start();
    const { follower, leader, bucket } = scenario;
    scenario.mounts.set(
      follower,
      bucket.snapshot(() => hasObjects),
    );
    scenario.configure({ maxLocalBytes: 0 });
    await scenario.fill();
    await scenario.until(() => problemsOf(follower).includes(text), 90_000);
    t.deepEqual([copyBytes(leader), problemsOf(leader)], [0, '']);
    t.is(await scenario.unreadable(follower), 0);
  });

test.serial('after a relocation, a recreated bucket receives what any replica still has', async (t) => {
  const scenario = await Scenario.withBacklog();
  const { leader, cluster, bucket } = scenario;
  await scenario.evict([leader]);
  scenario.spoil(keysOf(bucket));
  await scenario.until(() => vanished.test(problemsOf(leader)));
  t.is(await scenario.relocate(), 'done');
  await scenario.evict();
  await scenario.until(() => cluster.nodes.every((node) => problemsOf(node) === ''), 90_000);
  t.deepEqual(await scenario.verify(), []);
  t.is(await scenario.unreadable(leader), 0);
});

test.serial('a new URL replaces a lost store, and receives the local copies', async (t) => {
  const scenario = await Scenario.withBacklog();
  scenario.spoil(keysOf(scenario.bucket));
  scenario.configure({ url: 's3://other' });
  await scenario.restart();
  t.is(await scenario.relocate(), 'done');
  await scenario.evict();
  t.is(await scenario.unreadable(scenario.leader), 0);
  await scenario.pass(12_000);
  t.is(problemsOf(scenario.leader), '');
  t.deepEqual(await scenario.verify(), []);
});

test.serial('a history without a marker, as earlier releases wrote it, continues', async (t) => {
  const scenario = await Scenario.withBacklog();
  scenario.spoil(keysOf(scenario.bucket, '/writable'));
  await scenario.restart();
  await scenario.until(() => keysOf(scenario.bucket, '/writable').length === 1);
  await scenario.until(() => !problemsOf(scenario.leader).includes('has not been checked for gaps'));
  t.is(problemsOf(scenario.leader), '');
});
