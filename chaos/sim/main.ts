import { mkdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import {
  archiveSabotageKinds,
  grpcSabotageKinds,
  retentionSabotageKinds,
} from '../../src/config/sabotage.ts';
import type { Sabotage } from '../../src/config/types.ts';
import { workloadNames, type SimPlan, type WorkloadName } from './plan.ts';
import { readPlan, writePlan } from './plan-file.ts';
import type { SimFailure } from './oracles/judge.ts';
import { runJobs, type SeedJob } from './runs/pool.ts';
import { planLines, resultLine, Totals } from './runs/report.ts';
import { planOf } from './runs/seed-plan.ts';
import { Shrinker } from './runs/shrink.ts';
import { Simulation, type SimResult } from './simulation.ts';
import { drawYear } from './year/plan.ts';
import { YearRun } from './year/year-run.ts';

interface Flags {
  readonly seed?: number;
  readonly seeds?: readonly [number, number];
  readonly minutes?: number;
  readonly plan?: string;
  readonly sessions: boolean;
  readonly only?: readonly WorkloadName[];
  readonly archive: boolean;
  readonly year: boolean;
  readonly shrink: boolean;
  readonly sabotage: readonly Sabotage[];
  readonly threads: number;
}

const exitBroken = 4;
const traceLines = 200;
const progressMs = 10_000;
/** One in this many seeds runs twice, to check that both runs produce the same trace. */
const repeatEvery = 10;
const shrinkRunsMax = 150;

function natural(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError('not a natural number');
  return value;
}

function positive(text: string): number {
  const value = natural(text);
  if (value === 0) throw new InvalidArgumentError('not a positive number');
  return value;
}

function range(text: string): [number, number] {
  const match = /^(\d+)\.\.(\d+)$/.exec(text);
  if (match === null) throw new InvalidArgumentError('not a range like 1..200');
  return [Number(match[1]), Number(match[2])];
}

const program = new Command('sim')
  .description('Run complete brokers with a simulated clock, network and disks, and inject faults.')
  .option('--seed <n>', 'run one seed; if it fails, print its plan and last events', natural)
  .option('--seeds <a..b>', 'run a range of seeds (default 1..200)', range)
  .option(
    '--minutes <m>',
    'run consecutive seeds for this many minutes, from 1 or from the start of --seeds',
    natural,
  )
  .option('--threads <n>', 'number of seeds to run in parallel', positive, availableParallelism())
  .option('--plan <file>', 'replay a plan file from an earlier run')
  .option('--sessions', 'add clients that use sessions, wills, retained messages and atomic commits', false)
  .addOption(
    new Option('--only <workload...>', 'run only these workloads under the faults of each seed')
      .choices(workloadNames)
      .conflicts(['plan', 'sessions', 'year']),
  )
  .option('--archive', 'give every run an archive, instead of about a third of them', false)
  .addOption(
    new Option('--year', 'simulate a year of careless operation on small disks')
      .default(false)
      .conflicts(['plan', 'sessions', 'archive', 'shrink']),
  )
  .option('--shrink', 'minimize the plan of a failed run', false)
  .addOption(
    new Option(
      '--sabotage <guarantee...>',
      'break these guarantees deliberately, to check that the runs fail',
    )
      .choices([
        ...grpcSabotageKinds,
        ...retentionSabotageKinds,
        ...archiveSabotageKinds,
        'unchecked-leases',
        'ignore-limits',
        'redrive-to-all',
        'hide-gaps',
        'charge-bystanders',
        'retry-running-jobs',
        'no-change-ids',
        'discard-stored',
        'forget-filters',
        'forget-disk-counters',
      ])
      .default([]),
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .action(async (flags: Flags) => {
    process.exitCode = await main(flags);
  });

async function main(flags: Flags): Promise<number> {
  const { seed, seeds, minutes, plan } = flags;
  if (plan !== undefined) return one(readPlan(plan), flags);
  if (seed !== undefined && flags.year) return oneYear(seed, flags);
  if (seed !== undefined) return one(planOf(seed, flags), flags);
  const [from, to] = seeds ?? [1, minutes === undefined ? 200 : Number.MAX_SAFE_INTEGER];
  const endsAt = minutes === undefined ? Infinity : performance.now() + minutes * 60_000;
  return many({ from, to, endsAt }, flags);
}

async function run(plan: SimPlan, keepLines: number, sabotage: readonly Sabotage[]): Promise<SimResult> {
  return new Simulation(plan, { keepLines, sabotage }).run();
}

async function one(plan: SimPlan, { shrink, sabotage }: Flags): Promise<number> {
  const result = await run(plan, traceLines, sabotage);
  if (result.failure !== undefined)
    for (const line of [...planLines(plan), ...result.trace]) console.log(line);
  console.log(resultLine(plan.seed, result));
  const again = await run(plan, 0, sabotage);
  if (again.digest !== result.digest) return differs(plan.seed, result, again);
  if (result.failure === undefined) return 0;
  if (shrink) await shrinkPlan(plan, result.failure, sabotage);
  return exitBroken;
}

async function oneYear(seed: number, { sabotage }: Flags): Promise<number> {
  const plan = drawYear(seed);
  const result = await new YearRun(plan, { keepLines: traceLines, sabotage }).run();
  if (result.failure !== undefined)
    for (const line of [...planLines(plan), ...result.trace]) console.log(line);
  console.log(resultLine(seed, result));
  return result.failure === undefined ? 0 : exitBroken;
}

async function shrinkPlan(plan: SimPlan, failure: SimFailure, sabotage: readonly Sabotage[]): Promise<void> {
  const small = await Shrinker.shrink(plan, failure.id, {
    runsMax: shrinkRunsMax,
    sabotage,
    onProgress: ({ faults }, runs) => console.error(`  ${runs} runs: ${faults.length} faults left`),
  });
  mkdirSync('artifacts', { recursive: true });
  const path = `artifacts/sim-${failure.id}-${plan.seed}.json`;
  writePlan(path, small, failure.text);
  for (const line of planLines(small)) console.log(line);
  console.log(`smallest plan that breaks ${failure.id}: npm run sim -- --plan ${path}`);
}

/** Reports nondeterminism as a failure, because such a simulation cannot be trusted. */
function differs(seed: number, a: SimResult, b: SimResult): number {
  console.log(`seed ${seed}: NOT DETERMINISTIC, traces ${a.digest} and ${b.digest}`);
  return exitBroken;
}

async function many(
  { from, to, endsAt }: { readonly from: number; readonly to: number; readonly endsAt: number },
  { sabotage, sessions, only, archive, year, threads }: Flags,
): Promise<number> {
  const totals = new Totals();
  let shownAt = performance.now();
  let unequal = 0;
  const sabotageFlag = sabotage.length === 0 ? '' : ` --sabotage ${sabotage.join(' ')}`;
  const onlyFlag = only === undefined ? '' : ` --only ${only.join(' ')}`;
  const replayFlags = `${onlyFlag}${sessions ? ' --sessions' : ''}${archive ? ' --archive' : ''}${year ? ' --year' : ''}${sabotageFlag}`;
  function* orders(): Generator<SeedJob, undefined> {
    for (let seed = from; seed <= to && performance.now() < endsAt; seed++)
      yield { seed, sabotage, sessions, only, archive, year, twice: seed % repeatEvery === 0 };
  }
  await runJobs(orders(), threads, ({ seed, result, again }) => {
    totals.add(result);
    if (result.failure !== undefined)
      console.log(`${resultLine(seed, result)}\n  replay: npm run sim -- --seed ${seed}${replayFlags}`);
    if (again !== undefined && again.digest !== result.digest) {
      differs(seed, result, again);
      unequal++;
    }
    if (performance.now() - shownAt < progressMs) return;
    console.error(`seed ${seed}: ${totals.progress()}`);
    shownAt = performance.now();
  });
  for (const line of totals.lines({ listsMarks: !year })) console.log(line);
  return totals.failed + unequal === 0 ? 0 : exitBroken;
}

await program.parseAsync();
