// `node print-digests.js SEED...` runs each seed once and prints its trace digest.
import { drawPlan } from '../../../chaos/sim/plan.ts';
import { Simulation } from '../../../chaos/sim/simulation.ts';

for (const seed of process.argv.slice(2)) {
  // The lines of the readable trace must not change the digest either.
  const { digest } = await new Simulation(drawPlan(Number(seed)), { keepLines: 200 }).run();
  process.stdout.write(`${digest}\n`);
}
