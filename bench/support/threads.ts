import type { Numbers } from './result.ts';

/** What one thread has used so far, or during an interval. */
export interface ThreadUse {
  readonly cpuMicros: number;
  readonly writtenBytes: number;
}

/** The threads of a process by thread id. The main thread's id is the process id. */
export type Threads = ReadonlyMap<number, ThreadUse>;

/** Returns what each thread used between two samples. A thread that exited in between is left out. */
export function usedBetween(before: Threads, after: Threads): Threads {
  return new Map(
    [...after].map(([id, { cpuMicros, writtenBytes }]) => [
      id,
      {
        cpuMicros: cpuMicros - (before.get(id)?.cpuMicros ?? 0),
        writtenBytes: writtenBytes - (before.get(id)?.writtenBytes ?? 0),
      },
    ]),
  );
}

interface Interval {
  readonly pid: number;
  readonly messages: number;
}

/**
 * Returns the CPU time per message of a broker's threads, and the message rate at which the busiest thread would use a whole
 * core. Node.js 20 gives all threads the same name, so the log writer is identified as the thread that wrote the most bytes,
 * apart from the main thread.
 */
export function threadCosts(used: Threads, { pid, messages }: Interval): Numbers {
  const cost = ({ cpuMicros }: ThreadUse): number => cpuMicros / messages;
  const main = used.get(pid);
  const [writer, ...others] = [...used.values()]
    .filter((thread) => thread !== main)
    .sort((a, b) => b.writtenBytes - a.writtenBytes);
  if (main === undefined || writer === undefined)
    throw new Error(`process ${pid} has no main thread or no log writer thread`);
  return {
    'main us/msg': cost(main),
    'writer us/msg': cost(writer),
    'others us/msg': others.reduce((sum, thread) => sum + cost(thread), 0),
    'busiest other us/msg': Math.max(0, ...others.map(cost)),
    'limit msg/s': 1e6 / Math.max(...[...used.values()].map(cost)),
  };
}
