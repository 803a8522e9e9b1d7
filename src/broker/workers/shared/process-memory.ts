import type { Clock } from '../../../runtime/clock.ts';
import {
  workerMemories,
  type MemorySample,
  type ProcessMemory,
  type WorkerMemory,
} from '../../../runtime/process-memory.ts';
import { method, type Link } from '../link/link.ts';
import type { Workers } from '../link/sides.ts';

export const sampleEveryMs = 1000;

const sampled = method<[MemorySample]>('memory.sampled');
const collect = method<[], MemorySample>('memory.collect');

/** Makes the workers' memory count toward the broker's memory limit (S53). */
export function watchWorkerMemory(pool: Workers): void {
  pool.onStart(({ link, exited }) => {
    const accept = (sample: MemorySample): void => void (memory.sample = sample);
    const memory: WorkerMemory = {
      sample: { heapBytes: 0, externalBytes: 0 },
      collected: () => link.call(collect).then(accept, () => undefined),
    };
    link.serve(sampled, accept);
    workerMemories.add(memory);
    exited.addEventListener('abort', () => void workerMemories.delete(memory));
  });
}

export function reportProcessMemory(link: Link, memory: ProcessMemory, clock: Clock): Disposable {
  link.serve(collect, async () => {
    await memory.collected();
    return memory.sample();
  });
  return clock.every(sampleEveryMs, () => link.notify(sampled, memory.sample()));
}
