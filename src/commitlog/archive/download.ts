import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { BackupDir, beginBackup } from '../backup/backup-dir.ts';
import { checkEmpty, saveFloorState } from '../backup/copy-log.ts';
import type { DownloadPoint, RestoreJournal } from '../backup/restore-journal.ts';
import type { DataDir } from '../format/paths.ts';
import { missingLog } from './coverage.ts';
import type { ArchiveFolder, BaseObject, Extent } from './folder.ts';
import { LogChain } from './log-chain.ts';
import type { Base } from './objects.ts';
import { periodsText, surveyHistory } from './survey.ts';

/** An entry that claims to be this much newer than its object was stored by a wrong clock. Stores refuse requests beyond this skew. */
export const clockSkewMaxMs: number = 15 * 60_000;
/** Limits the work that a killed download loses. */
const checkpointEvery = { objects: 256, bytes: 256 * 1024 * 1024 } as const;
const wrongClock =
  "a clock was wrong when some entries were stored, so --at used the store's time of their upload";

interface DownloadOptions {
  /** @default the latest archived entry */
  readonly atMs?: number | undefined;
  readonly signal: AbortSignal;
  readonly onProgress?: (bytes: number, storedMs: number) => void;
  /** Records the progress. The download resumes an earlier one if that leads to the same result, and otherwise discards it. */
  readonly journal?: RestoreJournal;
  readonly onResume?: (bytes: number) => void;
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
  options: DownloadOptions,
): Promise<Downloaded> {
  const { atMs = Infinity, signal } = options;
  const head = await folder.readHead(signal);
  const start = await beginOrResume(folder, home, options);
  const { base, point } = start;
  using backup = new BackupDir(home);
  const chain = new LogChain(folder, backup.last, signal);
  const checkpoint = async (): Promise<void> => {
    await backup.writtenBack;
    // The journal is written first, so that the folder never holds an entry that is newer than the recorded time.
    options.journal?.save(point);
    backup.checkpoint();
  };
  const hasPassedTime = await appendEntries({ ...start, chain, backup, checkpoint }, options).catch(
    async (error: unknown) => {
      // Any other error comes from the disk, whose sync must not be retried.
      if (FlotillaError.is(error)) await checkpoint();
      throw error;
    },
  );
  await checkpoint();
  const { index: lastIndex, end } = backup.last;
  const isValid = lastIndex >= base.validIndex;
  const warnings = point.isClockWrong && atMs !== Infinity ? [wrongClock] : [];
  const isComplete = hasPassedTime || (isValid && atMs <= point.storedMs);
  if (!isComplete)
    warnings.push(
      ...(await checkEnd(folder, { head, lastIndex, end, hole: chain.hole, isValid }, { atMs, signal })),
    );
  return { base, lastIndex, storedMs: point.storedMs, warnings };
}

interface Start {
  readonly object: BaseObject;
  readonly base: Base;
  readonly point: DownloadPoint;
}

interface Download extends Start {
  readonly chain: LogChain;
  readonly backup: BackupDir;
  readonly checkpoint: () => Promise<void>;
}

async function beginOrResume(
  folder: ArchiveFolder,
  home: DataDir,
  { atMs = Infinity, signal, journal, onResume }: DownloadOptions,
): Promise<Start> {
  const bases = (await folder.bases(signal)).filter(({ timeMs }) => timeMs <= atMs);
  const resumed = resumable(home, journal?.point, bases, atMs);
  const object = resumed?.object ?? bases.at(-1);
  if (object === undefined) throw await notRestorable(folder, atMs, signal);
  const base = await folder.readBase(object, signal);
  if (resumed !== undefined) {
    onResume?.(resumed.point.bytes);
    return { ...resumed, base };
  }
  await journal?.restart();
  begin(folder, base, home);
  return { object, base, point: { base: object.key, storedMs: 0, bytes: 0, isClockWrong: false } };
}

