import { join } from 'node:path';
import { positionName } from '../format/bytes.ts';
import { withFile } from '../../runtime/disk.ts';
import { segmentBase } from '../format/geometry.ts';
import { listSegments, paths, type DataDir } from '../format/paths.ts';

/**
 * Saves the log from a CommitLog position onward in the quarantine folder, where an operator can inspect the damaged data. The
 * segment that contains the position is copied instead of moved, because the log still needs its first part. Later segments are
 * moved, newest first (S19).
 */
export function setAside(home: DataDir, position: number, segmentBytes: number): void {
  const { disk, dir } = home;
  const base = segmentBase(position, segmentBytes);
  const segments = listSegments(home).filter((segment) => segment >= base);
  disk.makeDirectory(paths.quarantine(dir));
  disk.syncDirectory(dir);
  if (segments.includes(base)) copyAside(home, base);
  for (const segment of segments.toReversed()) {
    if (segment === base) continue;
    disk.rename(paths.segment(dir, segment), freeName(home, positionName(segment)));
    disk.syncDirectory(paths.quarantine(dir));
    disk.syncDirectory(paths.segments(dir));
  }
}

function copyAside(home: DataDir, base: number): void {
  const { disk, dir } = home;
  const partial = join(paths.quarantine(dir), 'copying');
  if (disk.exists(partial)) disk.remove(partial);
  disk.copy(paths.segment(dir, base), partial);
  withFile(disk, partial, 'write', (file) => file.sync());
  disk.rename(partial, freeName(home, positionName(base)));
  disk.syncDirectory(paths.quarantine(dir));
}

/** Returns an unused path for `name` in the quarantine folder, so that damaged data saved there earlier is not overwritten. */
export function freeName({ disk, dir }: DataDir, name: string): string {
  const path = join(paths.quarantine(dir), name);
  let free = path;
  for (let copy = 1; disk.exists(free); copy++) free = `${path}.${copy}`;
  return free;
}

/** Durably moves files or folders of the data directory to the quarantine folder. */
export function moveAside({ disk, dir }: DataDir, names: readonly string[]): void {
  disk.makeDirectory(paths.quarantine(dir));
  for (const name of names)
    if (disk.exists(join(dir, name))) disk.rename(join(dir, name), freeName({ disk, dir }, name));
  disk.syncDirectory(paths.quarantine(dir));
  disk.syncDirectory(dir);
}
