import { setFlagsFromString } from 'node:v8';

let isTuned = false;

/** Configures Node.js to run simulations with less CPU time. No setting changes the events of a run. */
export function tuneRuntime(): void {
  if (isTuned) return;
  isTuned = true;
  // With the default of 8 KiB, each page of a simulated disk would need its own native allocation.
  Buffer.poolSize = 128 * 1024;
  // Faults keep reaching new paths, so V8 recompiles many functions. Less inlining makes each compilation cheaper.
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=150');
}
