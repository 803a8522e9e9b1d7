import type { Timeline } from './recovery/timeline.ts';
import type { SlowDisksPlan } from './slow-disks-plan.ts';
import type { SimCluster } from './world/cluster.ts';

/** The number of entries that one leader must commit. One is not enough, because every new leader commits an entry. */
const entries = 3;
/** The time allowed for an election and those commits, in syncs. */
const syncsMax = 16;

/** Slows the disks down, and fails the run unless the broker group keeps committing (R16, R81). */
export async function slowDisksDown(cluster: SimCluster, plan: SlowDisksPlan, time: Timeline): Promise<void> {
  const commits = async (what: string): Promise<void> =>
    time.until(what, commitsInOneTerm(cluster), { moreMs: syncsMax * plan.syncMs });
  cluster.effect('slowDisks');
  for (const node of cluster.nodes.slice(plan.fast)) node.stallMs = plan.syncMs;
  await commits('a leader keeps committing on slow disks');
  if (plan.crash) {
    cluster.leader?.crash();
    await commits('a new leader commits on slow disks');
  }
  for (const node of cluster.nodes) node.stallMs = 0;
}

function commitsInOneTerm(cluster: SimCluster): () => boolean {
  let target = { term: 0, index: Infinity };
  return () => {
    const status = cluster.leader?.replica?.node.status();
    if (status === undefined) return false;
    if (status.term !== target.term) target = { term: status.term, index: status.last + entries };
    return status.commit >= target.index;
  };
}
