import { join } from 'node:path';
import { paths, type DataDir } from '../format/paths.ts';
import { manifestName } from './queue-manifest.ts';

/**
 * A self-contained backup: a full copy and its increments. Generation 1 is the backup directory itself, and each later one is a
 * folder in it. A single rename publishes or deletes a generation, so a crash never exposes part of one.
 */
export interface Generation extends DataDir {
  readonly number: number;
}

const folderOf = (dir: string, suffix: number | 'next' | 'deleted'): string =>
  join(dir, `generation-${suffix}`);
const deletedIdentity = (dir: string): string => `${paths.identity(dir)}.deleted`;

/** Lists the generations in a backup directory, newest first. */
export function listGenerations({ disk, dir }: DataDir): Generation[] {
  const later = (disk.exists(dir) ? disk.list(dir) : [])
    .map((name) => ({
      disk,
      dir: join(dir, name),
      number: Number(/^generation-([1-9]\d*)$/.exec(name)?.[1]),
    }))
    .filter(({ number }) => number > 1)
    .toSorted((a, b) => b.number - a.number);
  return disk.exists(paths.identity(dir)) ? [...later, { disk, dir, number: 1 }] : later;
}

/** The folder that holds the next generation until it is complete. */
export function draftOf({ disk, dir }: DataDir): DataDir {
  return { disk, dir: folderOf(dir, 'next') };
}

export function publishDraft(root: DataDir, number: number): Generation {
  const { disk } = root;
  const dir = folderOf(root.dir, number);
  disk.rename(draftOf(root).dir, dir);
  disk.syncDirectory(root.dir);
  return { disk, dir, number };
}

/** Deletes a generation or the draft. */
export async function deleteGeneration(root: DataDir, { disk, dir }: DataDir): Promise<void> {
  if (dir === root.dir) disk.rename(paths.identity(dir), deletedIdentity(dir));
  else disk.rename(dir, folderOf(root.dir, 'deleted'));
  await finishDeletion(root);
}

/** Removes the files of a deleted generation, if there are any. */
export async function finishDeletion({ disk, dir }: DataDir): Promise<void> {
  disk.syncDirectory(dir);
  await disk.removeTree(folderOf(dir, 'deleted'));
  if (!disk.exists(deletedIdentity(dir))) return;
  for (const path of [paths.segments, paths.queueFiles, paths.floor, paths.hardState, paths.flushMark])
    await disk.removeTree(path(dir));
  await disk.removeTree(join(dir, manifestName));
  disk.syncDirectory(dir);
  disk.remove(deletedIdentity(dir));
}
