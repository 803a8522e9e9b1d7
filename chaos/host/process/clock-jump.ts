import { existsSync, readdirSync } from 'node:fs';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { HostError, run } from '../exec.ts';
import type { Fault, Victim } from '../fault.ts';
import { pidOf } from './signal.ts';

const toleranceSeconds = 5;

/** Returns the path of the multi-threaded libfaketime library, or undefined if it is not installed. */
function fakeTimeLibrary(): string | undefined {
  const folders = ['/usr/lib', '/usr/lib64', '/usr/local/lib'].filter((folder) => existsSync(folder));
  const below = folders.flatMap((folder) => readdirSync(folder).map((name) => `${folder}/${name}`));
  const candidates = [...folders, ...below].map((folder) => `${folder}/faketime/libfaketimeMT.so.1`);
  return candidates.find((file) => existsSync(file));
}

/** The wall clock of one process, which must be started with `env`. Monotonic time, timers and the host's clock are unaffected. */
export class ShiftableClock {
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
  }

  /**
   * The environment variables for the process.
   * @throws HostError if libfaketime is not installed
   */
  get env(): Readonly<Record<string, string>> {
    const library = fakeTimeLibrary();
    if (library === undefined) throw new HostError('libfaketime is not installed');
    return {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: this.#file,
      FAKETIME_NO_CACHE: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    };
  }

  /** Sets how many seconds the process's clock is ahead of the host's. */
  async shift(seconds: number): Promise<void> {
    // Replace the file atomically, because the process reads it every time it reads the clock.
    await writeFile(`${this.#file}.next`, `${seconds < 0 ? '-' : '+'}${Math.abs(seconds)}\n`);
    await rename(`${this.#file}.next`, this.#file);
  }

  /** Measures how many seconds this clock is ahead of the harness's clock. */
  async measured(): Promise<number> {
    const env = Object.entries(this.env).map(([key, value]) => `${key}=${value}`);
    const printed = await run('env', [...env, 'perl', '-e', 'print time']);
    return Number(printed) - Date.now() / 1000;
  }

  /** Returns whether the process uses this clock. Returns false if the process has exited. */
  async appliesTo(pid: number): Promise<boolean> {
    const [environment = '', maps = ''] = await Promise.all(
      ['environ', 'maps'].map(async (name) => readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')),
    );
    const file = `FAKETIME_TIMESTAMP_FILE=${this.#file}`;
    return environment.split('\0').includes(file) && maps.includes('libfaketime');
  }
}

/** Shifts the process's wall clock. Healing shifts it back. */
export function jumpClock(victim: Victim, clock: ShiftableClock, seconds: number): Fault {
  return {
    name: 'clock-jump',
    async inject() {
      const pid = pidOf(victim);
      await clock.shift(seconds);
      return {
        async effect() {
          const [ahead, applies] = await Promise.all([clock.measured(), clock.appliesTo(pid)]);
          return {
            effective: applies && Math.abs(ahead - seconds) < toleranceSeconds,
            evidence: applies
              ? `its clock is ${ahead.toFixed(0)} s ahead`
              : 'the process does not use the shifted clock',
          };
        },
        heal: async () => clock.shift(0),
      };
    },
  };
}
