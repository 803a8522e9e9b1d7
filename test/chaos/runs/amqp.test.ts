import { rm } from 'node:fs/promises';
import test from 'ava';
import type { Profile } from '../../../chaos/live/profile.ts';
import { killOneLeader } from '../../../chaos/live/rounds/kill-leader.ts';
import { amqp } from '../../../chaos/live/workloads/amqp/amqp.ts';
import { survive } from './short-run.ts';

const profile: Profile = {
  name: 'kill-once',
  summary: 'the leader is killed while transactions are open',
  workload: amqp.name,
  rounds: [killOneLeader],
  maxUnavailableMs: 30_000,
  pauseMs: [4_000, 500],
};

test('AMQP transactions and atomic steps take effect exactly once when the leader is killed', async (t) => {
  const result = await survive(t, { profile, workload: amqp, durationMs: 4_000, rate: 15 });
  const counts = result.report.results.find(({ id }) => id === 'C35')?.counts;
  for (const name of ['amqpCommitted', 'amqpLostLeases', 'sdkCommitted', 'sdkLostLeases'])
    t.true((counts?.[name] ?? 0) > 0, name);
  t.true((result.report.results.find(({ id }) => id === 'C52')?.counts['messages'] ?? 0) > 0);
  t.is(result.missing, 0);
  await rm(result.outDir, { recursive: true });
});
