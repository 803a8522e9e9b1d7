import { dirname, join } from 'node:path';
import { withAsyncFile, type Disk } from '../../runtime/disk.ts';

/** A write to a ConsumeQueue file. The file and its folders are created if they are missing. */
export interface UnitWrite {
  readonly path: string;
  readonly position: number;
  readonly bytes: Buffer;
  readonly sync: boolean;
  /** If the write creates the file, it adds the file's parent folders to this set. The caller must then sync those folders. */
  readonly folders: Set<string>;
}

/**
 * Writes index entries to a ConsumeQueue file. Missing folders are created synchronously, before the first await. If they were
 * created later, the queue could be deleted in between, and this write would recreate its folder.
 */
export async function writeUnits(disk: Disk, write: UnitWrite): Promise<void> {
  const { path, position, bytes, sync } = write;
  const dir = dirname(path);
  const made = !disk.exists(path);
  if (made) disk.makeDirectory(dir);
  await withAsyncFile(disk, path, made ? 'create' : 'write', async (file) => {
    await file.write(bytes, position);
    if (sync) await file.sync();
  });
  // A new file is durable only after its parent folders are synced: the queue's, the topic's and the root.
  if (made) for (const up of ['.', '..', '../..']) write.folders.add(join(dir, up));
}
