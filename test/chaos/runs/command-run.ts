import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { z } from 'zod';

const program = fileURLToPath(new URL('../../../chaos/main.js', import.meta.url));
const reportShape = z.object({
  verdict: z.string(),
  faults: z.array(z.object({ name: z.string(), effective: z.number() })),
  sites: z.object({ failoversMs: z.array(z.number()) }),
});

interface CommandRun {
  readonly outDir: string;
  /** The sorted names of the faults that took effect. */
  readonly effective: readonly string[];
  readonly siteFailovers: number;
}

/** Like `survive`, but runs the chaos command, which can give each broker its own network and disk. */
export async function surviveCommand(
  t: ExecutionContext,
  {
    profile,
    minFaults,
    seed,
    features,
  }: {
    readonly profile: string;
    readonly minFaults: number;
    readonly seed: number;
    readonly features?: readonly string[];
  },
): Promise<CommandRun> {
  t.timeout(480_000);
  const outDir = await mkdtemp(join(tmpdir(), `flotilla-${profile}-`));
  // The number of faults ends the run, so it does not matter how many rounds fit into a fixed time. The rate is low because
  // the load does not slow down with the machine, and an overloaded harness cannot observe the brokers.
  const flags = `--profile ${profile} --duration 1 --min-faults ${minFaults} --rate 20 --seed ${seed}`;
  const selection = features === undefined ? [] : ['--features', features.join()];
  const args = [program, 'run', ...flags.split(' '), ...selection, '--out', outDir];
  const run = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const [output, errors] = await Promise.all([text(run.stdout), text(run.stderr), once(run, 'exit')]);
  t.log(output);
  t.is(run.exitCode, 0, `${errors}\n${outDir}`);
  const report = reportShape.parse(JSON.parse(await readFile(join(outDir, 'report.json'), 'utf8')));
  t.is(report.verdict, 'valid');
  const effective = report.faults.filter((fault) => fault.effective > 0).map(({ name }) => name);
  return { outDir, effective: effective.toSorted(), siteFailovers: report.sites.failoversMs.length };
}
