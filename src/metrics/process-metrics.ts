import { readdirSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { memoryBudget } from '../net/memory/budget.ts';
import { systemClock } from '../runtime/clock.ts';
import { readVersion } from '../runtime/version.ts';
import { EventLoopDelay } from './event-loop-delay.ts';
import type { Metrics, Sample } from './metrics.ts';

const MICROSECONDS = 1e6;

/** The open file limit of the process, and the number of connections that were rejected to stay below it. */
interface OpenFileLimit {
  readonly limit: number;
  /** The number of connections that were rejected to stay below the open file limit, keyed by the name of the port. */
  readonly rejected: Readonly<Record<string, number>>;
}

/** Registers this process's memory, CPU, open-file and event-loop metrics. Disposing of the result stops the event-loop sampling. */
export function observeProcess(metrics: Metrics, files: OpenFileLimit): Disposable {
  const delay = new EventLoopDelay(systemClock);
  const version = readVersion();
  metrics.observe('flotilla_build_info', () => [[{ version, node: process.versions.node }, 1]]);
  metrics.observe('process_resident_memory_bytes', () => process.memoryUsage.rss());
  metrics.observe('nodejs_heap_used_bytes', () => process.memoryUsage().heapUsed);
  metrics.observe('nodejs_heap_limit_bytes', () => getHeapStatistics().heap_size_limit);
  metrics.observe('nodejs_external_memory_bytes', () => process.memoryUsage().external);
  metrics.observe('flotilla_memory_budget_bytes', () => memoryBudget.limitBytes);
  metrics.observe('flotilla_memory_used_bytes', () => byUse(memoryBudget.used));
  metrics.observe('flotilla_memory_waits_total', () => byUse(memoryBudget.waits));
  metrics.observe('flotilla_memory_refusals_total', () => byUse(memoryBudget.refusals));
  metrics.observe('process_cpu_seconds_total', () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / MICROSECONDS;
  });
  const started = Math.round(Date.now() / 1000 - process.uptime());
  metrics.observe('process_start_time_seconds', () => started);
  metrics.observe('process_open_fds', openFds);
  metrics.observe('process_max_fds', () => files.limit);
  metrics.observe('flotilla_connections_turned_away_total', () =>
    Object.entries(files.rejected).map(([port, count]) => [{ port }, count]),
  );
  metrics.observe('nodejs_eventloop_lag_seconds', () => delay.worstMs / 1000);
  metrics.observe(
    'nodejs_eventloop_busy_seconds_total',
    () => performance.eventLoopUtilization().active / 1000,
  );
  return delay;
}

function byUse(values: Readonly<Record<string, number>>): Sample[] {
  return Object.entries(values).map(([use, value]) => [{ use }, value]);
}

function openFds(): number | readonly [] {
  try {
    return readdirSync('/proc/self/fd').length;
  } catch {
    return [];
  }
}
