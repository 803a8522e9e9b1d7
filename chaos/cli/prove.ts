import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { FlotillaError } from '../../src/errors/flotilla-error.ts';
import { availability } from '../checks/c18-availability.ts';
import { profiles } from '../live/profiles.ts';
import { argumentsOf } from './options.ts';
import { changesBuild } from './other-build.ts';

const program = fileURLToPath(new URL('../main.js', import.meta.url));
const ownFolder = fileURLToPath(new URL('../../../', import.meta.url));
const reportShape = z.object({
  verdict: z.string(),
  results: z.array(z.object({ id: z.string(), found: z.number() })),
});

export interface ProveFlags {
  readonly duration: number;
  readonly tries: number;
}

/**
 * Runs each profile against brokers that deliberately violate a guarantee, with new seeds until a check detects it.
 * @returns the exit code, which is 0 if every profile detected the violation
 */
export async function proveCommand(names: readonly string[], flags: ProveFlags): Promise<number> {
  const unknown = names.find((name) => !profiles.some((profile) => profile.name === name));
  if (unknown !== undefined) throw new FlotillaError('USAGE', `unknown profile ${unknown}`);
  const chosen = profiles.filter(({ name }) => names.length === 0 || names.includes(name));
  let missed = 0;
  for (const profile of chosen) {
    const { name, notices: sabotage = 'no-dedup' } = profile;
    // Use this build as the other build, so that both are sabotaged.
    const other = changesBuild(profile) ? { 'other-build': ownFolder } : {};
    const run = { profile: name, sabotage, duration: flags.duration, ...other };
    const found = await firstViolation(run, flags.tries);
    if (found === undefined) missed++;
    console.log(`${name.padEnd(28)}${sabotage.padEnd(24)}${found ?? `NOT DETECTED in ${flags.tries} runs`}`);
  }
  return missed === 0 ? 0 : 1;
}

async function firstViolation(
  run: Readonly<Record<string, string | number>>,
  tries: number,
): Promise<string | undefined> {
  for (let seed = 1; seed <= tries; seed++) {
    const broken = await violationsOf({ ...run, seed });
    if (broken.length > 0) return `${broken.join(', ')} (seed ${seed})`;
  }
  return undefined;
}

async function violationsOf(options: Readonly<Record<string, string | number>>): Promise<readonly string[]> {
  const out = await mkdtemp(join(tmpdir(), 'flotilla-prove-'));
  try {
    const run = spawn(process.execPath, [program, 'run', ...argumentsOf({ ...options, out })], {
      stdio: 'ignore',
    });
    await once(run, 'exit');
    // A run that this machine does not support writes no report.
    const text = await readFile(join(out, 'report.json'), 'utf8').catch(() => undefined);
    if (text === undefined) return [];
    const { verdict, results } = reportShape.parse(JSON.parse(text));
    const broken = results.filter(({ id, found }) => found > 0 && id !== availability.id);
    return verdict === 'violated' ? broken.map(({ id, found }) => `${id} ${found}x`) : [];
  } finally {
    await rm(out, { recursive: true });
  }
}
