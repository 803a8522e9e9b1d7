import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { serveKillRequests } from '../../../chaos/live/app/aimed-kills.ts';
import { KillRequests } from '../../../chaos/live/app/redelivery/kill-requests.ts';
import { QueuePositions } from '../../../chaos/live/app/redelivery/queue-positions.ts';

test('an acknowledgement is withheld until the application is dead, once across leaders', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'flotilla-kills-'));
  t.teardown(async () => rm(dir, { recursive: true }));
  t.is(new KillRequests(dir).withhold('a', 1), undefined, 'the harness does not serve requests yet');

  const steps: string[] = [];
  const stop = new AbortController();
  const serving = serveKillRequests(dir, () => void steps.push('kill'), stop.signal);
  const leader = new KillRequests(dir);
  const first = leader.withhold('a', 3, async () => void steps.push('end leases'));
  t.is(leader.withhold('a', 0), first, 'a retry waits too');
  await first;
  t.deepEqual(steps, ['kill', 'end leases']);
  t.is(leader.withhold('a', 6), undefined);
  t.is(new KillRequests(dir).withhold('a', 2), undefined);

  const later = [leader.withhold('a', 1), leader.withhold('b', 1)].filter((each) => each !== undefined);
  t.is(later.length, 2, "the tenth message and another consumer's first");
  stop.abort();
  await Promise.all([serving, ...later]);
  t.deepEqual(steps, ['kill', 'end leases']);
});

test('a new leader knows where a classic consumer group began, so it recognizes the first commit', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'flotilla-kills-'));
  t.teardown(async () => rm(dir, { recursive: true }));
  const queue = { group: 'g', topic: 'orders', queue: 10 };
  const [leader, successor] = [new QueuePositions(dir), new QueuePositions(dir)];
  t.is(successor.find(queue), undefined);
  leader.begin(queue, 7).pulled = 9;
  t.deepEqual(leader.find(queue), { pulled: 9, processed: 7 });
  t.deepEqual(successor.find(queue), { pulled: 0, processed: 7 });
  t.is(successor.find({ ...queue, queue: 1 }), undefined);
});
