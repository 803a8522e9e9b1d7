import { readFile } from 'node:fs/promises';
import { run } from '../exec.ts';
import type { Fault, Victim } from '../fault.ts';
import { hasEnded } from './process-table.ts';
import { pidOf } from './signal.ts';
import { workersOf } from './workers.ts';

const kinds = {
  'open-files': { option: 'nofile', title: 'Max open files' },
  'file-size': { option: 'fsize', title: 'Max file size' },
} as const;

/** Lowers the limit on open files or file size of a running process and its workers, so that calls fail with EMFILE or EFBIG. */
export function lowerLimit(victim: Victim, kind: keyof typeof kinds, limit: number): Fault {
  const { option, title } = kinds[kind];
  return {
    name: kind,
    async inject() {
      const pid = pidOf(victim);
      const before = await softLimit(pid, title);
      const set = async (value: string): Promise<void> => {
        await setSoftLimit(pid, option, value);
        for (const worker of workersOf(pid))
          await setSoftLimit(worker, option, value).catch((error: unknown) => {
            if (!hasEnded(worker)) throw error;
          });
      };
      await set(String(limit));
      // Measure now, because many processes exit when they hit the limit.
      const now = await softLimit(pid, title);
      return {
        effect: async () => ({
          effective: now === String(limit) && now !== before,
          evidence: `${title}: ${before}, then ${now}${hasEnded(pid) ? ', and the process has ended' : ''}`,
        }),
        async heal() {
          if (hasEnded(pid)) return;
          await set(before).catch((error: unknown) => {
            if (!hasEnded(pid)) throw error;
          });
        },
      };
    },
  };
}

/** Leaves the hard limit unchanged, because restoring it needs privileges. */
async function setSoftLimit(pid: number, option: string, value: string): Promise<void> {
  await run('prlimit', ['--pid', String(pid), `--${option}=${value}:`]);
}

async function softLimit(pid: number, title: string): Promise<string> {
  const limits = await readFile(`/proc/${pid}/limits`, 'utf8');
  return new RegExp(`^${title}\\s+(\\S+)`, 'mu').exec(limits)?.[1] ?? 'unknown';
}
