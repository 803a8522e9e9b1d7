import type { Facts } from '../checks/facts.ts';
import type { Position } from '../checks/replica-log.ts';

/** Returns a value's acknowledged position or, if that is unknown, its position on the replicas. */
export function placeOf(facts: Facts, value: string, reported: Position | undefined): Position | undefined {
  return reported === undefined || reported.queue < 0 || reported.offset < 0
    ? facts.positionOf(value)
    : reported;
}
