import { resolve } from 'node:path';
import { backupNode } from '../../commitlog/backup/backup-dir.ts';
import { loadManifest, manifestProblems } from '../../commitlog/backup/queue-manifest.ts';
import { restoreBackup as restore } from '../../commitlog/backup/restore.ts';
import { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import type { DataDir } from '../../commitlog/format/paths.ts';
import { verifyQueueFiles } from '../../commitlog/offline/queue-files.ts';
import { verifyLog } from '../../commitlog/offline/verify.ts';
import { DirLock } from '../../commitlog/open/dir-lock.ts';
import { expandHome } from '../../config/home-path.ts';
import { isName } from '../../config/keys.ts';
import { formatBytes } from '../../config/units.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { storageError } from '../../runtime/disk-error.ts';
import { systemDisk } from '../../runtime/disk.ts';
import { systemRandom } from '../../runtime/random.ts';
import { newHistoryRecord } from '../../store/begin-history.ts';
import { confirm } from '../shared/confirm.ts';
import { note, printObject, type OutputOptions } from '../shared/format.ts';
import { Progress } from '../shared/progress.ts';
import { bytes, count, several } from '../shared/table.ts';
import { privateDisk } from './private-files.ts';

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
function check(home: DataDir): Verified {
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
    throw new FlotillaError('CHECK_FAILED', `the backup in ${home.dir} is damaged; create a new backup`);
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
      'warning: this backup lacks messages whose queue files were missing on every reachable broker; back up into a new folder once `flotilla cluster health` reports no missing queue files',
    );
}

export function verifyBackup(path: string, options: OutputOptions): void {
  const dir = resolve(expandHome(path));
  printObject(options, { dir, ...check({ disk: systemDisk, dir }) }, dir);
}

interface RestoreOptions extends OutputOptions {
  readonly cluster: string;
  readonly name: string;
  readonly group?: string;
  readonly yes: boolean;
}

export async function restoreBackup(path: string, dataDir: string, options: RestoreOptions): Promise<void> {
  const { cluster, name } = options;
  for (const text of [cluster, name, options.group ?? name])
    if (!isName(text)) throw new FlotillaError('USAGE', `"${text}" is not a valid name`);
  const backup = { disk: systemDisk, dir: resolve(expandHome(path)) };
  const home = { disk: privateDisk(), dir: resolve(expandHome(dataDir)) };
  const startedAt = performance.now();
  const found = check(backup);
  const group = options.group ?? found.group;
  if (cluster === found.cluster && !options.yes) {
    note('never start the old brokers of this cluster again: the restored broker would override them');
    await confirm('restore under the old name', cluster);
  }
  {
    using progress = new Progress();
    await restore(
      backup,
      home,
      { cluster, group, name },
      {
        firstRecord: newHistoryRecord(systemRandom),
        lock: (dir) => DirLock.take(dir),
        onCopied: (done) => progress.show(() => `copied ${bytes(done)} of ${bytes(found.bytes)}`),
      },
    ).catch((error: unknown) => {
      throw storageError(error, `cannot restore into ${home.dir}`);
    });
  }
  const seconds = Number(((performance.now() - startedAt) / 1000).toFixed(3));
  const { lastIndex, storedUntil } = found;
  printObject(
    options,
    { dataDir: home.dir, cluster, group, name, lastIndex, storedUntil, seconds },
    home.dir,
  );
  const keys = `--cluster ${cluster} --group ${group} --name ${name} --data-dir ${home.dir}`;
  const places = `--member ${name}=127.0.0.1:10912,127.0.0.1:10911`;
  note(
    `to test the restored broker on this machine, run \`flotilla broker start ${keys} --set commitLog.segmentBytes=${formatBytes(found.segmentBytes)} ${places}\``,
  );
  note(
    "to run it on another machine, put these values and that machine's addresses in the configuration file",
  );
  note('if the backup contains users, auth.secretsKeyFile must contain the key of the original cluster');
}
