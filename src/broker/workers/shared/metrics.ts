import type { MetricName } from '../../../metrics/catalog.ts';
import { MergedMetrics, MetricsExporter, sampleOf, type Series } from '../../../metrics/merged-metrics.ts';
import type { AnySample, Metrics } from '../../../metrics/metrics.ts';
import type { Refusals } from '../../../metrics/refusals.ts';
import type { SendTimes } from '../../../metrics/send-times.ts';
import { waitAtMost } from '../../../runtime/background-value.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Workers } from '../link/sides.ts';

/** A worker that crashes loses the counts of at most this period. */
const reportMs = 1000;
/** How long a scrape waits for the workers, before it uses their previous values. */
export const scrapeWaitMs = 500;

const addIncrements = method<[increments: readonly Series[]]>('addIncrements');
const showGauges = method<[gauges: readonly Series[]]>('showGauges');
/** Makes a worker send its increments and its gauges before it responds. */
const reportNow = method<[]>('reportMetricsNow');

interface CoreMetrics {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly sendTimes: SendTimes;
  readonly refusals: Refusals;
}

/** Includes the workers in the core's metrics. */
export function collectMetrics(pool: Workers, core: CoreMetrics): void {
  const { clock, metrics } = core;
  const merged = new MergedMetrics();
  pool.onStart((worker) => {
    const { link, exited } = worker;
    link.serve(addIncrements, (increments) => {
      for (const series of increments) if (!addToOwn(core, series[0], sampleOf(series))) merged.add(series);
    });
    link.serve(showGauges, (gauges) => {
      if (!exited.aborted) merged.setGauges(worker, gauges);
    });
    exited.addEventListener('abort', () => merged.deleteGauges(worker));
  });
  metrics.mergeWith((name, own) => merged.merge(name, own));
  metrics.beforeScrape(() => waitAtMost(clock, scrapeWaitMs, pool.askAll(reportNow)));
}

/**
 * Adds send times and refusals to the core's own, because the broker's status, history and overload monitor read them too.
 * Returns false for any other metric.
 */
function addToOwn(
  { sendTimes, refusals }: CoreMetrics,
  name: MetricName,
  [labels, value]: AnySample,
): boolean {
  if (name === 'flotilla_refused_total' && typeof value === 'number') refusals.merge([labels, value]);
  else if (name === 'flotilla_send_duration_seconds' && typeof value !== 'number')
    sendTimes.merge([labels, value]);
  else return false;
  return true;
}

/** Sends a worker's metrics to the core. Disposing the result sends the last increments. */
export function reportMetrics({ link }: CoreLink, metrics: Metrics, clock: Pick<Clock, 'every'>): Disposable {
  const exporter = new MetricsExporter(metrics);
  const sendIncrements = (): void => link.notify(addIncrements, exporter.takeIncrements());
  const timer = clock.every(reportMs, sendIncrements);
  link.serve(reportNow, () => {
    sendIncrements();
    link.notify(showGauges, exporter.gauges());
  });
  return {
    [Symbol.dispose]() {
      timer[Symbol.dispose]();
      sendIncrements();
    },
  };
}
