import { basename, join } from 'node:path';
import type { Random } from '../../runtime/random.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { openIdentity, readIdentity } from './identity.ts';

/** The files and folders of a replica, except for its log, its identity and its locks. */
const replicaFiles =
  /^(?:state|consumequeue|messageindex|queues|quarantine|skipped|hardstate|flushmark|floor|abandoned|seed-.*)$/;

/** Lists a replica's files for deletion. The log is last, because a broker refuses to start on a log that has no identity file. */
export function replicaNames({ disk, dir }: DataDir): readonly string[] {
  return [...disk.list(dir).filter((name) => replicaFiles.test(name)), basename(paths.segments(dir))];
}

/** The folder that holds the old identity file while a reset is in progress. */
function markerOf({ disk, dir }: DataDir): DataDir {
  return { disk, dir: join(dir, 'resetting') };
}

/** Whether a reset of the data directory was interrupted. */
export function isResetting(home: DataDir): boolean {
  return !home.disk.exists(paths.identity(home.dir)) && home.disk.exists(paths.identity(markerOf(home).dir));
}

/**
 * Deletes a stopped broker's data and formats the directory with a new disk id and no members. The broker then waits to be added
 * even without `raft.join`, so the brokers of an old site cannot bootstrap a second broker group (S81). Also resumes an
 * interrupted reset. Files that do not belong to the replica are kept.
 */
export async function resetDirectory(home: DataDir, random: Random): Promise<void> {
  const { disk, dir } = home;
  const marker = markerOf(home);
  if (!isResetting(home)) {
    disk.makeDirectory(marker.dir);
    disk.rename(paths.identity(dir), paths.identity(marker.dir));
    disk.syncDirectory(marker.dir);
    disk.syncDirectory(dir);
  }
  const { clusterId, groupId, nodeId, segmentBytes } = readIdentity(marker);
  for (const name of replicaNames(home)) await disk.removeTree(join(dir, name));
  openIdentity(
    { ...home, random },
    { clusterId, groupId, nodeId, segmentBytes },
    { version: 0, members: [] },
  );
  await disk.removeTree(marker.dir);
}
