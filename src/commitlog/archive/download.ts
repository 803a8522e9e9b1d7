import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { BackupDir, beginBackup } from '../backup/backup-dir.ts';
import { checkEmpty, saveFloorState } from '../backup/copy-log.ts';
import type { DataDir } from '../format/paths.ts';
import { missingLog } from './coverage.ts';
import type { ArchiveFolder } from './folder.ts';
import { LogChain } from './log-chain.ts';
import type { Base } from './objects.ts';
import { periodsText, surveyHistory } from './survey.ts';

/** An entry that claims to be this much newer than its object was stored by a wrong clock. Stores refuse requests beyond this skew. */
const clockSkewMaxMs = 15 * 60_000;
const wrongClock =
  "a clock was wrong when some entries were stored, so --at used the store's time of their upload";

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
  // If the base shows that the store's clock is behind, the difference is no sign of a wrong clock on a broker.
  const storeBehindMs = Math.max(0, object.timeMs - object.modifiedMs);
  let [bytes, storedMs] = [0, 0];
  let isClockWrong = false;
  const result = async (endWarnings: readonly string[] = []): Promise<Downloaded> => {
    await backup.writtenBack;
    backup.checkpoint();
    const warnings = [...(isClockWrong && atMs !== Infinity ? [wrongClock] : []), ...endWarnings];
    return { base, lastIndex: backup.last.index, storedMs, warnings };
  };
  for await (const part of chain.entries()) {
    const uploadedMs = part.object.modifiedMs + storeBehindMs;
    for (const batch of part.batches) {
      const isFuture = batch.storeTimestampMs > uploadedMs + clockSkewMaxMs;
      const timeMs = isFuture ? uploadedMs : batch.storeTimestampMs;
      if (batch.index > base.validIndex && timeMs > atMs) return await result();
      isClockWrong ||= isFuture;
      backup.append(batch);
      bytes += batch.bytes;
      storedMs = timeMs;
    }
    onProgress?.(bytes, storedMs);
    await backup.writeBack();
  }
  const isValid = backup.last.index >= base.validIndex;
  if (isValid && atMs <= storedMs) return await result();
  return await result(
    await checkEnd(folder, { head, end: backup.last.end, hole: chain.hole, isValid }, { atMs, signal }),
  );
}

interface LogState {
  readonly head: Awaited<ReturnType<ArchiveFolder['readHead']>>;
  /** The position up to which the log was downloaded. */
  readonly end: number;
  readonly hole: LogChain['hole'];
  /** Whether the downloaded log reaches the entry from which the base is valid. */
  readonly isValid: boolean;
}

/** Checks a download that reached the end of the archived log before the requested time, and returns the warnings. */
async function checkEnd(
  folder: ArchiveFolder,
  log: LogState,
  { atMs, signal }: { readonly atMs: number; readonly signal: AbortSignal },
): Promise<readonly string[]> {
  const { head, end, isValid } = log;
  const hole = await harmlessHole(folder, log, signal);
  const completeMs = head !== undefined && end >= head.last.end ? head.completeMs : 0;
  if (!isValid || (atMs !== Infinity && atMs > completeMs)) throw await notRestorable(folder, atMs, signal);
  return [
    hole && `later entries cannot be restored, because ${folder.logKey(hole)} was never uploaded`,
    head ? undefined : `${folder.prefix}head is missing or damaged, so the newest objects may be missing too`,
  ].filter((warning) => warning !== undefined);
}

/** Returns the hole at which the log ends, if any. @throws FlotillaError DATA_CORRUPT if an object was lost there */
async function harmlessHole(
  folder: ArchiveFolder,
  log: LogState,
  signal: AbortSignal,
): Promise<LogChain['hole']> {
  const { head, end } = log;
  const hole =
    log.hole ?? (head !== undefined && end < head.last.end ? { start: end, end: head.last.end } : undefined);
  const isGap = (await folder.gaps(signal)).some((gap) => gap.start <= end && end < gap.end);
  // Beyond the head, a hole is an upload that was still in flight.
  if (hole !== undefined && !isGap && end < (head?.last.end ?? Infinity))
    throw new FlotillaError('DATA_CORRUPT', missingLog(folder, hole), {
      next: 'restore the object from a version or a copy of the bucket, or choose a time that `flotilla backup status` lists',
    });
  return hole;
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
