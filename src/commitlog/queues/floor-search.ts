import type { OffsetRange } from '../queue-files/queue-file.ts';

export interface FirstUnit {
  readonly offset: number;
  /** The CommitLog position of the unit's record, or 0 if it is unknown. */
  readonly position: number;
}

interface SearchRange extends OffsetRange {
  /** Whether all units must exist. A missing unit before the result may then belong to a message above the floor. */
  readonly isContiguous?: boolean;
}

/**
 * Finds a queue's first unit that points at or above `floor`. Binary search works because the log stores a queue's messages in
 * offset order. Damaged units could mislead it, so the result is undefined unless its neighbors are in log order.
 * @param positionOf returns -1 for a missing unit, such as one before the queue's start in its first file
 */
export function firstAtOrAbove(
  floor: number,
  { from, to, isContiguous }: SearchRange,
  positionOf: (unit: number) => number,
): FirstUnit | undefined {
  const low = bisect(floor, { from, to }, positionOf);
  if (isContiguous === true && low > from && positionOf(low - 1) === -1) return undefined;
  let [previous, position] = [-1, 0];
  for (let unit = Math.max(from, low - 2); unit < Math.min(to, low + 2); unit++) {
    const current = positionOf(unit);
    // Neighbors may have equal positions, because all messages of a pack share one record.
    const isOrdered = current >= previous || current === -1;
    if (!isOrdered || (unit < low ? current >= floor : current < floor)) return undefined;
    if (unit === low && Number.isSafeInteger(current)) position = current;
    previous = current;
  }
  return { offset: low, position };
}

function bisect(floor: number, { from, to }: OffsetRange, positionOf: (unit: number) => number): number {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (positionOf(middle) >= floor) high = middle;
    else low = middle + 1;
  }
  return low;
}
