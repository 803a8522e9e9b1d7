import { getHeapStatistics } from 'node:v8';
import { measureMemory } from 'node:vm';

/** The memory that a process occupies, including its garbage. */
export interface MemorySample {
  readonly heapBytes: number;
  /** Buffers, and the native memory of objects such as TLS connections. */
  readonly externalBytes: number;
  /** The samples of the process's gateway workers, which share its memory limit. */
  readonly workers?: readonly MemorySample[];
}

/** The memory of a gateway worker, as its core sees it. */
export interface WorkerMemory {
  sample: MemorySample;
  /** Resolves when `sample` has been taken after a full garbage collection, or the worker has ended. */
  collected(): Promise<unknown>;
}

/** The running gateway workers of this process. */
export const workerMemories: Set<WorkerMemory> = new Set();

export interface ProcessMemory {
  /** The container's limit, or the machine's memory. */
  readonly limitBytes: number;
  /** The size of the heap at which V8 ends the process. */
  readonly heapLimitBytes: number;
  sample(): MemorySample;
  /** Resolves after the next full garbage collection. V8 starts an incremental one if none happens within 20 s. */
  collected(): Promise<unknown>;
}

export function processMemory(limitBytes: number): ProcessMemory {
  // oxlint-disable-next-line node/no-process-env -- Node.js itself reads this variable, and omits it from `execArgv`
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  return {
    limitBytes,
    heapLimitBytes: oldSpaceBytes(flags),
    sample() {
      const { used_heap_size: heapBytes, external_memory: externalBytes } = getHeapStatistics();
      return { heapBytes, externalBytes, workers: Array.from(workerMemories, ({ sample }) => sample) };
    },
    collected: () =>
      Promise.all([measureMemory(), ...Array.from(workerMemories, (each) => each.collected())]),
  };
}

/** V8's own figure includes the young generation, which can be larger than a small old generation. The last flag wins. */
export function oldSpaceBytes(flags: string, heapLimitBytes = getHeapStatistics().heap_size_limit): number {
  const mebibytes = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  return Math.min(heapLimitBytes, Number(mebibytes) * 2 ** 20 || Infinity);
}
