import type { Setting } from '../../../config/types.ts';
import type { BrokerStatistics, StorageStatistics } from '../../../fronts/front-host.ts';
import type { Counter, Growths, TrafficTotals } from '../../../metrics/traffic-history.ts';
import { method, type Link } from '../link/link.ts';
import type { Workers } from '../link/sides.ts';

const totals = method<[], TrafficTotals>('statistics.totals');
const growths = method<[Counter], Growths | undefined>('statistics.growths');
const storage = method<[], StorageStatistics>('statistics.storage');

export function serveStatistics(pool: Workers, statistics: BrokerStatistics): void {
  pool.onStart(({ link }) => {
    link.serve(totals, () => statistics.totals());
    link.serve(growths, (counter) => statistics.growths(counter));
    link.serve(storage, () => statistics.storage());
  });
}

export function coreStatistics(link: Link, settings: readonly Setting[] = []): BrokerStatistics {
  return {
    settings,
    totals: () => link.call(totals),
    growths: (counter) => link.call(growths, counter),
    storage: () => link.call(storage),
  };
}
