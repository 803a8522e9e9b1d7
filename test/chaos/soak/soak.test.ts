import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type { Need } from '../../../chaos/host/catalog.ts';
import { ChaosRuns } from '../../../chaos/soak/chaos-runs.ts';
import { ChildRunner, type ChildResult } from '../../../chaos/soak/child.ts';
import type { Outcome } from '../../../chaos/soak/outcome.ts';
import { SimRuns } from '../../../chaos/soak/sim-runs.ts';
import { problemsMax, soak } from '../../../chaos/soak/soak.ts';
import { soakExitCodes } from '../../../chaos/soak/summary.ts';
import { variantsOf } from '../../../chaos/soak/variants.ts';
import { tempDir } from '../../support/temp-dir.ts';

const choice = { profiles: ['mix', 'bad-links', 'scale-out'], groups: [1, 3], allowMissingFaults: false };
const quiet = (): undefined => undefined;

/** A machine that does not meet these requirements. */
const lacks =
  (...missing: readonly Need[]) =>
  async (needs: readonly Need[]): Promise<ReadonlyMap<Need, string>> =>
    new Map(missing.filter((need) => needs.includes(need)).map((need) => [need, 'not installed']));

const exited = (exitCode: number, lines: readonly string[] = []): ChildResult => ({
  exitCode,
  ending: `exited with code ${exitCode}`,
  lines,
});

/** Chaos runs that all exit with this code and leave a report with this verdict. */
function chaosRuns(t: ExecutionContext, exitCode: number, verdict?: string, outDir = tempDir(t)): ChaosRuns {
  const run = async (_: unknown, logFile: string): Promise<ChildResult> => {
    const write = (name: string, text: string): void => writeFileSync(join(dirname(logFile), name), text);
    writeFileSync(logFile, '');
    write('history.ndjson', '');
    mkdirSync(join(dirname(logFile), 'data'));
    if (verdict !== undefined) write('report.json', JSON.stringify({ verdict, reasons: [], results: [] }));
    return exited(exitCode);
  };
  const variants = [1, 3].map((groups) => ({ profile: 'mix', groups, without: ['loss' as const] }));
  const options = { variants, durationSeconds: 5, sabotage: [], outDir };
  return new ChaosRuns({ run, isInterrupted: false }, options);
}

function simRuns(result: ChildResult): SimRuns {
  const options = { firstSeed: 10, batch: 5, threads: 1, sabotage: [], outDir: 'out' };
  return new SimRuns({ run: async () => result, isInterrupted: false }, options);
}

const briefly = (outcomes: readonly Outcome[]): string[] =>
  outcomes.map(({ runs, verdict, replay }) => `${runs} ${verdict}: ${replay}`);

test('each profile runs with each number of broker groups that it allows', async (t) => {
  const variants = await variantsOf(choice, lacks());
  t.deepEqual(
    variants.map(({ profile, groups }) => `${profile} ${groups}`),
    ['mix 1', 'mix 3', 'bad-links 1', 'bad-links 3', 'scale-out 3'],
  );
  for (const wrong of [{ groups: [1] }, { profiles: ['nothing'] }, { profiles: ['upgrade'] }])
    await t.throwsAsync(variantsOf({ ...choice, ...wrong }, lacks()), { code: 'USAGE' });
});

test('a soak refuses to skip faults unless it is allowed to, and names the missing packages', async (t) => {
  await t.throwsAsync(variantsOf(choice, lacks('packet-rules', 'shifted-clock', 'failing-calls')), {
    message: /apt-get install nftables libfaketime fiu-utils$/mu,
  });
  const allowed = { ...choice, allowMissingFaults: true };
  const [mix] = await variantsOf(allowed, lacks('shifted-clock'));
  t.deepEqual(mix?.without, ['clock-jump']);
  await t.throwsAsync(variantsOf(allowed, lacks('namespaces')), {
    message: /cannot inject any fault of bad-links/u,
  });
});

test('a chaos run passes only with a valid report and exit code 0, and only then is its history deleted', async (t) => {
  for (const [exitCode, report, verdict] of [
    [0, 'valid', 'passed'],
    [4, 'violated', 'failed'],
    [1, 'invalid run', 'inconclusive'],
    [1, 'valid', 'inconclusive'],
    [0, undefined, 'inconclusive'],
  ] as const) {
    const [outcome] = await chaosRuns(t, exitCode, report).next(quiet);
    t.is(outcome?.verdict, verdict);
    t.is(readdirSync(outcome?.evidence ?? '').includes('history.ndjson'), verdict !== 'passed');
    t.regex(outcome?.replay ?? '', / --without loss$/u);
  }
});

