import type { Logger } from 'pino';
import type { Metrics } from '../../../metrics/metrics.ts';
import { observeProcess } from '../../../metrics/process-metrics.ts';
import type { DiscardSink } from '../../../model/discards.ts';
import { FilterLoad } from '../../../model/filter/filter-load.ts';
import type { ResourceStack } from '../../../lifecycle/resource-stack.ts';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { openFiles } from '../../../runtime/open-files.ts';
import { OverloadMonitor } from '../../overload-monitor.ts';
import type { CoreLink } from '../link/sides.ts';
import { reportDiscards } from '../shared/discards.ts';
import { reportMetrics } from '../shared/metrics.ts';
import { reportNotices } from '../shared/notices.ts';

const utilizationMs = 10_000;

interface WorkerParts {
  readonly metrics: Metrics;
  readonly logger: Logger;
  readonly stack: ResourceStack;
}

/** Where a worker's fronts report what the core shows to operators. */
interface Monitoring {
  readonly discards: DiscardSink;
  readonly filterLoad: FilterLoad;
  readonly frontNotices: (() => readonly string[])[];
}

/** Reports a worker's metrics, notices and discards to the core. Call it before opening the fronts, so that it outlives them. */
export function monitorWorker(core: CoreLink, { metrics, logger, stack }: WorkerParts): Monitoring {
  const filterLoad = new FilterLoad();
  metrics.observe('flotilla_filter_evaluations_expensive_total', () => filterLoad.expensive);
  metrics.observe('flotilla_filter_evaluations_deferred_total', () => filterLoad.deferred);
  stack.use(observeProcess(metrics, openFiles));
  stack.use(observeUtilization(metrics));
  stack.use(reportMetrics(core, metrics, clock));
  // The core's monitor sees the refusals of all workers, so this one only detects stalls.
  const stalls = stack.use(new OverloadMonitor({ clock, refusals: { of: () => 0 }, logger }));
  const frontNotices = [(): readonly string[] => stalls.notices];
  stack.use(
    reportNotices(core, { clock, filterLoad, notices: () => frontNotices.flatMap((read) => read()) }),
  );
  return { discards: stack.use(reportDiscards(core, clock)), filterLoad, frontNotices };
}

function observeUtilization(metrics: Metrics): Disposable {
  let last = performance.eventLoopUtilization();
  let before = last;
  metrics.observe(
    'flotilla_gateway_worker_utilization_ratio',
    () => performance.eventLoopUtilization(before).utilization,
  );
  return clock.every(utilizationMs / 2, () => {
    [before, last] = [last, performance.eventLoopUtilization()];
  });
}
