import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { cpus, tmpdir, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { LocalCluster } from '../src/local-cluster/local-cluster.ts';
import { FlotillaError } from '../src/errors/flotilla-error.ts';
import { cases } from './cases/all.ts';
import { cores, coresLoadNames } from './cases/cores.ts';
import { loads } from './overload/loads.ts';
import { comparedLoads } from './rocketmq/loads.ts';
import { rocketMqSetups, type RocketMqSetup } from './rocketmq/rocketmq-cluster.ts';
import type { BenchCase, CaseContext } from './support/case.ts';
import { killStarted } from './support/child.ts';
import { counts, positive, size } from './support/flags.ts';
import { formatNumbers, type CaseResult } from './support/result.ts';
import { Rig } from './support/rig.ts';
import { warmUp } from './support/warm-up.ts';
import { workersVariable } from './support/workers.ts';

interface Flags {
  readonly only?: readonly string[];
  readonly seconds: number;
  readonly json?: string;
  readonly durability: 'fsync' | 'page-cache';
  readonly dataDir?: string;
  readonly disk: number;
  readonly delays: number;
  readonly backlog: number;
  readonly rocketmqSetup?: RocketMqSetup;
  readonly loads?: readonly string[];
  readonly factors: readonly number[];
  readonly workers?: readonly number[];
  readonly baseline?: string;
  readonly quota?: number;
  readonly profileDir?: string;
}

const program = new Command('bench')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .description('Benchmark a cluster of three broker processes on this host.')
  .addOption(new Option('--only <names...>', 'run only these cases').choices(cases.map(({ name }) => name)))
  .option('--seconds <n>', 'duration of each measurement', positive, 8)
  .option('--json <file>', 'write all results to a JSON file')
  .addOption(
    new Option('--durability <mode>', 'when a message counts as stored')
      .choices(['fsync', 'page-cache'])
      .default('fsync'),
  )
  .option(
    '--data-dir <dir>',
    'parent directory for broker data, which is removed afterwards (default: the temporary directory)',
  )
  .addOption(
    new Option('--disk <size>', 'how much disk space the deep-backlog case fills with messages and indexes')
      .argParser(size)
      .default(10 * 2 ** 30, '10GiB'),
  )
  .option('--delays <n>', 'how many messages the many-delays case keeps pending', positive, 2_000_000)
  .addOption(
    new Option('--backlog <size>', 'the minimum backlog of the classic and rocketmq cases')
      .argParser(size)
      .default(256 * 2 ** 20, '256MiB'),
  )
  .addOption(
    new Option('--rocketmq-setup <name>', 'compare with only this RocketMQ setup').choices(rocketMqSetups),
  )
  .addOption(
    new Option('--loads <names...>', 'run only these loads of overload, cores, classic and rocketmq').choices(
      [...new Set([...Object.keys(loads), ...coresLoadNames, ...comparedLoads.map(({ name }) => name)])],
    ),
  )
  .addOption(
    new Option('--factors <list>', 'what the overload case offers, as multiples of the capacity')
      .argParser((text) =>
        text
          .split(',')
          .map(positive)
          .toSorted((a, b) => a - b),
      )
      .default([0.5, 1, 2, 5], '0.5,1,2,5'),
  )
  .option(
    '--workers <n>',
    'gateway workers per broker; the cores case compares a list (default: 0, or 0,4 for cores)',
    counts,
  )
  .option(
    '--baseline <dir>',
    'a built checkout with which the cores case compares (default: this one, without workers)',
  )
  .option(
    '--quota <percent>',
    'the share of a core for each main thread in the cores case (default: what fits the machine)',
    positive,
  )
  .option('--profile-dir <dir>', 'directory in which each broker writes a CPU profile on exit')
  .action(main);

const stop = new AbortController();
const stopped = once(stop.signal, 'abort');

async function main(flags: Flags): Promise<void> {
  const interrupt = (): void => stop.abort();
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  const chosen = cases.filter(({ name, onDemand }) =>
    flags.only === undefined ? onDemand !== true : flags.only.includes(name),
  );
  if (flags.workers !== undefined && chosen.some((one) => one !== cores)) {
    if (flags.workers.length > 1) program.error('error: only the cores case accepts a list for --workers');
    // The brokers of every case inherit this process's environment.
    process.env[workersVariable] = String(flags.workers[0]);
  }
  const folder = await mkdtemp(
    join(flags.dataDir === undefined ? tmpdir() : resolve(flags.dataDir), 'bench-'),
  );
  try {
    const results = await measure(chosen, flags, folder);
    printTable(results);
    if (flags.json !== undefined)
      await writeFile(flags.json, JSON.stringify(report(flags, results), null, 2) + '\n');
  } finally {
    // The servers of an interrupted case would otherwise write to the folder while it is deleted.
    await killStarted();
    await rm(folder, { recursive: true, force: true });
  }
  // An interrupted case may still hold timers.
  if (stop.signal.aborted) process.exit(130);
}

async function measure(chosen: readonly BenchCase[], flags: Flags, folder: string): Promise<CaseResult[]> {
  const brokerEnv = flags.profileDir === undefined ? {} : await profiled(resolve(flags.profileDir));
  await using cluster = await LocalCluster.start({
    brokers: 3,
    dataDir: folder,
    durability: flags.durability,
    logLevel: 'warn',
    env: chosen.every((one) => one.startsOwnBrokers === true)
      ? { ...brokerEnv, [workersVariable]: '' }
      : brokerEnv,
  });
  using rig = new Rig(cluster, flags.seconds * 1000);
  const results: CaseResult[] = [];
  let warm = false;
  for (const one of chosen) {
    if (one.skipsWarmUp !== true && !warm) {
      console.log('warming up');
      await Promise.race([warmUp(rig), stopped]);
      warm = true;
    }
    if (stop.signal.aborted) break;
    results.push(
      ...(await attempt(one, rig, {
        earlier: results,
        diskBytes: flags.disk,
        delays: Math.ceil(flags.delays),
        backlogBytes: flags.backlog,
        rocketMqSetups: flags.rocketmqSetup === undefined ? rocketMqSetups : [flags.rocketmqSetup],
        loads: flags.loads,
        factors: flags.factors,
        workers: flags.workers,
        baselineDir: flags.baseline,
        quotaPercent: flags.quota,
        brokerEnv,
      })),
    );
  }
  return results;
}

async function profiled(folder: string): Promise<Record<string, string>> {
  await mkdir(folder, { recursive: true });
  const preload = new URL('support/profiler.js', import.meta.url).href;
  return { NODE_OPTIONS: `--import=${preload}`, FLOTILLA_TEST_PROFILE_DIR: folder };
}

/** Runs one case. If it fails, reports the error so that the remaining cases can still run. */
async function attempt(
  one: BenchCase,
  rig: Rig,
  given: Omit<CaseContext, 'log' | 'signal'>,
): Promise<readonly CaseResult[]> {
  console.log(`${one.name}: ${one.title}`);
  try {
    const context = { log: (line: string): void => console.log(line), signal: stop.signal, ...given };
    const results = await Promise.race([one.run(rig, context), interrupted()]);
    for (const { name, numbers } of results) console.log(`  ${name}: ${formatNumbers(numbers)}`);
    return results;
  } catch (error) {
    console.log(`  failed: ${error instanceof Error ? error.message : String(error)}`);
    return [];
  }
}

async function interrupted(): Promise<never> {
  await stopped;
  throw new Error('interrupted');
}

function printTable(results: readonly CaseResult[]): void {
  console.log(`\n${'TARGET'.padEnd(15)}${'CASE'.padEnd(30)}${'VERDICT'.padEnd(9)}${'GOAL'.padEnd(36)}RESULT`);
  for (const { name, numbers, targets } of results) {
    const rows = targets.length === 0 ? [{ id: '-', text: '', met: undefined }] : targets;
    rows.forEach(({ id, text, met }, at) => {
      const verdict = met === undefined ? '-' : met ? 'met' : 'missed';
      const numbersText = at === 0 ? formatNumbers(numbers) : '';
      console.log(`${id.padEnd(15)}${name.padEnd(30)}${verdict.padEnd(9)}${text.padEnd(36)}${numbersText}`);
    });
  }
}

function report(flags: Flags, results: readonly CaseResult[]): object {
  return {
    at: new Date().toISOString(),
    node: process.version,
    cpu: cpus()[0]?.model ?? '',
    cores: cpus().length,
    memoryBytes: totalmem(),
    durability: flags.durability,
    workers: flags.workers,
    secondsPerCase: flags.seconds,
    results,
  };
}

try {
  await program.parseAsync();
} catch (error) {
  if (!(error instanceof FlotillaError)) throw error;
  console.error(`error: ${error.message}\n  next  ${error.next}\n  code  ${error.code}`);
  process.exitCode = 1;
}
