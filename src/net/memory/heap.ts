import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { availableBytes } from './budget.ts';

const adjustMs = 1000;

/**
 * Returns how much a heap should grow after a full garbage collection before V8 starts the next one. A broker's core and its
 * gateway workers share one memory limit, of which they get an eighth together.
 */
export function heapGrowthBytes(limitBytes: number, workers: number): number {
  return Math.min(128 * 1024 * 1024, limitBytes / 16, limitBytes / 8 / (1 + workers));
}

/** Returns V8's growth setting for a heap of this size: a multiple of 50 from 50 to 400 percent. */
function growthPercent(heapBytes: number, growthBytes: number): number {
  return 50 * Math.min(8, Math.max(1, Math.round((2 * growthBytes) / heapBytes)));
}

/**
 * Makes full garbage collections less frequent. V8 counts Buffers as heap growth, and a broker's heap is small, so by default
 * every few MiB of traffic triggers a full collection. Those collections cost up to a third of a busy broker's CPU
 * (docs/internals/architecture.md). V8 accepts only a percentage, so the setting follows the heap's size. Otherwise a broker with many
 * clients would hold several times their memory in garbage.
 * @param workers the number of gateway workers of the broker to which this process belongs
 */
export function relaxHeapGrowth(workers = 0): void {
  const growthBytes = heapGrowthBytes(availableBytes(), workers);
  let current = 0;
  const adjust = (): void => {
    const percent = growthPercent(getHeapStatistics().used_heap_size, growthBytes);
    if (percent !== current) setFlagsFromString(`--heap-growing-percent=${(current = percent)}`);
  };
  adjust();
  setInterval(adjust, adjustMs).unref();
}

/**
 * Makes V8 allocate every object in the young generation. By default, V8 allocates directly in the old generation at code
 * locations whose objects have lived long so far. A broker creates cached log entries and briefly used ones with the same code,
 * so the buffers of every disk read would stay in memory until a full garbage collection.
 */
export function disablePretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}

/**
 * Collects the garbage left by startup and log recovery. An idle broker would otherwise never free that memory. Blocks for about
 * 30 ms.
 */
export function collectStartGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}
