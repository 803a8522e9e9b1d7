import { readdirSync, readFileSync } from 'node:fs';
import type { Threads } from './threads.ts';

// Linux reports CPU time in ticks of this rate, regardless of the kernel's timer frequency.
const ticksPerSecond = 100;
const pageBytes = 4096;

interface ProcessUse {
  /** User and system time, in microseconds. */
  readonly cpuMicros: number;
  readonly rssBytes: number;
}

/** Returns a process's total CPU time across all threads, and its resident memory. */
export function processUse(pid: number): ProcessUse {
  return readUse(`/proc/${pid}`);
}

/** Returns the most resident memory that a process has had since it started. */
export function peakRssBytes(pid: number): number {
  return 1024 * Number(/^VmHWM:\s+(\d+)/mu.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]);
}

/** Returns the CPU time and the written bytes of each thread of a process. */
export function threadUse(pid: number): Threads {
  return new Map(
    readdirSync(`/proc/${pid}/task`).map((id) => {
      const dir = `/proc/${pid}/task/${id}`;
      return [Number(id), { cpuMicros: readUse(dir).cpuMicros, writtenBytes: ioCount(dir, 'wchar') }];
    }),
  );
}

function readUse(dir: string): ProcessUse {
  const stat = readFileSync(`${dir}/stat`, 'latin1');
  // The second field is the program's name in parentheses and may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [utime = 0, stime = 0] = fields.slice(11, 13).map(Number);
  return {
    cpuMicros: ((utime + stime) / ticksPerSecond) * 1e6,
    rssBytes: Number(fields[21] ?? 0) * pageBytes,
  };
}

/** Returns this process's total CPU time, in microseconds. */
export function ownCpuMicros(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Returns the total number of bytes that a process has read and written, on both sockets and files. */
export function processTraffic(pid: number): { readonly readBytes: number; readonly writtenBytes: number } {
  return { readBytes: ioCount(`/proc/${pid}`, 'rchar'), writtenBytes: ioCount(`/proc/${pid}`, 'wchar') };
}

/** Returns the total number of bytes that a process has read from storage devices. Reads from the page cache do not count. */
export function diskReadBytes(pid: number): number {
  return ioCount(`/proc/${pid}`, 'read_bytes');
}

function ioCount(dir: string, name: string): number {
  return Number(new RegExp(`^${name}: (\\d+)$`, 'mu').exec(readFileSync(`${dir}/io`, 'latin1'))?.[1]);
}
