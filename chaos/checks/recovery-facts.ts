import type { HistoryEvent } from '../history/events.ts';
import type { Drill, Restore, SafePoint } from '../history/recovery-events.ts';

/** The line number and the time, in ns, of an event. */
interface Recorded {
  readonly event: number;
  readonly time: number;
}

export interface RecordedRestore extends Restore, Recorded {
  readonly error: string | undefined;
}

/** A run's restores and drills, and the reports of what was archived or replicated. */
export class RecoveryFacts {
  readonly safePoints: (SafePoint & Recorded & { readonly error: string | undefined })[] = [];
  readonly restores: RecordedRestore[] = [];
  readonly drills: (Drill & Recorded)[] = [];

  add({ i: event, t: time, safePoint, restore, drill, err: error }: HistoryEvent): void {
    if (safePoint !== undefined) this.safePoints.push({ ...safePoint, error, event, time });
    if (restore !== undefined) this.restores.push({ ...restore, error, event, time });
    if (drill !== undefined) this.drills.push({ ...drill, event, time });
  }

  /** Returns the report before `time` that promises the most by the given measure, or undefined if there is none. */
  strongest(
    copy: SafePoint['copy'],
    measure: 'until' | 'position',
    time: number,
  ): { readonly value: number; readonly source: string; readonly event: number } | undefined {
    let best;
    for (const point of this.safePoints) {
      const value = point[measure] ?? -Infinity;
      if (point.copy === copy && point.time <= time && value > (best?.value ?? -Infinity))
        best = { value, source: point.source, event: point.event };
    }
    return best;
  }
}

/** Returns whether a restore failed after its time had left the window, when production was free to delete its objects. */
export function hasExpired({ error, at, startedAt, windowStart }: RecordedRestore): boolean {
  return error !== undefined && (at ?? startedAt) < windowStart;
}
