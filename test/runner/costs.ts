/** Measures what each test file costs. Files never overlap within a process, so the process's totals can be attributed to them. */
import { appendFileSync, existsSync, readFileSync, statSync } from 'node:fs';

export interface Cost {
  readonly file: string;
  readonly wallMs: number;
  /** On Linux, this includes the child processes. */
  readonly cpuMs: number;
  /** The number of Node.js processes that the file started, directly or indirectly. */
  readonly processes: number;
}

const msPerTick = 10;
/** Tests with a simulated clock replace the function. */
const now = performance.now.bind(performance);
let recorded = { wallMs: 0, cpuMs: 0, processes: 0 };

/** Returns the fields of a file in /proc, or none if the process has ended or the system has no such file. */
function procFields(path: string): readonly string[] {
  try {
    return readFileSync(`/proc/${path}`, 'utf8').replace(/^.*\)/, '').match(/\S+/g) ?? [];
  } catch {
    return [];
  }
}

function treeTicks(pid: string): number {
  const ownAndReaped = procFields(`${pid}/stat`).slice(11, 15).map(Number);
  const running = procFields(`${pid}/task/${pid}/children`).map(treeTicks);
  return [...ownAndReaped, ...running].reduce((sum, ticks) => sum + ticks, 0);
}

/** Returns the CPU time of this process and, on Linux, of all its descendants. */
export function usedCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return Math.max((user + system) / 1000, treeTicks(String(process.pid)) * msPerTick);
}

/** Charges a finished test file with everything since the previous one, in the list that the test runner has named, if any. */
export function recordCost(file: string): void {
  const { FLOTILLA_TEST_COSTS: list, FLOTILLA_TEST_STARTS: starts } = process.env;
  if (list === undefined || starts === undefined) return;
  const before = recorded;
  const processes = statSync(starts, { throwIfNoEntry: false })?.size ?? 0;
  recorded = { wallMs: now(), cpuMs: usedCpuMs(), processes };
  const used = (['wallMs', 'cpuMs', 'processes'] as const).map((key) =>
    Math.round(recorded[key] - before[key]),
  );
  appendFileSync(list, `${used.join('\t')}\t${file}\n`);
}

/** Returns the finished test files, the one with the most CPU time first. */
export function readCosts(list: string): readonly Cost[] {
  const lines = existsSync(list) ? readFileSync(list, 'utf8').matchAll(/^(.*)\t(.*)\t(.*)\t(.*)$/gm) : [];
  return [...lines]
    .map(([, wall, cpu, processes, file = '']) => ({
      file,
      wallMs: Number(wall),
      cpuMs: Number(cpu),
      processes: Number(processes),
    }))
    .sort((one, other) => other.cpuMs - one.cpuMs);
}

export function costTable(costs: readonly Cost[]): string {
  const seconds = (ms: number): string => (ms / 1000).toFixed(1).padStart(7);
  const rows = costs.map(
    ({ file, cpuMs, wallMs, processes }) =>
      `${seconds(cpuMs)} ${seconds(wallMs)} ${String(processes).padStart(10)}  ${file}`,
  );
  return ['  CPU s  wall s  processes  file', ...rows].join('\n');
}
