import { rm } from 'node:fs/promises';
import { hostTest } from '../host/support.ts';
import { surviveCommand } from './command-run.ts';

hostTest(
  'a lost site fails over, rejoins and becomes active again',
  ['latency', 'split', 'kill'],
  async (t) => {
    // With this seed, the first round partitions the sites before it destroys one, so the failover loses messages.
    const run = await surviveCommand(t, { profile: 'site-loss', minFaults: 2, seed: 1 });
    t.deepEqual(run.effective, ['partition-and-site-loss', 'site-switch']);
    t.is(run.siteFailovers, 1);
    await rm(run.outDir, { recursive: true });
  },
);

hostTest('a site switch loses no message, even if the leader is killed', ['latency', 'kill'], async (t) => {
  // With this seed, the first round kills the leader. The run above includes an undisturbed switch.
  const run = await surviveCommand(t, { profile: 'site-switch', minFaults: 1, seed: 7 });
  t.true(run.effective.includes('site-switch-and-kill'), run.effective.join());
  t.is(run.siteFailovers, 0);
  await rm(run.outDir, { recursive: true });
});
