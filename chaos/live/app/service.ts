import { setTimeout as sleep } from 'node:timers/promises';
import { UserProcess, type UserProcessOptions } from './user-process.ts';

export const killAppFault = 'kill-app';
const restartDelayMs = 500;

/** Runs the `--app` command in a shell, and restarts it whenever it ends, as a service manager would. */
export class Service implements AsyncDisposable {
  current: UserProcess;
  kills = 0;
  /** How often the command ended although the harness did not kill it. */
  exits = 0;
  readonly #stop = new AbortController();
  readonly #supervision: Promise<void>;
  #killed: UserProcess | undefined;

  constructor(command: string, options: UserProcessOptions) {
    const start = (): UserProcess => new UserProcess(['/bin/sh', '-c', command], options);
    this.current = start();
    this.#supervision = this.#supervise(start, options.log);
  }

  /** @returns the number of killed processes */
  kill(): number {
    const count = this.current.kill();
    if (count > 0) {
      this.#killed = this.current;
      this.kills += 1;
    }
    return count;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.current[Symbol.asyncDispose]();
    await this.#supervision;
  }

  async #supervise(start: () => UserProcess, log: (line: string) => void): Promise<void> {
    const { signal } = this.#stop;
    for (;;) {
      const { text } = await this.current.ended;
      if (!signal.aborted && this.#killed !== this.current) this.exits += 1;
      if (await sleep(restartDelayMs, false, { signal }).catch(() => true)) return;
      log(`(restarting the application, which ${text})`);
      this.current = start();
    }
  }
}
