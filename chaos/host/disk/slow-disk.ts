import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { HostError, run } from '../exec.ts';
import type { Fault, Victim } from '../fault.ts';
import { ControlGroup } from '../process/control-group.ts';
import { pidOf } from '../process/signal.ts';
import type { DiskImage } from './disk-image.ts';

const trialWrites = 5;

/** Limits a running process's disk writes per second. The limit does not survive a restart. */
export function slowDisk(
  { victim, disk }: { readonly victim: Victim; readonly disk: DiskImage },
  { groupName, writesPerSecond }: { readonly groupName: string; readonly writesPerSecond: number },
): Fault {
  return {
    name: 'slow-disk',
    async inject() {
      const pid = pidOf(victim);
      const before = await syncedWrites(disk.mountPoint, []);
      const group = await ControlGroup.around(
        pid,
        { controller: 'blkio', name: groupName },
        { 'blkio.throttle.write_iops_device': `${await deviceNumber(disk)} ${writesPerSecond}` },
      );
      return {
        async effect() {
          const after = await syncedWrites(disk.mountPoint, group.launch);
          const minimumMs = (1000 * (trialWrites - 1)) / writesPerSecond;
          return {
            effective: after >= minimumMs / 2 && after > before,
            evidence: `${trialWrites} synced writes took ${after.toFixed(0)} ms, ${before.toFixed(0)} ms before`,
          };
        },
        heal: async () => group.remove(),
      };
    },
  };
}

async function deviceNumber(disk: DiskImage): Promise<string> {
  const device = await disk.device();
  if (device === undefined) throw new HostError(`${disk.file} has no loop device`);
  const { rdev } = await stat(device);
  return `${rdev >> 8}:${rdev & 0xff}`;
}

/** Returns how many ms a few synced writes take in a control group. */
async function syncedWrites(folder: string, launch: readonly string[]): Promise<number> {
  const file = join(folder, '.chaos-trial');
  const write = [
    'dd',
    'if=/dev/zero',
    `of=${file}`,
    'bs=4096',
    `count=${trialWrites}`,
    'oflag=dsync',
    'status=none',
  ];
  const [tool = '', ...args] = [...launch, ...write];
  const startedAt = performance.now();
  await run(tool, args);
  const tookMs = performance.now() - startedAt;
  await rm(file);
  return tookMs;
}
