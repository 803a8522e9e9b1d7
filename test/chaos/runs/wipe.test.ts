import { rm } from 'node:fs/promises';
import test from 'ava';
import { profiles } from '../../../chaos/live/profiles.ts';
import { faultRound } from '../../../chaos/live/rounds/fault-round.ts';
import { plain } from '../../../chaos/live/workloads/plain.ts';
import { survive } from './short-run.ts';

test('a wiped broker is replaced in a cluster of several broker groups', async (t) => {
  const churn = profiles.find(({ name }) => name === 'churn') ?? t.fail('the profile churn does not exist');
  const result = await survive(t, {
    profile: { ...churn, rounds: [faultRound('wipe')] },
    workload: plain,
    durationMs: 1000,
    rate: 20,
    cluster: { groups: 2 },
  });
  await rm(result.outDir, { recursive: true });
});
