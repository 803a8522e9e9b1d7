import type { HistoryEvent } from '../history/events.ts';

/** A time in which a broker group had no leader, ns. */
export interface Outage {
  readonly from: number;
  readonly to: number;
}

export function outagesOf(events: readonly HistoryEvent[]): readonly Outage[] {
  return events
    .filter(({ f }) => f === 'outage')
    .map(({ t, r }) => ({ from: t - (r?.ms ?? 0) * 1e6, to: t }));
}
