import test from 'ava';
import { chooseEvictions, spareBytes, type LocalCopy } from '../../../src/broker/archive/eviction-policy.ts';
import { queueFilePath } from '../../../src/commitlog/queue-files/queue-file.ts';
import { copyBytes, keysOf, problemsOf, replicaOf, Scenario, topic } from './scenario.ts';

test.serial('every replica serves an archived backlog without the store, also after a seed', async (t) => {
  const scenario = await Scenario.start();
  const { follower, bucket, cluster } = scenario;
  follower.destroy();
  await scenario.fill();
  bucket.downUntilUs = Infinity;
  follower.heal();
  follower.start();
  await scenario.until(() => cluster.converged);
  await scenario.restart();
  await scenario.until(() => cluster.converged);
  for (const node of cluster.nodes) t.is(await scenario.unreadable(node), 0);
});

test.serial('a seeded replica gets the copies that the leader has evicted from another peer', async (t) => {
  const scenario = await Scenario.start();
  const { follower, leader, bucket } = scenario;
  follower.destroy();
  await scenario.fill();
  await scenario.evict([leader]);
  bucket.downUntilUs = Infinity;
  follower.heal();
  follower.start();
  await scenario.pass(15_000);
  t.is(await scenario.unreadable(follower), 0);
  t.not(await scenario.unreadable(leader), 0);
});

for (const [what, data] of [
  ['missing', undefined],
  ['damaged', Buffer.from('damaged')],
] as const)
  test.serial(
    `S75 replicas keep a copy whose object is ${what} until the leader has replaced the object`,
    async (t) => {
      const scenario = await Scenario.withBacklog();
      const { follower, cluster, bucket } = scenario;
      scenario.spoil(keysOf(bucket, '/queues/'), data);
      const before = copyBytes(follower);
      scenario.configure({ maxLocalBytes: 0 });
      await scenario.until(() => problemsOf(follower).includes('so the broker keeps them'));
      t.is(copyBytes(follower), before);
      await scenario.evict();
      for (const node of cluster.nodes) t.is(await scenario.unreadable(node), 0);
      await scenario.until(() => cluster.nodes.every((node) => problemsOf(node) === ''));
      t.true(replicaOf(follower).archiver.evictedBytes >= before);
    },
  );

test.serial('a backlog outgrows the disks, which keep its newest part', async (t) => {
  const scenario = await Scenario.start();
  const { nodes } = scenario.cluster;
  const roomBytes = 2 << 20;
  for (const { platter } of nodes) platter.quotaBytes = platter.usedBytes + roomBytes;
  await scenario.fill(1.5 * roomBytes);
  for (const node of nodes) {
    t.true(copyBytes(node) > roomBytes / 10 && copyBytes(node) < roomBytes);
    t.is(replicaOf(node).queueFiles.find({ topic, queueId: 0 }, 50), undefined);
    t.is(await scenario.unreadable(node), 0);
  }
});

test.serial('a damaged copy is read from the store, and then fetched from a peer', async (t) => {
  const scenario = await Scenario.withBacklog();
  const { follower } = scenario;
  const { queueFiles } = replicaOf(follower);
  const file = queueFiles.list(topic, 0)[0] ?? t.fail('the follower has no copy');
  follower.platter.names.get(queueFilePath(follower.dataDir, file))?.rot(500, 1);
  t.is(await scenario.unreadable(follower), 0);
  t.deepEqual(queueFiles.damaged(topic, 0), [file]);
  await scenario.until(() => queueFiles.missing(topic, 0, file.start, file.end).length === 0);
});

test('the consumed log gives way to a small backlog, unless the disk is full', (t) => {
  const disk = { cleanupBytes: 800, dataBytes: 820, retainedBytes: 100, isFull: false };
  t.is(spareBytes(disk), 300);
  t.is(spareBytes({ ...disk, retainedBytes: 450 }), -50);
  t.is(spareBytes({ ...disk, dataBytes: 650, retainedBytes: 600 }), 50);
  t.is(spareBytes({ ...disk, isFull: true }), -120);
});

function copyOf(name: string, start: number): LocalCopy {
  return { file: { topic: name, queueId: 0, name: '', start, end: start + 1, timeMs: start }, bytes: 10 };
}

test('the topic with the most copies loses its oldest ones first', (t) => {
  const large = [1, 2, 3, 4].map((start) => copyOf('large', start));
  t.deepEqual(chooseEvictions([copyOf('small', 0), ...large], 25), large.slice(0, 3));
  t.deepEqual(chooseEvictions(large, 0), []);
});