test('a soak that passes exits with 0 and keeps only the log and the report of a chaos run', async (t) => {
  const outDir = tempDir(t);
  const runner = { isInterrupted: false, lastLine: '' };
  const lines: string[] = [];
  const sources = [chaosRuns(t, 0, 'valid', outDir)];
  const verdict = await soak({ sources, runner, durationMs: 0, outDir, log: (line) => lines.push(line) });
  t.is(soakExitCodes[verdict], 0);
  const [, groups, seed] = /passed: mix with (\d) broker groups?, seed (\d+)/u.exec(lines.join('\n')) ?? [];
  t.deepEqual(readdirSync(join(outDir, `mix-${groups}-${seed}`)).sort(), ['output.log', 'report.json']);
});

test('simulation batches are consecutive, and a seed that is not repeatable fails', async (t) => {
  const runs = simRuns(exited(0));
  await runs.next(quiet);
  t.deepEqual(briefly(await runs.next(quiet)), ['5 passed: npm run sim -- --seeds 15..19 --threads 1']);
  t.deepEqual(runs.coverage(), ['seeds 10..19']);
  t.deepEqual(briefly(await simRuns(exited(4, ['seed 10: NOT DETERMINISTIC, traces a and b'])).next(quiet)), [
    '1 failed: npm run sim -- --seed 10',
    '4 passed: npm run sim -- --seeds 10..14 --threads 1',
  ]);
});

test('no seed passes if the simulation crashes, or fails without naming a seed', async (t) => {
  for (const exitCode of [1, 4])
    t.deepEqual(briefly(await simRuns(exited(exitCode)).next(quiet)), [
      '5 inconclusive: npm run sim -- --seeds 10..14 --threads 1',
    ]);
});

test('inconclusive runs are all reported, none is retried, and too many end the soak', async (t) => {
  const outDir = tempDir(t);
  const sources = [chaosRuns(t, 1, 'invalid run')];
  const runner = { isInterrupted: false, lastLine: '' };
  t.is(await soak({ sources, runner, durationMs: 3_600_000, outDir, log: quiet }), 'inconclusive');
  const summary = readFileSync(join(outDir, 'summary.txt'), 'utf8');
  t.true(summary.includes(`chaos: 0 passed, 0 failed, ${problemsMax} inconclusive`), summary);
  t.is(new Set(summary.match(/replay .*/gu)).size, problemsMax);
  t.is(summary.match(/replay .* --groups 3 /gu)?.length, problemsMax / 2);
  t.regex(summary, /faults skipped on this machine: loss/u);
});

test('the simulation and the chaos runs both get a turn, and a failure outweighs an interrupt', async (t) => {
  const runner = { isInterrupted: false, lastLine: '' };
  const started: string[] = [];
  const log = (line: string): void => {
    started.push(...(/running (\w+)/u.exec(line)?.slice(1) ?? []));
    runner.isInterrupted = started.length === 2;
  };
  const sources = [simRuns(exited(0)), chaosRuns(t, 4, 'violated')];
  t.is(await soak({ sources, runner, durationMs: 3_600_000, outDir: tempDir(t), log }), 'failed');
  t.deepEqual(started, ['simulation', 'mix']);
});

test('a child that prints nothing for too long is killed', async (t) => {
  const invocation = { script: 'sim', args: ['--seeds', '1..1000', '--threads', '1'] } as const;
  const result = await new ChildRunner(1).run(invocation, join(tempDir(t), 'log'));
  t.is(result.exitCode, undefined);
  t.regex(result.ending, /printed nothing/u);
});

test('an output directory that cannot be created is a usage error', (t) => {
  const file = join(tempDir(t), 'file');
  writeFileSync(file, '');
  const main = fileURLToPath(new URL('../../../chaos/soak/main.js', import.meta.url));
  const args = [main, '--minutes', '1', '--only', 'sim', '--out', file];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  t.is(status, 2);
  t.regex(stderr, /^error: cannot create a directory in .*; set --out to a writable directory/u);
});
