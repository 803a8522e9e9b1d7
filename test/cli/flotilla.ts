import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nodeFlags } from '../../src/local-cluster/process.ts';
import { fastStartEnv } from '../runner/fast-start.ts';
import { CommandPool, commandTimeoutMs, type Run } from './command-pool.ts';

export type { Run };

/** Keeps the developer's own contexts from choosing the cluster that a test uses. */
const configHome = mkdtempSync(join(tmpdir(), 'flotilla-config-'));
process.once('exit', () => rmSync(configHome, { recursive: true, force: true }));

/** The only variables that commands inherit. */
const cleanEnv = { PATH: process.env['PATH'], ...fastStartEnv, XDG_CONFIG_HOME: configHome };

const MAIN = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url));

const pool = new CommandPool(cleanEnv);

/** These commands run servers, which take over the process. */
const serverCommands = /^(--\S+ )*(dev|demo|chaos|(broker|namesrv) start)\b/;
/** Each command reads these variables again. Node.js and libraries may read any other variable only once. */
const commandVariables = /^(FLOTILLA_(?!TEST_)|XDG_CONFIG_HOME$|HOME$)/;

/** Starts `flotilla` as a process of its own, with a clean environment and pipes to it. */
export function startFlotilla(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): ChildProcessWithoutNullStreams {
  return spawn(process.execPath, [...nodeFlags, MAIN, ...args], {
    env: { ...cleanEnv, ...env },
    timeout: commandTimeoutMs,
  });
}

/** Runs `flotilla` to its end, in a reused process if possible. Concurrent commands may run one after another. */
export function flotilla(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  input: string | Buffer = '',
): Promise<Run> {
  const canReuse =
    input.length === 0 &&
    !serverCommands.test(args.join(' ')) &&
    Object.keys(env).every((name) => commandVariables.test(name));
  return canReuse ? pool.run({ args, env }) : flotillaInNewProcess(args, env, input);
}

function flotillaInNewProcess(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  input: string | Buffer = '',
): Promise<Run> {
  return ended(startFlotilla(args, env), input);
}

/** Runs `flotilla` in a shell, for redirections and arguments that are not UTF-8. */
export function flotillaInShell(args: string, env: Readonly<Record<string, string>> = {}): Promise<Run> {
  const words = ['-c', `"$0" "$@" ${args}`, process.execPath, ...nodeFlags, MAIN];
  return ended(spawn('sh', words, { env: { ...cleanEnv, ...env }, timeout: commandTimeoutMs }), '');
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
