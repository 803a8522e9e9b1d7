import { readdirSync, readFileSync } from 'node:fs';

interface ProcessState {
  /** One letter: R running, S sleeping, D waiting for a device, T stopped, Z zombie. */
  readonly state: string;
  /** Start time in ticks since boot. Together with the id, it identifies a process uniquely. */
  readonly startedAt: string;
  readonly threads: number;
  readonly parent: number;
  readonly session: number;
}

/** Returns the state of a process or of one of its threads, or undefined if it does not exist. */
export function processState(pid: number, thread?: string): ProcessState | undefined {
  const stat = readOrNothing(thread === undefined ? `/proc/${pid}/stat` : `/proc/${pid}/task/${thread}/stat`);
  if (stat === undefined) return undefined;
  // The program name in parentheses may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return {
    state: fields[0] ?? '',
    startedAt: fields[19] ?? '',
    threads: Number(fields[17]),
    parent: Number(fields[1]),
    session: Number(fields[3]),
  };
}

/**
 * Returns whether the process is gone, or is a zombie that its parent has not reaped yet. The main thread can become a zombie while
 * other threads still hold the process's files.
 */
export function hasEnded(pid: number): boolean {
  const { state = 'X', threads = 0 } = processState(pid) ?? {};
  return state === 'X' || (state === 'Z' && threads <= 1);
}

export function processIds(): readonly number[] {
  return (orNothing(() => readdirSync('/proc')) ?? []).map(Number).filter(Number.isInteger);
}

/** Returns the text of a process's file, or '' if the process is gone or belongs to another user. */
export function processFile(pid: number, name: 'cmdline' | 'environ'): string {
  return readOrNothing(`/proc/${pid}/${name}`) ?? '';
}

function readOrNothing(file: string): string | undefined {
  return orNothing(() => readFileSync(file, 'utf8'));
}

function orNothing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
