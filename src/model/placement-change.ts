import { isDeepStrictEqual } from 'node:util';
import { asFormerOwners, ownerOf, runsOf, slicesIn, topicQueuesMax, type Placement } from './placement.ts';

/**
 * A topic's placement, encoded as a diff against an earlier placement. The size of the diff depends on how many slices move, not
 * on the number of broker groups.
 */
export interface PlacementChange {
  readonly baseVersion: number;
  readonly addedGroups: readonly string[];
  /**
   * The new owner of each slice, run-length encoded like `Placement.owners`. A slice that keeps its owner has the value 0. A
   * slice that moves has the value `i + 1`, where `i` is the new owner's index in `Placement.groups`.
   */
  readonly moved: readonly number[];
  /** True during the 60-second cooldown after slices move. Applying the diff then copies the old slice owners to `formerOwners`. */
  readonly isMoving: boolean;
  readonly home: number;
}

/** Returns the diff from the placement `base` to the placement `next`, or undefined if a `PlacementChange` cannot express it. */
export function changeBetween(base: Placement, next: Placement): PlacementChange | undefined {
  const moved = ownerList(next).map((part, slice) => (part === ownerOf(base, slice) ? 0 : part + 1));
  const change = {
    baseVersion: base.version,
    addedGroups: next.groups.slice(base.groups.length),
    moved: runsOf(moved),
    isMoving: next.formerOwners.length > 0,
    home: next.home,
  };
  return isDeepStrictEqual(afterChange(base, change, next.version), { ...next }) ? change : undefined;
}

export function afterChange(base: Placement, change: PlacementChange, version: number): Placement {
  const before = ownerList(base);
  const after = before.map((part, slice) => {
    const moved = ownerOf({ owners: change.moved }, slice);
    return moved === 0 ? part : moved - 1;
  });
  return {
    version,
    groups: [...base.groups, ...change.addedGroups],
    owners: runsOf(after),
    formerOwners: change.isMoving ? asFormerOwners(before, base.groups) : [],
    home: change.home,
    goal: base.goal,
  };
}

/**
 * Returns an array that holds the owner of each slice. The array's length is capped, because the placement may be unvalidated
 * input from a broker's registration.
 */
function ownerList(placement: Placement): readonly number[] {
  const length = Math.min(slicesIn(placement.owners), topicQueuesMax);
  return Array.from({ length }, (_, slice) => ownerOf(placement, slice));
}
