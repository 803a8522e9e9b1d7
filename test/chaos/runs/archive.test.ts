import { rm } from 'node:fs/promises';
import test from 'ava';
import { profiles } from '../../../chaos/live/profiles.ts';
import type { Round } from '../../../chaos/live/round.ts';
import {
  drillBesideProduction,
  storeOutage,
  storeVanishes,
} from '../../../chaos/live/rounds/archive-rounds.ts';
import { lagging } from '../../../chaos/live/workloads/lagging.ts';
import { survive } from './short-run.ts';

const outageThenDrill: Round = {
  ...storeOutage,
  async run(context) {
    await storeOutage.run(context);
    await storeVanishes.run(context);
    await drillBesideProduction.run(context);
  },
};

test('after an outage and a disappearance of the archive, restores match the history and drills leave other histories alone', async (t) => {
  const profile =
    profiles.find(({ name }) => name === 'archive') ?? t.fail('the profile archive does not exist');
  const { outDir, report } = await survive(t, {
    profile: { ...profile, rounds: [outageThenDrill], pauseMs: [100, 1] },
    workload: lagging,
    durationMs: 50,
    rate: 100,
    cluster: { ...profile.cluster, restoreWindowMs: 15_000 },
  });
  const countsOf = (check: string): Readonly<Record<string, number>> =>
    report.results.find(({ id }) => id === check)?.counts ?? {};
  // On a slow machine, the time of the restore beside production may leave the window, so only the final two always count.
  t.true((countsOf('C42')['restores'] ?? 0) >= 2);
  t.true((countsOf('C43')['restores'] ?? 0) >= 1);
  t.is(countsOf('C45')['drills'], 2);
  await rm(outDir, { recursive: true });
});
