import { loadManifest, manifestProblems } from '../../commitlog/backup/queue-manifest.ts';
import { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import type { DataDir } from '../../commitlog/format/paths.ts';
import { verifyQueueFiles } from '../../commitlog/offline/queue-files.ts';
import { verifyLog } from '../../commitlog/offline/verify.ts';
import { backupNode } from '../../commitlog/open/identity.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { storageError } from '../../runtime/disk-error.ts';
import { note } from '../shared/format.ts';
import { Progress } from '../shared/progress.ts';
import { count, several } from '../shared/table.ts';

interface Verified {
  readonly cluster: string;
  readonly group: string;
  readonly segmentBytes: number;
  readonly lastIndex: number;
  /** The time at which the broker stored the backup's last log entry, in ISO 8601 format. Null if the backup has no entries. */
  readonly storedUntil: string | null;
  readonly bytes: number;
}

/** Verifies the backup and prints each problem. @throws FlotillaError CHECK_FAILED if the backup is damaged */
export function verifyDirectory(home: DataDir): Verified {
  try {
    return verified(home);
  } catch (error) {
    throw storageError(error, `cannot read the backup in ${home.dir}`);
  }
}

function verified(home: DataDir): Verified {
  using progress = new Progress();
  let logBytes = 0;
  let newestMs: number | undefined;
  const report = verifyLog(
    home,
    (done, of) => progress.show(() => `checked ${count(done)} of ${several(of, 'segment')}`),
    (batch) => {
      logBytes += batch.bytes;
      newestMs = batch.storeTimestampMs;
    },
  );
  const { identity, floor } = report.summary;
  if (identity.nodeId !== backupNode)
    throw new FlotillaError('USAGE', `${home.dir} is the data directory of a broker, not a backup`);
  if (floor !== undefined && floor.index > 0) new BoundaryStates(home).load(floor.end);
  const queueFiles = verifyQueueFiles(home, (done, of) =>
    progress.show(() => `checked ${count(done)} of ${several(of, 'queue file')}`),
  );
  const problems = [...queueFiles.problems, ...manifestProblems(home, report.last.index)];
  if (report.damaged || problems.length > 0) {
    for (const problem of problems) note(problem);
    for (const { position, what } of report.problems) note(`at ${position}: ${what}`);
    throw new FlotillaError(
      'CHECK_FAILED',
      `the backup in ${home.dir} is damaged; create a new backup with \`flotilla backup create --new-generation\``,
    );
  }
  warnIfIncomplete(home);
  return {
    cluster: identity.clusterId,
    group: identity.groupId,
    segmentBytes: identity.segmentBytes,
    lastIndex: report.last.index,
    storedUntil: newestMs === undefined ? null : new Date(newestMs).toISOString(),
    bytes: queueFiles.bytes + logBytes,
  };
}

export function warnIfIncomplete(home: DataDir): void {
  if (!loadManifest(home).isComplete)
    note(
      'warning: this backup lacks messages whose queue files were missing on every reachable broker and in the archive, if there is one; run `flotilla backup create` with --new-generation once `flotilla cluster health` reports no missing queue files',
    );
}
