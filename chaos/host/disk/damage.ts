import { cp, open, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { HostError } from '../exec.ts';
import type { FaultName } from '../catalog.ts';
import type { FaultEffect, Fault } from '../fault.ts';

/** Flips one bit in a file. The effect is measurable only while the file's owner is down, and healing does not repair the damage. */
export function flipBit(file: string, offset: number): Fault {
  return damage('bit-rot', file, async (before) => {
    const flipped = Buffer.from([(before[offset] ?? 0) ^ 1]);
    await overwrite(file, offset, flipped);
    return Buffer.concat([before.subarray(0, offset), flipped, before.subarray(offset + 1)]);
  });
}

/** Zeroes up to `length` bytes of a file, as after a lost write. The file does not grow. */
export function zeroBytes(file: string, offset: number, length: number): Fault {
  return damage('lost-write', file, async (before) => {
    const zeros = Buffer.alloc(Math.max(0, Math.min(length, before.length - offset)));
    await overwrite(file, offset, zeros);
    return Buffer.concat([before.subarray(0, offset), zeros, before.subarray(offset + zeros.length)]);
  });
}

/** Truncates a file whose owner is down. */
export function truncateFile(file: string, bytes: number): Fault {
  return damage('truncation', file, async (before) => {
    await using handle = await open(file, 'r+');
    await handle.truncate(bytes);
    await handle.sync();
    return before.subarray(0, bytes);
  });
}

/** Deletes everything in a folder. */
export function wipeFolder(folder: string): Fault {
  return {
    name: 'wipe',
    async inject() {
      const names = await readdir(folder);
      for (const name of names) await rm(join(folder, name), { recursive: true });
      return {
        async effect() {
          const left = (await readdir(folder)).filter((name) => names.includes(name));
          return {
            effective: names.length > 0 && left.length === 0,
            evidence: `${names.length} entries removed`,
          };
        },
        async heal() {},
      };
    },
  };
}

/** Replaces a folder with an earlier copy, as from a backup. The copy is kept. */
export function restoreCopy(folder: string, copy: string): Fault {
  return {
    name: 'stale-copy',
    async inject() {
      const differs = await differences(copy, folder);
      // A small disk has no room for both versions.
      await rm(folder, { recursive: true });
      await saveCopy(copy, folder);
      return {
        effect: async () => ({ effective: differs > 0, evidence: `${differs} files are older or missing` }),
        async heal() {},
      };
    },
  };
}

/** Copies a folder that is not in use, for `restoreCopy`. */
export async function saveCopy(folder: string, copy: string): Promise<void> {
  await cp(folder, copy, { recursive: true, preserveTimestamps: true, errorOnExist: true });
}

/** @param change modifies the file and returns its expected new content */
function damage(name: FaultName, file: string, change: (before: Buffer) => Promise<Buffer>): Fault {
  return {
    name,
    async inject() {
      const before = await readFile(file);
      const wanted = await change(before);
      return {
        async effect(): Promise<FaultEffect> {
          const after = await readFile(file);
          const effective = after.equals(wanted) && !after.equals(before);
          return { effective, evidence: `${file}: ${before.length} bytes before, ${after.length} now` };
        },
        async heal() {},
      };
    },
  };
}

/** Replaces bytes within a file, and syncs it. */
export async function overwrite(file: string, offset: number, bytes: Buffer): Promise<void> {
  const { size } = await stat(file);
  if (offset < 0 || offset + bytes.length > size) throw new HostError(`${file} has no bytes at ${offset}`);
  await using handle = await open(file, 'r+');
  await handle.write(bytes, 0, bytes.length, offset);
  await handle.sync();
}

async function differences(folder: string, other: string): Promise<number> {
  const entries = await readdir(other, { withFileTypes: true, recursive: true });
  const files = entries.filter((entry) => entry.isFile());
  let count = 0;
  for (const { parentPath, name } of files) {
    const file = join(parentPath, name);
    const twin = await readFile(join(folder, file.slice(other.length))).catch(() => undefined);
    if (twin === undefined || !twin.equals(await readFile(file))) count++;
  }
  return count;
}
