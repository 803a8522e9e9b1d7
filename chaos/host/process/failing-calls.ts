import { existsSync, mkdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { HostError, run } from '../exec.ts';
import type { Fault, Victim } from '../fault.ts';
import { hasEnded } from './process-table.ts';
import { pidOf } from './signal.ts';

/** The libfiu names of the calls. Only files use positional writes, so sockets keep working. */
const calls = {
  'sync-error': ['posix/io/sync/fsync', 'posix/io/sync/fdatasync'],
  'write-error': ['posix/io/rw/pwrite', 'posix/io/rw/pwritev'],
} as const;
/** EIO */
const errno = 5;

function library(name: string): string {
  const file = ['/usr/lib/fiu', '/usr/local/lib/fiu']
    .map((folder) => join(folder, name))
    .find((each) => existsSync(each));
  if (file === undefined) throw new HostError('libfiu is not installed');
  return file;
}

/** Makes system calls fail on demand in processes that are started with `env`. */
export class FailingCalls implements AsyncDisposable {
  /** Contains two control pipes for each process. */
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /**
   * The environment variables for the processes.
   * @throws HostError if libfiu is not installed
   */
  get env(): Readonly<Record<string, string>> {
    const libraries = ['fiu_run_preload.so', 'fiu_posix_preload.so'].map(library);
    mkdirSync(this.#folder, { recursive: true });
    return { LD_PRELOAD: libraries.join(':'), FIU_CTRL_FIFO: this.#pipes };
  }

  get #pipes(): string {
    return join(this.#folder, 'of');
  }

  /**
   * Makes the calls fail.
   * @throws HostError if the process does not accept the command
   */
  async fail(pid: number, kind: keyof typeof calls): Promise<void> {
    await this.#sendCommands(
      pid,
      calls[kind].map((name) => `enable name=${name},failinfo=${errno}`),
    );
  }

  /**
   * Makes the calls work again.
   * @throws HostError if the process does not accept the command
   */
  async work(pid: number, kind: keyof typeof calls): Promise<void> {
    await this.#sendCommands(
      pid,
      calls[kind].map((name) => `disable name=${name}`),
    );
  }

  async #sendCommands(pid: number, commands: readonly string[]): Promise<void> {
    const args = commands.flatMap((command) => ['-c', command]);
    // If the process exits, a child of fiu-ctrl waits forever for its reply. `timeout` also ends that child.
    const errorOutput = await run('timeout', ['10s', 'fiu-ctrl', '-f', this.#pipes, ...args, String(pid)]);
    // fiu-ctrl prints to stdout only if something fails.
    if (errorOutput !== '') throw new HostError(errorOutput.trim());
  }

  /** Removes the pipes that killed processes left behind. */
  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true });
  }
}

/**
 * Makes a running process's calls fail with EIO. A store must stop trusting its disk after that, so the fault counts as effective
 * only if the process exits. Otherwise it has either not hit the error or ignored it.
 */
export function failCalls(victim: Victim, failing: FailingCalls, kind: keyof typeof calls): Fault {
  return {
    name: kind,
    async inject() {
      const pid = pidOf(victim);
      if (hasEnded(pid)) throw new HostError(`process ${pid} has already exited`);
      // The first failing call can end the process before it has confirmed all commands.
      const unlessEnded = (error: unknown): void => {
        if (!hasEnded(pid)) throw error;
      };
      await failing.fail(pid, kind).catch(unlessEnded);
      return {
        effect: async () => ({
          effective: hasEnded(pid),
          evidence: `process ${pid} ${hasEnded(pid) ? 'exited' : 'is still running'}`,
        }),
        async heal() {
          if (hasEnded(pid)) return;
          await failing.work(pid, kind).catch(unlessEnded);
        },
      };
    },
  };
}
