import { open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { errorOutputOf, run } from '../exec.ts';
import type { Fault } from '../fault.ts';
import { trialWrite } from './trial-write.ts';

const trialBytes = 64 << 10;
const fillSteps = 20;

/** Fills a file system. Use this only on a disk that belongs to the run, never on a shared one. */
export function fillDisk(mountPoint: string): Fault {
  const ballast = join(mountPoint, '.chaos-ballast');
  return {
    name: 'disk-full',
    async inject() {
      try {
        await fill(mountPoint, ballast);
      } catch (error) {
        await rm(ballast, { force: true });
        throw error;
      }
      // Measure now, because a process may later free space by deleting its own files.
      const error = await trialWrite(mountPoint, trialBytes);
      return {
        effect: async () => ({
          effective: error === 'ENOSPC',
          evidence: `a write of ${trialBytes} bytes returns ${error}`,
        }),
        async heal() {
          await rm(ballast);
          // Otherwise the next power cut brings the ballast back.
          await using folder = await open(mountPoint, 'r');
          await folder.sync();
        },
      };
    },
  };
}

/** Allocates in decreasing steps, because each allocation also needs blocks for metadata. */
async function fill(mountPoint: string, ballast: string): Promise<void> {
  await run('fallocate', ['-l', '1', ballast]);
  let length = 1;
  for (let step = 0; step < fillSteps; step++) {
    const { bavail, bsize } = await statfs(mountPoint);
    if (bavail === 0) return;
    const wanted = length + Math.max(1, Math.ceil(bavail * 0.98)) * bsize;
    if ((await errorOutputOf('fallocate', ['-l', String(wanted), ballast])) !== undefined) return;
    length = wanted;
  }
}
