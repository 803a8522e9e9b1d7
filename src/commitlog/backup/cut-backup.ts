import { FlotillaError } from '../../errors/flotilla-error.ts';
import { readWhole } from '../../runtime/disk.ts';
import { paths, type DataDir } from '../format/paths.ts';
import { inspectLog } from '../offline/inspect.ts';
import { walkLog } from '../offline/verify.ts';
import { BackupDir, beginBackup } from './backup-dir.ts';
import { checkEmpty, saveFloorState } from './copy-log.ts';
import { loadManifest } from './queue-manifest.ts';
import { copyQueueFolders } from './restore.ts';

/** Reads a backup's log, and returns the times that `cutBackup` accepts. */
export function restorablePeriod(
  source: DataDir,
): { readonly fromMs: number; readonly toMs: number } | undefined {
  const { endIndex } = loadManifest(source);
  let fromMs: number | undefined;
  let toMs = 0;
  walkLog(source, ({ index, storeTimestampMs }) => {
    if (index >= endIndex) fromMs ??= storeTimestampMs;
    toMs = storeTimestampMs;
  });
  return fromMs === undefined ? undefined : { fromMs, toMs };
}

/**
 * Copies a verified backup into an empty folder, without the entries after a time.
 * @throws FlotillaError USAGE if the backup does not cover that time
 */
export function cutBackup(
  source: DataDir,
  home: DataDir,
  atMs: number,
  onCopied: (bytes: number) => void,
): { readonly lastIndex: number; readonly storedMs: number } {
  const { identity, floor } = inspectLog(source);
  if (floor === undefined) throw new FlotillaError('DATA_CORRUPT', `the floor in ${source.dir} is damaged`);
  // The queue files reflect the deletions up to this entry (S35).
  const firstIndex = Math.max(floor.index + 1, loadManifest(source).endIndex);
  checkEmpty(home);
  if (floor.index > 0)
    saveFloorState(home, floor.end, readWhole(source.disk, paths.boundaryState(source.dir, floor.end)));
  beginBackup(home, identity, floor);
  using backup = new BackupDir(home);
  const times = { firstMs: 0, storedMs: 0, lastMs: 0 };
  let copied = 0;
  walkLog(source, (batch) => {
    const { index, storeTimestampMs } = batch;
    if (index === firstIndex) times.firstMs = storeTimestampMs;
    times.lastMs = storeTimestampMs;
    if (index !== backup.last.index + 1 || storeTimestampMs > atMs) return;
    backup.append(batch);
    times.storedMs = storeTimestampMs;
    onCopied((copied += batch.bytes));
  });
  if (backup.last.index < firstIndex || atMs > times.lastMs) {
    const [at, first, last] = [atMs, times.firstMs, times.lastMs].map((ms) => new Date(ms).toISOString());
    throw new FlotillaError(
      'USAGE',
      `the backup cannot be restored to ${at}; its restorable times are ${first} to ${last}`,
      {
        next: 'choose one of these times, or omit --at to restore the whole backup',
      },
    );
  }
  backup.checkpoint();
  copyQueueFolders(source, home, (bytes) => onCopied((copied += bytes)));
  return { lastIndex: backup.last.index, storedMs: times.storedMs };
}
