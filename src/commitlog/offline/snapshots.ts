import { FlotillaError } from '../../errors/flotilla-error.ts';
import { BoundaryStates } from '../floor/boundary-states.ts';
import type { DataDir } from '../format/paths.ts';
import type { LogSummary } from './inspect.ts';

/** Describes the damaged state snapshots. Only the one at the floor must exist, because later segments may not be applied yet. */
export function damagedSnapshots(home: DataDir, { floor, segments }: LogSummary): string[] {
  const snapshots = new BoundaryStates(home);
  const start = floor?.end ?? 0;
  const later = segments.map(({ base }) => base).filter((base) => base > start && snapshots.has(base));
  return (start > 0 ? [start, ...later] : later).flatMap((base) => {
    try {
      snapshots.load(base);
      return [];
    } catch (error) {
      if (FlotillaError.is(error, 'DATA_CORRUPT')) return [error.message];
      throw error;
    }
  });
}
