import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { readPlan } from '../../../chaos/sim/plan-file.ts';
import { root } from '../../tidy/sources.ts';
import { run, testSeeds } from './seeds.ts';

const regressions = join(root, 'chaos', 'sim', 'regressions');

testSeeds(1, 20);

for (const name of readdirSync(regressions)) {
  const plan = readPlan(join(regressions, name));
  test.serial(`regression: ${name}: ${plan.note}`, async (t) => {
    t.is((await run(plan)).failure, undefined);
  });
}
