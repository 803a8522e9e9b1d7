import { parentPort, workerData } from 'node:worker_threads';
import { systemDisk } from '../../src/runtime/disk.ts';

/** The pause between two writes. The probe can underestimate a stall by this much. */
const pauseMs = 10;
const page = Buffer.alloc(4096, 1);
const neverSet = new Int32Array(new SharedArrayBuffer(4));
const file = systemDisk.open(String(workerData), 'create');

function timeSync(): number {
  const startMs = performance.now();
  file.write(page, 0);
  file.sync();
  return performance.now() - startMs;
}

// The first write also allocates the file, so it does not count.
timeSync();
parentPort?.on('message', (ms: number) => {
  let longestMs = 0;
  for (
    const untilMs = performance.now() + ms;
    performance.now() < untilMs;
    Atomics.wait(neverSet, 0, 0, pauseMs)
  )
    longestMs = Math.max(longestMs, timeSync());
  parentPort?.postMessage(longestMs, []);
});
