import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { drawPlan, type SimPlan } from '../../../chaos/sim/plan.ts';
import { Shrinker } from '../../../chaos/sim/runs/shrink.ts';
import { Simulation } from '../../../chaos/sim/simulation.ts';
import { grpcSabotageKinds } from '../../../src/config/sabotage.ts';
import type { Sabotage } from '../../../src/config/types.ts';
import { run, testSeeds } from './seeds.ts';

// smoke.test.ts runs the first seeds.
testSeeds(21, 80);

test.serial('equal plans give equal traces, whatever the size of the heap', async (t) => {
  const digests = [(await run(drawPlan(7))).digest, (await run(drawPlan(12))).digest];
  t.not(digests[0], digests[1]);
  const program = fileURLToPath(new URL('print-digests.js', import.meta.url));
  const args = ['--max-semi-space-size=1', '--stack-size=2000', program, '7', '12'];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  t.deepEqual(stdout.trim().split('\n'), digests, stderr);
});

async function firstBroken(sabotage: Sabotage): Promise<{ plan: SimPlan; id: string } | undefined> {
  for (let seed = 1; seed <= 60; seed++) {
    const plan = drawPlan(seed);
    const { failure } = await new Simulation(plan, { keepLines: 0, sabotage: [sabotage] }).run();
    if (failure !== undefined) return { plan, id: failure.id };
  }
  return undefined;
}

test.serial('a run notices brokers that do not sync, and its plan shrinks', async (t) => {
  const broken = await firstBroken('no-fsync');
  t.truthy(broken);
  if (broken === undefined) return;
  const options = { runsMax: 40, sabotage: ['no-fsync'], onProgress: () => undefined } as const;
  const small = await Shrinker.shrink(broken.plan, broken.id, options);
  t.true(small.faults.length < broken.plan.faults.length);
  const { failure } = await new Simulation(small, { keepLines: 0, sabotage: ['no-fsync'] }).run();
  t.is(failure?.id, broken.id);
  t.is((await run(small)).failure, undefined, 'it is the missing sync that breaks it');
});

const findings: Readonly<Record<Exclude<(typeof grpcSabotageKinds)[number], 'no-fsync'>, RegExp>> = {
  'ack-early': /^(?:C13|I27)$/u,
  'quorum-1': /^I21$/u,
  'commit-early': /^I21$/u,
  'no-dedup': /^C6$/u,
  'forget-pack-key': /^C6$/u,
  'pack-count-off-by-one': /^(?:C1|I27)$/u,
};
for (const sabotage of grpcSabotageKinds) {
  if (sabotage === 'no-fsync') continue;
  test.serial(`brokers with the sabotage ${sabotage} are detected`, async (t) => {
    t.regex((await firstBroken(sabotage))?.id ?? 'nothing', findings[sabotage]);
  });
}
