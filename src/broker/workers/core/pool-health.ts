import type { Metrics } from '../../../metrics/metrics.ts';
import { several } from '../../../model/util/figures.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Worker, Workers } from '../link/sides.ts';

/** How long the health check mentions a restart. */
const restartNoticeMs = 15 * 60_000;
const runbook = 'see docs/runbooks/workers-restarting.md';

interface ObservedPool extends Workers {
  readonly restarts: number;
  /** The workers that are running and responding. */
  readonly available: readonly Worker[];
}

interface PoolParts {
  readonly count: number;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly metrics: Metrics;
}

/**
 * Registers the metrics about the workers, and returns a getter of the notices about missing and restarted workers. These are not
 * problems, because the other workers or the core serve the clients.
 */
export function observePool(
  pool: ObservedPool,
  { count, clock, metrics }: PoolParts,
): () => readonly string[] {
  metrics.observe('flotilla_gateway_workers', () => pool.workers.length);
  metrics.observe('flotilla_gateway_workers_configured', () => count);
  metrics.observe('flotilla_gateway_worker_restarts_total', () => pool.restarts);
  // The workers report the value, and the scrape takes their maximum.
  metrics.observe('flotilla_gateway_worker_utilization_ratio', () => 0);
  let exitedMs = -Infinity;
  pool.onStart(({ exited }) => exited.addEventListener('abort', () => void (exitedMs = clock.monotonicMs())));
  return () => {
    const { available, restarts } = pool;
    if (available.length < count)
      return [
        `only ${available.length} of ${several(count, 'gateway worker')} can serve clients; ${runbook}`,
      ];
    if (clock.monotonicMs() - exitedMs >= restartNoticeMs) return [];
    return [
      `a gateway worker was restarted in the last 15 minutes (${several(restarts, 'restart')} since the broker started); ${runbook}`,
    ];
  };
}
