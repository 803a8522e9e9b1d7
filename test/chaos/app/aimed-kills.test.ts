import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { serveKillRequests } from '../../../chaos/live/app/aimed-kills.ts';
import { KillRequests } from '../../../chaos/live/app/redelivery/kill-requests.ts';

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
