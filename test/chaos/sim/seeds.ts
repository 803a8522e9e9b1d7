import { availableParallelism } from 'node:os';
import test from 'ava';
import type { SimPlan } from '../../../chaos/sim/plan.ts';
import { Simulation, type SimResult } from '../../../chaos/sim/simulation.ts';
import { runJobs, type SeedJob } from '../../../chaos/sim/runs/pool.ts';

export async function run(plan: SimPlan): Promise<SimResult> {
  return new Simulation(plan, { keepLines: 0 }).run();
}

export function testSeeds(first: number, last: number): void {
  function* jobs(): Generator<SeedJob, undefined> {
    for (let seed = first; seed <= last; seed++) yield { seed, sabotage: [], twice: false };
  }
  test.serial(
    `brokers on simulated disks, clocks and networks keep their guarantees (seeds ${first} to ${last})`,
    async (t) => {
      t.plan(last - first + 1);
      await runJobs(jobs(), availableParallelism(), ({ seed, result }) => {
        t.is(result.failure, undefined, `npm run sim -- --seed ${seed}`);
      });
    },
  );
}
