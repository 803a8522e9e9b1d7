import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nodeFlags } from '../../src/local-cluster/process.ts';
import { fastStartEnv } from '../runner/fast-start.ts';

/** Keeps the developer's own contexts from choosing the cluster that a test uses. */
const configHome = mkdtempSync(join(tmpdir(), 'flotilla-config-'));
process.once('exit', () => rmSync(configHome, { recursive: true, force: true }));

/** The only variables that commands inherit. */
const cleanEnv = { PATH: process.env['PATH'], ...fastStartEnv, XDG_CONFIG_HOME: configHome };

const MAIN = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url));

export interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Starts `flotilla` as a process of its own, with a clean environment and pipes to it. */
export function startFlotilla(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): ChildProcessWithoutNullStreams {
  return spawn(process.execPath, [...nodeFlags, MAIN, ...args], {
    env: { ...cleanEnv, ...env },
    timeout: 300_000,
  });
}

/** Runs `flotilla` to its end. */
export async function flotilla(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  input: string | Buffer = '',
): Promise<Run> {
  return ended(startFlotilla(args, env), input);
}

/** Runs `flotilla` in a shell, for redirections and arguments that are not UTF-8. */
export function flotillaInShell(args: string, env: Readonly<Record<string, string>> = {}): Promise<Run> {
  const words = ['-c', `"$0" "$1" ${args}`, process.execPath, MAIN];
  return ended(spawn('sh', words, { env: { ...cleanEnv, ...env }, timeout: 300_000 }), '');
}

async function ended(child: ChildProcessWithoutNullStreams, input: string | Buffer): Promise<Run> {
  const [out, err]: [string[], string[]] = [[], []];
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => out.push(chunk));
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => err.push(chunk));
  // A command that reads no input may already have exited.
  child.stdin.on('error', () => undefined).end(input);
  await once(child, 'close');
  return { code: child.exitCode, stdout: out.join(''), stderr: err.join('') };
}
