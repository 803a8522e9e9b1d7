import { z } from 'zod';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatBytes } from '../model/unit-syntax.ts';
import { availableBytes, defaultBudgetBytes } from '../net/memory/budget.ts';
import { availableCores } from './cpu-limit.ts';
import { key, lowerCase } from './key.ts';
import { integer } from './quantity.ts';

const MiB = 2 ** 20;
/** The memory of a worker under load, without its part of the memory budget. */
export const workerBytes: number = 256 * MiB;
/** The memory that is left to the core for its heap and its caches. */
const coreBytes = 768 * MiB;
const maxWorkers = 64;
const maxAutoWorkers = 8;
const minAutoCores = 4;

const count = integer(0, maxWorkers);
const WORKERS: z.ZodType<number | 'auto'> = z.unknown().transform((raw, context) => {
  if (lowerCase(raw) === 'auto') return 'auto' as const;
  const parsed = count.safeParse(raw);
  if (parsed.success) return parsed.data;
  context.addIssue(`expected auto, or a whole number from 0 to ${maxWorkers}`);
  return z.NEVER;
});

export const gatewayWorkerKeys = {
  'gateway.workers': key(WORKERS, {
    type: 'number|auto',
    scope: 'broker',
    about: `Number of worker processes that serve client connections, from 0 to ${maxWorkers}. With 0, the broker is one process. auto is 0 below ${minAutoCores} cores, and otherwise half of the cores, at most ${maxAutoWorkers} and as many as fit the memory. Not supported on Windows.`,
    fallback: '0',
  }),
} as const;

/** What a broker may use of its machine or container. */
export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
  /** The value of `memory.budgetBytes`. @default derived from `memoryBytes` */
  readonly budgetBytes?: number | undefined;
  readonly platform?: NodeJS.Platform;
}

export function thisMachine(budgetBytes?: number): Machine {
  return { cores: availableCores(), memoryBytes: availableBytes(), budgetBytes, platform: process.platform };
}

function workersThatFit({ memoryBytes, budgetBytes = defaultBudgetBytes(memoryBytes) }: Machine): number {
  return Math.max(0, Math.floor((memoryBytes - budgetBytes - coreBytes) / workerBytes));
}

function memoryText({ memoryBytes }: Machine): string {
  return formatBytes(Math.floor(memoryBytes / MiB) * MiB);
}

function autoChoice(machine: Machine): { readonly workers: number; readonly reason: string } {
  const { cores, platform } = machine;
  if (platform === 'win32') return { workers: 0, reason: 'workers are not supported on Windows' };
  if (cores < minAutoCores)
    return { workers: 0, reason: `it needs at least ${minAutoCores} cores, and the broker may use ${cores}` };
  const workers = Math.min(Math.floor(cores / 2), maxAutoWorkers);
  const fitting = workersThatFit(machine);
  return fitting < workers
    ? { workers: fitting, reason: `no more fit in ${memoryText(machine)} of memory` }
    : { workers, reason: `it uses half of the broker's ${cores} cores, up to ${maxAutoWorkers}` };
}

/** Returns the number of workers that `gateway.workers: auto` starts. */
export function autoWorkers(machine: Machine): number {
  return autoChoice(machine).workers;
}

/** Returns the log line that says how many workers `gateway.workers: auto` starts, and why. */
export function autoWorkersText(machine: Machine): string {
  const { workers, reason } = autoChoice(machine);
  return `gateway.workers: auto starts ${workers} ${workers === 1 ? 'worker' : 'workers'}, because ${reason}`;
}

/** Resolves `gateway.workers` to a number. @throws FlotillaError CONFIG_INVALID */
export function resolveWorkers(
  setting: number | 'auto',
  machine: Machine,
  onWarning?: (warning: string) => void,
): number {
  if (setting === 'auto') return autoWorkers(machine);
  if (setting > 0 && machine.platform === 'win32')
    throw new FlotillaError(
      'CONFIG_INVALID',
      'gateway.workers: workers are not supported on Windows; set the key to 0 or auto',
    );
  const fitting = workersThatFit(machine);
  if (setting > fitting)
    onWarning?.(
      `gateway.workers: ${setting} is more than the ${fitting} that fit in ${memoryText(machine)} of memory; a worker needs up to ${formatBytes(workerBytes)} under load, in addition to ${formatBytes(coreBytes)} for the core and memory.budgetBytes; add memory or use fewer workers`,
    );
  return setting;
}
