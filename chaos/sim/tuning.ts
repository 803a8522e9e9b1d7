import { setFlagsFromString } from 'node:v8';

let isTuned = false;

/** Configures Node.js to run simulations with less CPU time. No setting changes the events of a run. */
export function tuneRuntime(): void {
  if (isTuned) return;
  isTuned = true;
  // With Node.js 20's default of 8 KiB, most reads from a simulated disk would need their own native allocation.
  Buffer.poolSize = 64 * 1024;
  // Faults keep reaching new paths, so V8 recompiles many functions. Less inlining makes each compilation cheaper.
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=150');
}
