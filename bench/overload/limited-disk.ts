/** Brokers preload this file (`NODE_OPTIONS=--import`), so that a sync takes as long as on a disk with limited throughput. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const bytesPerMs = Number(process.env['FLOTILLA_TEST_DISK_BYTES_PER_SECOND']) / 1000;
const { writeSync, fdatasyncSync } = fs;
const unsyncedBytes = new Map<number, number>();
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

Object.assign(fs, {
  writeSync(...args: Parameters<typeof writeSync>): number {
    const [fd] = args;
    const bytes = writeSync(...args);
    unsyncedBytes.set(fd, (unsyncedBytes.get(fd) ?? 0) + bytes);
    return bytes;
  },
  fdatasyncSync(fd: number): void {
    const endMs = performance.now() + (unsyncedBytes.get(fd) ?? 0) / bytesPerMs;
    unsyncedBytes.delete(fd);
    fdatasyncSync(fd);
    Atomics.wait(neverNotified, 0, 0, Math.max(0, endMs - performance.now()));
  },
});
syncBuiltinESMExports();
