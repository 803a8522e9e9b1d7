/**
 * Brokers preload this file (`NODE_OPTIONS=--import`) to record the stalls of their main thread. Each line has a stall's wall time
 * and CPU time in milliseconds. On a host with few cores, only the CPU time excludes the wait for a core.
 */
import { appendFileSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

const folder = process.env['FLOTILLA_TEST_STALL_DIR'];
const sampleMs = 10;

if (folder !== undefined && isMainThread) {
  const [stats, buffer] = [openSync('/proc/thread-self/schedstat', 'r'), Buffer.alloc(64)];
  const sample = (): { wallMs: number; cpuMs: number } => ({
    wallMs: performance.now(),
    cpuMs: Number.parseInt(buffer.toString('latin1', 0, readSync(stats, buffer, { position: 0 })), 10) / 1e6,
  });
  let last = sample();
  setInterval(() => {
    const now = sample();
    if (now.wallMs - last.wallMs > 2 * sampleMs)
      appendFileSync(
        join(folder, String(process.pid)),
        `${now.wallMs - last.wallMs} ${now.cpuMs - last.cpuMs}\n`,
      );
    last = now;
  }, sampleMs).unref();
}
