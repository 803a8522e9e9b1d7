import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { createInterface } from 'node:readline';
import type { ExecutionContext } from 'ava';
import type { Victim } from '../../../chaos/host/fault.ts';
import { waitFor } from '../../../chaos/host/wait.ts';

/** A small process that substitutes for a broker. It is ready once it prints its first line. */
export class StubProcess implements Victim {
  readonly name: string;
  /** All of its output, across restarts. */
  readonly lines: string[] = [];
  readonly #command: readonly string[];
  readonly #env: Readonly<Record<string, string>>;
  #child: ChildProcess | undefined;

  private constructor(
    name: string,
    { command, env }: { command: readonly string[]; env: Readonly<Record<string, string>> },
  ) {
    this.name = name;
    this.#command = command;
    this.#env = env;
  }

  static async run(
    t: ExecutionContext,
    name: string,
    options: { command: readonly string[]; env?: Readonly<Record<string, string>> },
  ): Promise<StubProcess> {
    const fallback = new StubProcess(name, { env: {}, ...options });
    t.teardown(async () => fallback.kill());
    await fallback.start();
    return fallback;
  }

  get pid(): number | undefined {
    const child = this.#child;
    return child?.exitCode === null && child.signalCode === null ? child.pid : undefined;
  }

  async start(): Promise<void> {
    const printed = this.lines.length;
    const [tool = '', ...args] = this.#command;
    const child = spawn(tool, args, {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, ...this.#env },
    });
    this.#child = child;
    createInterface({ input: child.stdout }).on('line', (line) => this.lines.push(line));
    await this.line(() => this.lines.length > printed);
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child === undefined || this.pid === undefined) return;
    const ended = once(child, 'close');
    child.kill('SIGKILL');
    await ended;
  }

  /** Waits until what it printed fulfils the condition. */
  async line(condition: () => boolean): Promise<void> {
    await waitFor(`output of ${this.name}`, async () => condition(), { timeoutMs: 20_000 });
  }
}

/** The start of a command line that runs a file of this folder. */
export function script(name: string): readonly string[] {
  return [process.execPath, fileURLToPath(new URL(`${name}.js`, import.meta.url))];
}
