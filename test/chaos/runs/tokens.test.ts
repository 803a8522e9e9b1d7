import { rm } from 'node:fs/promises';
import test from 'ava';
import { profiles } from '../../../chaos/live/profiles.ts';
import type { Round } from '../../../chaos/live/round.ts';
import { providerOutageAndKill, rotateKey } from '../../../chaos/live/rounds/token-rounds.ts';
import { tokens } from '../../../chaos/live/workloads/tokens/tokens.ts';
import { survive } from './short-run.ts';

const rotationThenOutage: Round = {
  ...providerOutageAndKill,
  async run(context) {
    await rotateKey.run(context);
    await providerOutageAndKill.run(context);
  },
};

test('tokens expire on every protocol, and new ones work after a key rotation and a restart without the provider', async (t) => {
  const profile =
    profiles.find(({ name }) => name === 'tokens') ?? t.fail('the profile tokens does not exist');
  const { outDir, report, missing } = await survive(t, {
    profile: { ...profile, rounds: [rotationThenOutage] },
    workload: tokens,
    durationMs: 1000,
    minFaults: 2,
    rate: 20,
    cluster: { ...profile.cluster },
  });
  // The run is valid only if each protocol's probe has tested an expiry.
  const counts = report.results.find(({ id }) => id === 'C46')?.counts;
  for (const name of ['expiries', 'requests', 'deliveries', 'newKeyMs', 'providerBackMs'])
    t.true((counts?.[name] ?? 0) > 0, name);
  t.is(missing, 0);
  await rm(outDir, { recursive: true });
});
