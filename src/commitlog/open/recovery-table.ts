import { mark as reached } from '../../marks/marks.ts';

/** The findings of the startup scan, from which recovery decides whether the log is intact, ends in a torn write, or is corrupt. */
export interface ScanResult {
  /** `clean` if only zeros follow the last valid batch, otherwise `damaged`. */
  readonly ending: 'clean' | 'damaged';
  /** The index of the last valid entry. */
  readonly last: number;
  /**
   * The index of the last entry that was synced, according to the flush mark file (see clampMark). It is undefined if that file
   * is unreadable.
   */
  readonly mark: number | undefined;
  /** The highest commit index recorded in the header of a valid batch. */
  readonly commitSeen: number;
}

/**
 * How a starting broker treats its log:
 * - `normal`: the broker uses the log as it is.
 * - `torn`: the broker truncates an incomplete write after the last valid entry.
 * - `corrupt`: the broker keeps all data, but cannot become leader until other replicas have resent the damaged entries (S14).
 */
export type RecoveryVerdict = 'normal' | 'torn' | 'corrupt';

type Row = readonly [
  mark: 'readable' | 'unreadable',
  ending: ScanResult['ending'],
  /** Whether the entry after the last valid one is known to have been synced or committed: `last + 1 <= max(mark, commitSeen)`. */
  protectedBelow: boolean,
  verdict: RecoveryVerdict,
];

/**
 * Maps the findings of the startup scan to a verdict. The flush mark file records how far the log was synced, and batch headers
 * record the commit index. An entry that either of them covers counts as acknowledged.
 * - If an acknowledged entry is missing, the log is corrupt, and nothing is truncated.
 * - Invalid data after the acknowledged entries is a torn write, which is a write that a crash interrupted.
 * - If the flush mark is unreadable, invalid data counts as corruption, because recovery cannot prove that it is a torn write.
 */
export const recoveryTable: readonly Row[] = [
  ['readable', 'clean', false, 'normal'],
  ['readable', 'clean', true, 'corrupt'],
  ['readable', 'damaged', false, 'torn'],
  ['readable', 'damaged', true, 'corrupt'],
  ['unreadable', 'clean', false, 'normal'],
  ['unreadable', 'clean', true, 'corrupt'],
  ['unreadable', 'damaged', false, 'corrupt'],
  ['unreadable', 'damaged', true, 'corrupt'],
];

export function recoveryVerdict(scan: ScanResult): RecoveryVerdict {
  const mark = scan.mark === undefined ? 'unreadable' : 'readable';
  const guarded = scan.last + 1 <= Math.max(scan.mark ?? 0, scan.commitSeen);
  const row = recoveryTable.find(
    ([rowMark, ending, below]) => rowMark === mark && ending === scan.ending && below === guarded,
  );
  return row?.[3] ?? 'corrupt';
}

/**
 * Returns the index up to which the log is known to be synced. Normally that is the index in the flush mark file. If the log was
 * truncated after that file was written, the result is limited to the last entry before the truncation point (S12).
 */
export function clampMark(
  mark: { readonly index: number; readonly truncEpoch: number },
  hard: { readonly truncEpoch: number; readonly truncFrom: number },
): number {
  const clamped = mark.truncEpoch < hard.truncEpoch ? Math.min(mark.index, hard.truncFrom - 1) : mark.index;
  if (clamped < mark.index) reached('markClamped');
  return clamped;
}
