import { spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { ClassicClient } from './catalog.ts';
import type { Target } from './targets.ts';

/** The timeout for one program. Every wait inside a case has a shorter timeout. */
const programMs = 180_000;
/** How much of a program's other output is shown if it exits without reporting every case. */
const tailChars = 2000;
const resultLine = /^(ok|failed) ([\w-]+)/;

export interface Program {
  readonly client: ClassicClient;
  readonly target: Pick<Target, 'env' | 'killLeader'>;
  readonly cases: readonly string[];
  readonly prefix: string;
  /** The working and home directory of the program, which receives its logs. */
  readonly dir: string;
  readonly onKill?: (() => void) | undefined;
  /** The changes that the program requests by printing their names. */
  readonly cues?: ReadonlyMap<string, () => Promise<void>>;
  readonly timeoutMs?: number;
  /** The cases that must fail, each with a text that its failure must contain. */
  readonly expectedFailures?: Readonly<Record<string, string>>;
}

export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Turns an expected failure into a pass, and its absence into a failure. */
function applyExpectation(line: string, { expectedFailures = {} }: Program): string {
  const [, verdict, name = ''] = resultLine.exec(line) ?? [];
  const expected = expectedFailures[name];
  if (expected === undefined) return line;
  if (verdict === 'ok') return `failed ${name}: the expected difference is missing: ${expected}`;
  return line.includes(expected) ? `ok ${name} (expected difference: ${expected})` : line;
}

/** Makes the change that a line requests. Any other line goes to the log. */
async function runCue({ cues }: Program, line: string, log: (text: string) => void): Promise<void> {
  log(`${line}\n`);
  await cues?.get(line)?.();
}

/** Runs a program, prints its results as they arrive, and returns the cases that passed. */
export async function runProgram(program: Program): Promise<string[]> {
  const { client, target, cases, prefix, dir, onKill } = program;
  const [command, ...args] = client.run;
  const child = spawn(command, [...args, ...cases], {
    cwd: dir,
    env: { ...process.env, ...target.env, NAMESRV_ADDR: undefined, CLIENTS_PREFIX: prefix, HOME: dir },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: program.timeoutMs ?? programMs,
    killSignal: 'SIGKILL',
  });
  let tail = '';
  const log = (text: string): void => {
    appendFileSync(join(dir, 'output.log'), text);
    tail = (tail + text).slice(-tailChars);
  };
  child.stderr.setEncoding('utf8').on('data', log);
  const ended = new Promise<string>((resolve) => {
    child.once('close', (code, signal) => resolve(`exited with ${signal ?? code}`));
    child.once('error', (error) => resolve(`did not start (${error.message})`));
  });
  const startMs = performance.now();
  const results = new Map<string, boolean>();
  try {
    for await (const output of createInterface({ input: child.stdout })) {
      const line = applyExpectation(output, program);
      const [, verdict, name] = resultLine.exec(line) ?? [];
      if (name !== undefined) {
        results.set(name, verdict === 'ok');
        print(`  ${line}  (${((performance.now() - startMs) / 1000).toFixed(0)} s)`);
      } else if (line === 'kill') await target.killLeader?.().then(onKill);
      else if (line.startsWith('longest ')) print(`  ${line}`);
      else await runCue(program, line, log);
    }
  } catch (error) {
    child.kill('SIGKILL');
    throw error;
  }
  const end = await ended;
  const unreported = cases.filter((name) => !results.has(name));
  if (unreported.length > 0) print(`  failed ${unreported.join(', ')}: the program ${end}\n${tail}`);
  return cases.filter((name) => results.get(name) === true);
}
