import { dirname, join } from 'node:path';
import { withAsyncFile, type Disk } from '../../runtime/disk.ts';
import { isMissingFile } from '../../runtime/disk-error.ts';

/** A write to a ConsumeQueue file. The file and its folders are created if they are missing. */
export interface UnitWrite {
  readonly path: string;
  readonly position: number;
  readonly bytes: Buffer;
  readonly sync: boolean;
  /** Receives the file's parent folders if the caller must sync them. */
  readonly folders: Set<string>;
}

/**
 * Writes index entries to a ConsumeQueue file. Missing folders are created synchronously, before the first await. If they were
 * created later, the queue could be deleted in between, and this write would recreate its folder.
 * @param isFirst whether this is the process's first write to the queue. An earlier process may have created the file, and crashed
 * before it synced the folders.
 */
export async function writeUnits(disk: Disk, write: UnitWrite, isFirst: boolean): Promise<void> {
  const { path, position, bytes, sync } = write;
  const dir = dirname(path);
  const made = !disk.exists(path);
  if (made) disk.makeDirectory(dir);
  await withAsyncFile(disk, path, made ? 'create' : 'write', async (file) => {
    await file.write(bytes, position);
    if (sync) await file.sync();
  });
  // A new file is durable only after its parent folders are synced: the queue's, the topic's and the root.
  if (made || isFirst) for (const up of ['.', '..', '../..']) write.folders.add(join(dir, up));
}

/** Reads a range of a ConsumeQueue file. Missing bytes are returned as zeros. */
export async function readUnits(disk: Disk, path: string, position: number, bytes: number): Promise<Buffer> {
  const units = Buffer.alloc(bytes);
  try {
    (await withAsyncFile(disk, path, 'read', (file) => file.read(position, bytes))).copy(units);
  } catch (error) {
    if (!isMissingFile(error)) throw error;
  }
  return units;
}
