import type { Lease, QueueProgress } from '../../consumers/progress.ts';
import type { LeaderContext } from '../context.ts';

/** One consumer may take this fraction of what remains of a queue's reserve. */
const reserveShare = 1 / 8;

/** Caches the number of active leases by client until the leases change. */
const holders = new WeakMap<QueueProgress, { changes: number; counts: Map<string, number> }>();

/**
 * Returns how many new messages of a queue a consumer may lease. A lone consumer may take the whole lease limit. So that it cannot
 * starve the others, a consumer with less than an equal share may then draw on a reserve, which is as large as the limit.
 * @param inFlight the number of messages in the lease commands that are not applied yet
 */
export function leaseRoom(
  { limits: { maxLeasesPerQueue: limit } }: LeaderContext,
  progress: QueueProgress | undefined,
  clientId: string,
  inFlight: number,
): number {
  const room = limit - (progress?.outstanding ?? 0) - inFlight;
  if (room > 0 || progress === undefined) return room;
  const counts = countsOf(progress);
  const equalShare = limit / (counts.size + (counts.has(clientId) ? 0 : 1));
  const share = Math.floor(Math.min(equalShare, (limit + room) * reserveShare));
  return share - (counts.get(clientId) ?? 0) - inFlight;
}

function countsOf(progress: QueueProgress): ReadonlyMap<string, number> {
  const { active, changes } = progress.leases;
  const known = holders.get(progress);
  if (known?.changes === changes) return known.counts;
  const counts = new Map<string, number>();
  let run: Lease | undefined;
  let length = 0;
  const endRun = (): void => {
    if (run !== undefined && run.attempt > 0)
      counts.set(run.clientId, (counts.get(run.clientId) ?? 0) + length);
    length = 0;
  };
  active.each((_offset, lease) => {
    if (lease !== run) endRun();
    run = lease;
    length += 1;
  });
  endRun();
  holders.set(progress, { changes, counts });
  return counts;
}
