import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** How much the heap may grow after a full garbage collection before V8 starts the next one, in percent. */
const growthPercent = 400;

/**
 * Makes full garbage collections less frequent. V8 counts Buffers as heap growth, and a broker's heap is small, so by default
 * every few MiB of traffic triggers a full collection. Those collections cost up to a third of a busy broker's CPU
 * (docs/performance.md).
 */
export function relaxHeapGrowth(): void {
  setFlagsFromString(`--heap-growing-percent=${growthPercent}`);
}

/**
 * Collects the garbage left by startup and log recovery. An idle broker would otherwise never free that memory. Blocks for about
 * 30 ms.
 */
export function collectStartGarbage(): void {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}
