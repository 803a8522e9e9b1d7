import { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import type { DataDir } from '../../commitlog/format/paths.ts';
import { inspectLog } from '../../commitlog/offline/inspect.ts';
import { verifyLog } from '../../commitlog/offline/verify.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { decodeImage } from '../checkpoint/state-image.ts';
import { rangeId, SkippedRecords } from './skipped-records.ts';
import { TrialState, type FailedRecord } from './trial-state.ts';

interface ReplayOptions {
  /** The replay starts at the newest state snapshot before this entry. @default the start of the log */
  readonly from?: number | undefined;
  /** Called with the records of an entry that must be skipped. The callback borrows their bytes. */
  readonly onFailed: (entry: BatchInfo, records: readonly FailedRecord[]) => void;
  readonly onProgress?: (done: number, of: number) => void;
}

interface ReplayReport {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The value of `commitLog.skipRecords` with which the log can be applied. It includes the ranges that are already skipped. */
  readonly skipRecords: readonly string[];
}

/**
 * Applies the log of a data directory or backup in memory, and finds the records that a broker must skip. Modifies no file.
 * @throws FlotillaError DATA_CORRUPT
 */
export function replayLog(home: DataDir, { from = 0, onFailed, onProgress }: ReplayOptions): ReplayReport {
  const skipped = new SkippedRecords(home);
  const base = startOf(home, from);
  // A record can change the state before it fails, so only a pass without failures proves that the list is complete.
  for (;;) {
    const state = new TrialState();
    if (base > 0) decodeImage(new BoundaryStates(home).load(base), state);
    const [firstIndex, known] = [state.appliedIndex + 1, skipped.ids.length];
    const visit = (entry: BatchInfo): void => {
      const failed = state.attempt(entry, skipped.mask(entry));
      if (failed.length > 0) onFailed(entry, failed);
      for (const range of merged(failed)) skipped.add(rangeId(entry, range));
    };
    if (verifyLog(home, onProgress, visit, base).verdict === 'corrupt')
      throw new FlotillaError(
        'DATA_CORRUPT',
        `the log in ${home.dir} is damaged after entry ${state.appliedIndex}; replay another broker's data directory`,
      );
    if (skipped.ids.length === known)
      return { firstIndex, lastIndex: state.appliedIndex, skipRecords: skipped.ids };
  }
}

function startOf(home: DataDir, from: number): number {
  const { segments, floor } = inspectLog(home);
  const snapshots = new BoundaryStates(home);
  const start = segments.findLast(
    ({ base }, i) => (segments[i - 1]?.footer?.lastIndex ?? Infinity) < from && snapshots.has(base),
  );
  return Math.max(start?.base ?? 0, floor?.end ?? 0);
}

function merged(records: readonly FailedRecord[]): { first: number; last: number }[] {
  const ranges: { first: number; last: number }[] = [];
  for (const { first, last } of records) {
    const previous = ranges.at(-1);
    if (previous?.last === first - 1) previous.last = last;
    else ranges.push({ first, last });
  }
  return ranges;
}
