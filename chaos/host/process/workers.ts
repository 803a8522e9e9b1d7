import { hasEnded, processFile, processIds, processState } from './process-table.ts';

const workerProgram = 'broker/workers/worker/main.js';

/** Returns whether the process is a gateway worker that has not exited. */
export function isWorker(pid: number): boolean {
  return processFile(pid, 'cmdline').includes(workerProgram) && !hasEnded(pid);
}

/** Returns the process ids of a broker's gateway workers. */
export function workersOf(broker: number): readonly number[] {
  return processIds().filter((pid) => processState(pid)?.parent === broker && isWorker(pid));
}

/** Returns the process ids of the workers that have become available for clients, according to a broker's log. */
export function startedWorkers(log: string): readonly number[] {
  return [...log.matchAll(/"workerPid":(\d+),"msg":"gateway worker started"/gu)].map(([, pid]) =>
    Number(pid),
  );
}

/** Sends a signal to each process that still exists, because a core may end its workers at any time. */
export function signalEach(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has already exited.
    }
  }
}