/** Advances `point`, and returns whether the archive has an entry after the requested time. */
async function appendEntries(
  { object, base, point, chain, backup, checkpoint }: Download,
  { atMs = Infinity, onProgress }: DownloadOptions,
): Promise<boolean> {
  // If the base shows that the store's clock is behind, the difference is no sign of a wrong clock on a broker.
  const storeBehindMs = Math.max(0, object.timeMs - object.modifiedMs);
  let [objects, savedBytes] = [0, point.bytes];
  for await (const part of chain.entries()) {
    const uploadedMs = part.object.modifiedMs + storeBehindMs;
    for (const batch of part.batches) {
      const isFuture = batch.storeTimestampMs > uploadedMs + clockSkewMaxMs;
      const timeMs = isFuture ? uploadedMs : batch.storeTimestampMs;
      if (batch.index > base.validIndex && timeMs > atMs) return true;
      backup.append(batch);
      point.isClockWrong ||= isFuture;
      point.bytes += batch.bytes;
      point.storedMs = timeMs;
    }
    onProgress?.(point.bytes, point.storedMs);
    if (++objects >= checkpointEvery.objects || point.bytes - savedBytes >= checkpointEvery.bytes) {
      await checkpoint();
      [objects, savedBytes] = [0, point.bytes];
    } else await backup.writeBack();
  }
  return false;
}

/** Returns undefined if the earlier download is of another history, has passed the time, or ends before the newest base. */
function resumable(
  home: DataDir,
  point: DownloadPoint | undefined,
  bases: readonly BaseObject[],
  atMs: number,
): { readonly object: BaseObject; readonly point: DownloadPoint } | undefined {
  const object = bases.find(({ key }) => key === point?.base);
  if (point === undefined || object === undefined || point.storedMs > atMs) return undefined;
  using backup = new BackupDir(home);
  return bases.every(({ position }) => position <= backup.last.end) ? { object, point } : undefined;
}

interface LogState {
  readonly head: Awaited<ReturnType<ArchiveFolder['readHead']>>;
  readonly lastIndex: number;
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
  const { head, lastIndex, end, isValid } = log;
  const laterGaps = (await folder.gaps(signal)).filter((gap) => end < gap.end);
  const hole = harmlessHole(folder, log, laterGaps);
  const completeMs = head !== undefined && end >= head.last.end ? head.completeMs : 0;
  if (!isValid || (atMs !== Infinity && atMs > completeMs)) throw await notRestorable(folder, atMs, signal);
  return [
    laterGaps.length > 0
      ? `the restore stops at entry ${lastIndex}, before a gap in the archive, and lacks all later writes, because the brokers deleted the next entries before they could upload them; if the cluster still runs, wait until \`flotilla cluster health\` no longer reports the gap, and restore again`
      : hole && `later entries cannot be restored, because ${folder.logKey(hole)} was never uploaded`,
    head ? undefined : `${folder.prefix}head is missing or damaged, so the newest objects may be missing too`,
  ].filter((warning) => warning !== undefined);
}

/** Returns the hole at which the log ends, if any. @throws FlotillaError DATA_CORRUPT if an object was lost there */
function harmlessHole(folder: ArchiveFolder, log: LogState, laterGaps: readonly Extent[]): LogChain['hole'] {
  const { head, end } = log;
  const hole =
    log.hole ?? (head !== undefined && end < head.last.end ? { start: end, end: head.last.end } : undefined);
  const isGap = laterGaps.some((gap) => gap.start <= end);
  // Beyond the head, a hole is an upload that was still in flight.
  if (hole !== undefined && !isGap && end < (head?.last.end ?? Infinity))
    throw new FlotillaError('DATA_CORRUPT', missingLog(folder, hole), {
      next: 'restore the object from a version or a copy of the bucket, or choose a time that `flotilla backup status` lists',
    });
  return hole;
}

function begin({ place }: ArchiveFolder, { floor, state, segmentBytes, format }: Base, home: DataDir): void {
  if (format > dataFormats.newest)
    throw new FlotillaError(
      'USAGE',
      `the archive has data format ${format}; restore it with a newer release`,
    );
  checkEmpty(home);
  if (floor.index > 0) saveFloorState(home, floor.end, state);
  beginBackup(home, { clusterId: place.cluster, groupId: place.group, segmentBytes, format }, floor);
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
    {
      next: 'choose one of these times with --at, or omit it for the latest state; `flotilla backup status` lists all histories',
    },
  );
}
