import { rm } from 'node:fs/promises';
import test from 'ava';
import { profiles } from '../../../chaos/live/profiles.ts';
import { whileCopying } from '../../../chaos/live/rounds/while-copying.ts';
import { aging } from '../../../chaos/live/workloads/aging/aging.ts';
import { survive } from './short-run.ts';

test('absent readers of every protocol keep their messages when a broker is killed while it writes queue files', async (t) => {
  const profile = profiles.find(({ name }) => name === 'aging') ?? t.fail('the profile aging does not exist');
  const { outDir, report } = await survive(t, {
    profile: { ...profile, rounds: [whileCopying('kill')] },
    workload: aging,
    durationMs: 1000,
    rate: 50,
    cluster: { segmentBytes: 1 << 20, sets: ['commitLog.retention.maxBytes=2MiB'] },
  });
  t.like(
    report.results.find(({ id }) => id === 'C41'),
    { counts: { readers: 7 } },
  );
  await rm(outDir, { recursive: true });
});
