import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { shareThreads, withoutEntryName } from '../../test/runner/threads.ts';
import type { Mutant } from './mutant.ts';

/** Describes how a mutant was detected. */
export interface Kill {
  /** The title of the failing test, or the violated rule and where it was violated. */
  readonly by: string;
  /** The number of simulation runs it took, or undefined if the layer has no seeds. */
  readonly seeds: number | undefined;
}

/** A level of testing that can detect mutants. */
export interface Layer {
  readonly name: string;
  /** Tests the build in `dir`, which contains the mutant, if one is given. Returns undefined if everything passes. */
  hunt(dir: string, mutant: Mutant | undefined): Promise<Kill | undefined>;
}

/** The tests of each module and its dependents. Other tests would add time without detecting more. */
const unitSuites: readonly (readonly [module: string, suites: readonly string[]])[] = [
  ['src/raft/core/', ['test/raft/core', 'test/scenarios']],
  ['src/raft/driver/', ['test/raft/driver', 'test/broker']],
  ['src/commitlog/', ['test/commitlog', 'test/store']],
  ['src/store/leader/settings/settings-sync.ts', ['test/gateway/forward']],
  ['src/store/leader/consumer-groups/consumer-groups.ts', ['test/gateway/forward']],
  ['src/store/leader/settings/broker-groups.ts', ['test/gateway/forward']],
  ['src/store/', ['test/store', 'test/broker']],
  ['src/gateway/access/', ['test/gateway/access']],
  ['src/fronts/mqtt/delivery/', ['test/fronts/mqtt/delivery']],
  ['src/gateway/classic/', ['test/gateway/access']],
  ['src/gateway/validate/', ['test/gateway/produce']],
  ['src/gateway/forward/', ['test/gateway/forward']],
  ['src/gateway/operations/', ['test/gateway/forward']],
  ['src/gateway/operations/send.ts', ['test/gateway/produce']],
  ['src/fronts/native/produce/', ['test/gateway/produce']],
  ['src/net/', ['test/net']],
  ['src/broker/', ['test/broker']],
  ['src/cli/migrate/', ['test/cli/migrate']],
  ['src/cli/apply/', ['test/cli/apply']],
];
/** A mutant can cause a hang. A healthy run is never silent for this long. */
const silenceMs = 600_000;
const testTimeout = '2m';
/** The test files run in batches of these sizes, so that the less likely ones are rarely loaded. */
const batchSizes = [2, 6, 24, Infinity];

/** L1: unit tests. */
export const unitLayer: Layer = {
  name: 'unit',
  async hunt(dir, mutant) {
    const modules = unitSuites.filter(([module]) => mutant === undefined || mutant.file.startsWith(module));
    const suites = [...new Set(modules.flatMap(([, names]) => names))];
    const all = suites.flatMap((suite) => testsOf(dir, suite));
    const tests = mutant === undefined ? all : likeliestFirst(dir, all, mutant);
    const named = mutant?.test === undefined ? [] : [mutant.test];
    for (const files of [named, ...batchSizes.map((size) => tests.splice(0, size))]) {
      if (files.length === 0) continue;
      const kill = await runTests(dir, shareThreads(dir, files, '.build'));
      if (kill !== undefined) return kill;
    }
    return undefined;
  },
};

function testsOf(dir: string, suite: string): string[] {
  return readdirSync(join(dir, suite), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => `${suite}/${name}`);
}

/**
 * Sorts test files by the terms that they share with a mutant. A term counts more if fewer files contain it, and a file counts
 * double if rules.md names it for the mutant's rule or bug.
 */
