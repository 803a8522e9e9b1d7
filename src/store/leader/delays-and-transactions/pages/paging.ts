import { InvariantError } from '../../../../errors/flotilla-error.ts';
import type { LeaderContext } from '../../context.ts';

/** Each queue of the internal topic is a time bucket that is twice as long as the previous one. */
export const buckets = 24;
const stepsPerTurn = 16_384;

/** Returns the bucket for a remaining delay. A queue is trimmed from its start, so its pages must have similar lifetimes. */
export function bucketOf(remainingMs: number, lookaheadMs: number): number {
  return Math.min(buckets - 1, Math.floor(Math.log2(Math.max(1, remainingMs / lookaheadMs))));
}

export function pageBytesOf({ limits }: LeaderContext): number {
  return Math.min(1024 * 1024, limits.maxEntryBytes / 2);
}

/** The read path reports damage and starts its repair, so the caller only has to try again later. */
export function ignoreUnreadable(error: unknown): undefined {
  if (error instanceof InvariantError) throw error;
  return undefined;
}

/** Calls `visit` for 0 to `count - 1`, and yields to the event loop in between. */
export async function pacedLoop(
  count: number,
  visit: (i: number) => void,
  pause: () => Promise<void>,
): Promise<void> {
  for (let from = 0; from < count; from += stepsPerTurn) {
    if (from > 0) await pause();
    for (let i = from; i < Math.min(count, from + stepsPerTurn); i++) visit(i);
  }
}

/** A merge sort that yields to the event loop. */
export async function pacedSort(
  items: readonly number[],
  isBefore: (a: number, b: number) => boolean,
  pause: () => Promise<void>,
): Promise<number[]> {
  if (items.length <= stepsPerTurn / 2) return items.toSorted((a, b) => (isBefore(a, b) ? -1 : 1));
  const left = await pacedSort(items.slice(0, items.length >>> 1), isBefore, pause);
  await pause();
  const right = await pacedSort(items.slice(left.length), isBefore, pause);
  const merged = left.concat(right);
  if (isBefore(left.at(-1) ?? 0, right[0] ?? 0)) return merged;
  let taken = 0;
  const mergeOne = (i: number): void => {
    const [a, b] = [left[taken], right[i - taken]];
    const isLeft = a !== undefined && (b === undefined || isBefore(a, b));
    merged[i] = isLeft ? a : (b ?? 0);
    if (isLeft) taken += 1;
  };
  await pacedLoop(merged.length, mergeOne, pause);
  return merged;
}
