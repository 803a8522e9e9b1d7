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
 * How a starting broker treats its log. With `normal`, it uses the log as it is. With `torn`, it truncates an incomplete write
 * after the last valid entry. With `corrupt`, it keeps all data, but cannot become leader until it has fetched the damaged
 * entries from other replicas (S14).
 */
export type RecoveryVerdict = 'normal' | 'torn' | 'corrupt';

type Row = readonly [
  mark: 'readable' | 'unreadable',
  ending: ScanResult['ending'],
  /** Whether the first invalid or missing entry is known to have been synced or committed: its index is <= max(mark, commitSeen). */
  protectedBelow: boolean,
  verdict: RecoveryVerdict,
];

/**
 * Maps the findings of the startup scan to a verdict. An entry counts as acknowledged if a stored commit index or the flush mark
 * (the record of how far the log was synced) covers it. If an acknowledged entry is missing, the log is corrupt and nothing is
 * truncated. Invalid data after the acknowledged entries is a torn write, which a crash interrupted. Without a readable flush
 * mark, recovery cannot tell a torn write from corruption, so it assumes corruption.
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
 * Returns the last entry index that the flush mark proves was synced. If the log was truncated after the flush mark was written,
 * the proof holds only for the entries below the truncation point (S12).
 */
export function clampMark(
  mark: { readonly index: number; readonly truncEpoch: number },
  hard: { readonly truncEpoch: number; readonly truncFrom: number },
): number {
  const clamped = mark.truncEpoch < hard.truncEpoch ? Math.min(mark.index, hard.truncFrom - 1) : mark.index;
  if (clamped < mark.index) reached('markClamped');
  return clamped;
}
