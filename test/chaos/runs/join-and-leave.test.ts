import { rm } from 'node:fs/promises';
import test from 'ava';
import { joinAndLeave } from '../../../chaos/live/rounds/join-and-leave.ts';
import { mixed } from '../../../chaos/live/workloads/mixed/mixed.ts';
import { cluster, profile } from './moves.ts';
import { survive } from './short-run.ts';

test('a broker group joins, stores messages, and leaves the cluster without taking needed data', async (t) => {
  const plan = { workload: mixed, durationMs: 3_000, rate: 60, cluster };
  const result = await survive(t, { ...plan, profile: { ...profile, rounds: [joinAndLeave] } });
  const left = result.report.results.find(({ id }) => id === 'C29');
  t.is(left?.counts['retired'], 1);
  t.true((left?.counts['messages'] ?? 0) > 0, 'it had messages');
  t.is(result.missing, 0);
  await rm(result.outDir, { recursive: true });
});
