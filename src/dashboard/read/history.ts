import { historySources } from '../../client/admin/history.ts';
import { historyMs, type History } from '../../model/history.ts';
import type { Visit } from '../visit.ts';
import type { Subject } from './history-reader.ts';

/** The periods that a visitor can select with the query parameter `since`. */
export const periods: ReadonlyMap<string, number> = new Map([
  ['5m', 300_000],
  ['15m', 900_000],
  ['1h', historyMs],
]);

export interface HistoryPicture extends History {
  /** The key of the selected period in `periods`. */
  readonly period: string;
}

/** Reads the history for a page. If no broker has reported one, the events are those that this process has seen itself. */
export async function readHistory(
  { link, view, query, events }: Pick<Visit, 'link' | 'view' | 'query' | 'events'>,
  subject: Subject = {},
): Promise<HistoryPicture> {
  const wanted = query.get('since') ?? '';
  const period = periods.has(wanted) ? wanted : '1h';
  const sinceMs = periods.get(period) ?? historyMs;
  const history = await link.history.read(view, subject, sinceMs);
  if (history.missing.length < historySources(view, subject).brokers.length) return { ...history, period };
  return { ...history, period, events: events.all.filter(({ atMs }) => atMs >= Date.now() - sinceMs) };
}
