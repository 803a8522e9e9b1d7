import type { FilterLoad, FilterOwner } from '../../../model/filter/filter-load.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { method } from '../link/link.ts';
import type { CoreLink, Worker, Workers } from '../link/sides.ts';

const reportMs = 1000;
/** Limits one report. The core logs even fewer owners in ten minutes. */
const ownersMax = 100;

const showNotices = method<[notices: readonly string[], expensive: readonly FilterOwner[]]>('showNotices');

/** Logs the expensive filters of the workers, and returns a getter of the workers' notices for the health check. */
export function collectNotices(pool: Workers, filterLoad: FilterLoad): () => readonly string[] {
  const latest = new WeakMap<Worker, readonly string[]>();
  pool.onStart((worker) =>
    worker.link.serve(showNotices, (notices, expensive) => {
      latest.set(worker, notices);
      for (const owner of expensive) filterLoad.onExpensive(owner);
    }),
  );
  return () =>
    pool.workers.flatMap((worker) =>
      (latest.get(worker) ?? []).map((notice) => `gateway worker ${worker.id}: ${notice}`),
    );
}

interface WorkerNotices {
  readonly clock: Pick<Clock, 'every'>;
  readonly notices: () => readonly string[];
  readonly filterLoad: FilterLoad;
}

/** Sends a worker's notices, and the owners of its expensive filters, to the core. */
export function reportNotices({ link }: CoreLink, { clock, notices, filterLoad }: WorkerNotices): Disposable {
  const expensive = new Map<string, FilterOwner>();
  filterLoad.onExpensive = ({ user = '', topic, group }) => {
    if (expensive.size < ownersMax) expensive.set(`${user} ${topic} ${group}`, { user, topic, group });
  };
  return clock.every(reportMs, () => {
    link.notify(showNotices, notices(), [...expensive.values()]);
    expensive.clear();
  });
}
