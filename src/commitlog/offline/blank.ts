import { join } from 'node:path';
import { listSegments, paths, type DataDir } from '../format/paths.ts';
import { DirLock } from '../open/dir-lock.ts';
import { backupNode } from '../open/identity.ts';
import { replicaNames } from '../open/reset.ts';
import { SegmentFile } from '../read/scan.ts';
import { inspectLog } from './inspect.ts';

/** Whether a broker has formatted the directory, but has never voted or stored an entry. */
function isBlank(home: DataDir): boolean {
  const { disk, dir } = home;
  if (!disk.exists(paths.identity(dir)) || !disk.exists(paths.segment(dir, 0))) return false;
  for (const base of listSegments(home)) {
    using file = new SegmentFile(home, base);
    if (file.firstNonZero(base, base + 4096) >= 0) return false;
  }
  const { identity, hardState, flushMark } = inspectLog(home);
  return identity.nodeId !== backupNode && hardState?.term === 0 && flushMark?.index === 0;
}

/** Whether the directory is blank, and its broker waits to be added to a broker group. */
export function isWaitingToJoin(home: DataDir): boolean {
  return isBlank(home) && inspectLog(home).floor?.config.members.length === 0;
}

/** Deletes the broker's files if the directory is blank. @throws FlotillaError if the broker is running */
export async function discardBlank(home: DataDir): Promise<void> {
  if (!isBlank(home)) return;
  const { disk, dir } = home;
  {
    await using _lock = await DirLock.take(dir);
    if (!isBlank(home)) return;
    disk.remove(paths.identity(dir));
    for (const name of [...replicaNames(home), 'ballast']) await disk.removeTree(join(dir, name));
  }
  for (const path of [paths.lock, paths.kernelLock]) await disk.removeTree(path(dir));
}
