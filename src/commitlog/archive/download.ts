import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { BackupDir, beginBackup } from '../backup/backup-dir.ts';
import { checkEmpty, saveFloorState } from '../backup/copy-log.ts';
import type { DataDir } from '../format/paths.ts';
import { followsGap, missingLog } from './coverage.ts';
import type { ArchiveFolder, Extent } from './folder.ts';
import { LogChain } from './log-chain.ts';
import type { Base, Head } from './objects.ts';
import { periodsText, surveyHistory } from './survey.ts';

interface DownloadOptions {
  /** @default the latest archived entry */
  readonly atMs?: number | undefined;
  readonly signal: AbortSignal;
  readonly onProgress?: (bytes: number, storedMs: number) => void;
}

export interface Downloaded {
  readonly base: Base;
  readonly lastIndex: number;
  /** When the last entry was stored. */
  readonly storedMs: number;
  readonly warnings: readonly string[];
}

/**
 * Writes a history's log up to a time into an empty folder, in the layout of a backup (S77). The messages below the floor stay
 * in the archive.
 * @throws FlotillaError USAGE if the time cannot be restored, DATA_CORRUPT if an object is missing or damaged
 */
export async function downloadArchive(
  folder: ArchiveFolder,
  home: DataDir,
  { atMs = Infinity, signal, onProgress }: DownloadOptions,
): Promise<Downloaded> {
  const head = await folder.readHead(signal);
  const object = (await folder.bases(signal)).findLast(({ timeMs }) => timeMs <= atMs);
  if (object === undefined) throw await notRestorable(folder, atMs, signal);
  const base = await folder.readBase(object, signal);
  using backup = begin(folder, base, home);
  const chain = new LogChain(folder, base.floor, signal);
  let [bytes, storedMs] = [0, 0];
  const result = (warnings: readonly string[]): Downloaded => {
    backup.checkpoint();
    return { base, lastIndex: backup.last.index, storedMs, warnings };
  };
  for await (const batches of chain.entries()) {
    for (const batch of batches) {
      if (batch.index > base.validIndex && batch.storeTimestampMs > atMs) return result([]);
      backup.append(batch);
      bytes += batch.bytes;
      storedMs = batch.storeTimestampMs;
    }
    onProgress?.(bytes, storedMs);
  }
  const isValid = backup.last.index >= base.validIndex;
  if (isValid && atMs <= storedMs) return result([]);
  const { end } = backup.last;
  const hole =
    chain.hole ??
    (head !== undefined && end < head.last.end ? { start: end, end: head.last.end } : undefined);
  if (hole !== undefined && isLost(hole, head, base))
    throw new FlotillaError('DATA_CORRUPT', missingLog(folder, hole), {
      next: 'restore the object from a version or a copy of the bucket, or choose a time that `flotilla backup status` lists',
    });
  const completeMs = head !== undefined && end >= head.last.end ? head.completeMs : 0;
  if (!isValid || (atMs !== Infinity && atMs > completeMs)) throw await notRestorable(folder, atMs, signal);
  return result([
    ...(hole === undefined
      ? []
      : [`later entries cannot be restored, because ${folder.logKey(hole)} was never uploaded`]),
    ...(head === undefined
      ? [`${folder.prefix}head is missing or damaged, so the newest objects may be missing too`]
      : []),
  ]);
}

/** Whether the hole is neither a gap nor an upload that was still in flight. */
function isLost(hole: Extent, head: Head | undefined, { segmentBytes }: Base): boolean {
  return hole.start < (head?.last.end ?? Infinity) && !followsGap(hole.end, segmentBytes);
}

function begin(
  { place }: ArchiveFolder,
  { floor, state, segmentBytes, format }: Base,
  home: DataDir,
): BackupDir {
  if (format > dataFormats.newest)
    throw new FlotillaError(
      'USAGE',
      `the archive has data format ${format}; restore it with a newer release`,
    );
  checkEmpty(home);
  if (floor.index > 0) saveFloorState(home, floor.end, state);
  beginBackup(home, { clusterId: place.cluster, groupId: place.group, segmentBytes, format }, floor);
  return new BackupDir(home);
}

async function notRestorable(
  folder: ArchiveFolder,
  atMs: number,
  signal: AbortSignal,
): Promise<FlotillaError> {
  const { periods } = await surveyHistory(folder, signal);
  const time = atMs === Infinity ? 'its latest state' : new Date(atMs).toISOString();
  return new FlotillaError(
    'USAGE',
    `the history ${folder.place.id} cannot be restored to ${time}; its restorable times are ${periodsText(periods)}`,
    { next: 'choose one of these times with --at; `flotilla backup status` lists all histories' },
  );
}
