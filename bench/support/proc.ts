import { readdirSync, readFileSync } from 'node:fs';
import type { Threads } from './threads.ts';

// Linux reports CPU time in ticks of this rate, regardless of the kernel's timer frequency.
const ticksPerSecond = 100;
const pageBytes = 4096;
const workerProgram = 'broker/workers/worker/main.js';

interface ProcessUse {
  /** User and system time, in microseconds. */
  readonly cpuMicros: number;
  readonly rssBytes: number;
}

/** Returns the process ids of a broker's gateway workers. */
export function workerPids(brokerPid: number): number[] {
  function isWorker(pid: number): boolean {
    try {
      const dir = `/proc/${pid}`;
      return (
        Number(statFields(dir)[1]) === brokerPid &&
        readFileSync(`${dir}/cmdline`, 'latin1').includes(workerProgram)
      );
    } catch {
      // The process has exited since the directory was listed.
      return false;
    }
  }
  return readdirSync('/proc').map(Number).filter(Number.isInteger).filter(isWorker);
}

/** Returns the total CPU time and resident memory of a process and its gateway workers. */
export function processUse(pid: number): ProcessUse {
  return [pid, ...workerPids(pid)]
    .map((member) => readUse(`/proc/${member}`))
    .reduce((a, b) => ({ cpuMicros: a.cpuMicros + b.cpuMicros, rssBytes: a.rssBytes + b.rssBytes }));
}

/** Returns the sum of the peak resident memory of a process and of each of its gateway workers. */
export function peakRssBytes(pid: number): number {
  const peakKiB = (member: number): number =>
    Number(/^VmHWM:\s+(\d+)/mu.exec(readFileSync(`/proc/${member}/status`, 'latin1'))?.[1]);
  return 1024 * [pid, ...workerPids(pid)].reduce((sum, member) => sum + peakKiB(member), 0);
}

/** Returns the CPU time of a process's main thread in microseconds, from the scheduler's exact count. */
export function mainThreadMicros(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1'), 10) / 1000;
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

/** Returns the fields of a `stat` file, from the third. */
function statFields(dir: string): string[] {
  const stat = readFileSync(`${dir}/stat`, 'latin1');
  // The second field is the program's name in parentheses and may contain spaces.
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function readUse(dir: string): ProcessUse {
  const fields = statFields(dir);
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