function likeliestFirst(dir: string, files: readonly string[], mutant: Mutant): string[] {
  const { bug, rule, name, file, old } = mutant;
  const tests = files.map((path) => ({ path, text: path + readFileSync(join(dir, path), 'utf8'), score: 0 }));
  for (const term of new Set([bug, rule, file, ...`${name} ${file} ${old}`.split(/\W+/)])) {
    const containing = tests.filter(({ text }) => text.includes(term));
    for (const test of containing) test.score += Math.log(tests.length / containing.length);
  }
  const entries = readFileSync(join(dir, 'docs/internals/rules.md'), 'utf8').split(/^- (?=\*\*)/m);
  const cited = entries.filter((entry) => [bug, rule].some((id) => entry.startsWith(`**${id}**`))).join('');
  for (const test of tests) if (cited.includes(test.path)) test.score *= 2;
  return tests.sort((one, other) => other.score - one.score).map(({ path }) => path);
}

/** L2: the exhaustive search of small histories. It only detects mutants in the Raft core. */
export const searchLayer: Layer = {
  name: 'search',
  async hunt(dir, mutant) {
    const isInCore = mutant === undefined || mutant.file.startsWith('src/raft/core/');
    return isInCore ? runTests(dir, ['test/raft/search/**']) : undefined;
  },
};

export interface SeedRange {
  readonly from: number;
  readonly to: number;
}

/** The files that the simulator only exercises with `--sessions`. */
const sessionCode = /\/(sessions|session-rows|commits|holdback)\b/;

/** L3: complete nodes with a simulated clock, network and disks. */
export function simLayer({ from, to }: SeedRange): Layer {
  return {
    name: 'sim',
    async hunt(dir, mutant) {
      const args = ['--enable-source-maps', 'dist/chaos/sim/main.js', '--seeds', `${from}..${to}`];
      if (mutant !== undefined && sessionCode.test(mutant.file)) args.push('--sessions');
      const { matched, ok, how } = await runUntil(dir, args, /^seed (\d+): (?!held)(?:BROKEN )?(.*)$/);
      if (matched !== undefined) return { by: matched[2] ?? '', seeds: Number(matched[1]) - from + 1 };
      return ok ? undefined : { by: `the simulator ended with ${how}`, seeds: undefined };
    },
  };
}

async function runTests(dir: string, tests: readonly string[]): Promise<Kill | undefined> {
  const ava = 'node_modules/ava/entrypoints/cli.mjs';
  const args = [
    '--require',
    './scripts/fast-start.cjs',
    ava,
    // A worker process in an endless loop would outlive ava.
    '--worker-threads',
    '--tap',
    '--fail-fast',
    '--timeout',
    testTimeout,
    ...tests,
  ];
  const { matched, ok, how } = await runUntil(dir, args, /^not ok \d+ - (.*)$/);
  if (matched !== undefined) return { by: withoutEntryName(matched[1] ?? ''), seeds: undefined };
  return ok ? undefined : { by: `${tests.join(' ')} ended with ${how}`, seeds: undefined };
}

interface Ended {
  /** The matching line. The process is killed as soon as it prints one. */
  readonly matched: RegExpExecArray | undefined;
  readonly ok: boolean;
  /** The exit code or signal, and the error that the process printed. */
  readonly how: string;
}

/** Runs Node.js until it prints a matching line, exits, or stays silent for too long. */
async function runUntil(dir: string, args: readonly string[], wanted: RegExp): Promise<Ended> {
  const child = spawn(process.execPath, args, { cwd: dir, stdio: ['ignore', 'pipe', 'pipe'] });
  const end = (): void => void child.kill('SIGKILL');
  process.once('exit', end);
  const exited = once(child, 'exit');
  const timer = setTimeout(end, silenceMs);
  let complaint = '';
  createInterface({ input: child.stderr }).on('line', (line) => {
    if (complaint === '' && /^\w*Error\b/.test(line)) complaint = `: ${line}`;
  });
  let matched: RegExpExecArray | undefined;
  for await (const line of createInterface({ input: child.stdout })) {
    timer.refresh();
    matched ??= wanted.exec(line) ?? undefined;
    if (matched !== undefined) end();
  }
  await exited;
  clearTimeout(timer);
  process.off('exit', end);
  return { matched, ok: child.exitCode === 0, how: `${child.exitCode ?? child.signalCode}${complaint}` };
}
