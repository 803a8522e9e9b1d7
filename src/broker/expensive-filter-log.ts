import type { LogSink } from '../commitlog/log-sink.ts';
import type { Clock } from '../runtime/clock.ts';
import type { FilterLoad } from '../model/filter/filter-load.ts';

const intervalMs = 600_000;
const linesMax = 50;

/** Logs each owner of an expensive filter once per interval, up to a limit. */
export function logExpensiveFilters(
  load: FilterLoad,
  { clock, logger }: { readonly clock: Pick<Clock, 'monotonicMs'>; readonly logger: Pick<LogSink, 'warn'> },
): void {
  const logged = new Set<string>();
  let endMs = -Infinity;
  load.onExpensive = ({ user = '', topic, group }) => {
    if (clock.monotonicMs() >= endMs) {
      logged.clear();
      endMs = clock.monotonicMs() + intervalMs;
    }
    const key = `${user} ${topic} ${group}`;
    if (logged.size >= linesMax || logged.has(key)) return;
    logged.add(key);
    logger.warn(
      { user, topic, group },
      'an expensive filter is slowing its consumer down; use fewer LIKE and CONTAINS terms, or shorter properties',
    );
  };
}
