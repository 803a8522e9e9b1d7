import type { Choices } from './choices.ts';
import type { Timeline } from './recovery/timeline.ts';
import type { SimCluster } from './world/cluster.ts';

/** A period in which the disks of a healed broker group are slow. */
export interface SlowDisksPlan {
  readonly syncMs: number;
  /** The number of disks that stay fast. */
  readonly fast: number;
  /** Whether the leader then crashes and restarts, so that an election must succeed on the slow disks. */
  readonly crash: boolean;
}

/** The number of entries that one leader must commit. One is not enough, because every new leader commits an entry. */
const entries = 3;
/** The time allowed for an election and those commits, in syncs. */
const syncsMax = 16;

export function drawSlowDisks(choices: Choices): { readonly slowDisks?: SlowDisksPlan } {
  const random = choices.stream('plan slow disks');
  if (!random.chance(0.1)) return {};
  const syncMs = random.pick([300, 800, 2500, 5000]);
  return { slowDisks: { syncMs, fast: random.pick([0, 0, 1]), crash: random.chance(0.5) } };
}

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
