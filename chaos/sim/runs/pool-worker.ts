import { parentPort } from 'node:worker_threads';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { SeedJob, SeedReport } from './pool.ts';
import { planOf } from './seed-plan.ts';
import { Simulation } from '../simulation.ts';
import { drawYear } from '../year/plan.ts';
import { YearRun } from '../year/year-run.ts';

/** Runs one seed in a pool thread. Marks and rare choices are global state, so a thread runs only one seed at a time. */
async function runSeed(job: SeedJob): Promise<SeedReport> {
  const { seed, sabotage, year, twice } = job;
  const plan = planOf(seed, job);
  const options = { keepLines: 0, sabotage };
  const once = (): Promise<SeedReport['result']> =>
    (year === true ? new YearRun(drawYear(seed), options) : new Simulation(plan, options)).run();
  const result = await once();
  return { seed, result, again: twice ? await once() : undefined };
}

const port = parentPort;
assert(port !== null, 'this module must run in a worker thread');
port.on('message', (order: SeedJob) => {
  // An error here terminates the thread, and with it the pool.
  void runSeed(order).then((report) => port.postMessage(report));
});
