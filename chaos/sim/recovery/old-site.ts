import type { SimCluster } from '../world/cluster.ts';
import type { SimNode } from '../world/node.ts';
import type { Timeline } from './timeline.ts';

/** Brokers that have had no leader for this many election timeouts have stopped. */
const leaderlessTimeouts = 8;

/** Waits until brokers that can reach only each other and the object store notice that their archive was taken over, and destroys them. */
export async function untilStopped(
  cluster: SimCluster,
  time: Timeline,
  nodes: readonly SimNode[],
): Promise<void> {
  const { loop } = cluster;
  const quietUs = leaderlessTimeouts * (nodes[0]?.options.electionTimeoutMs ?? 0) * 1000;
  let ledUs = loop.now;
  await time.until(
    'C45 the old brokers stop after their archive was taken over',
    () => {
      if (nodes.some(({ session }) => session !== undefined)) ledUs = loop.now;
      return loop.now - ledUs > quietUs;
    },
    { moreMs: quietUs / 1000 },
  );
  cluster.effect('archive: the old brokers stopped');
  for (const node of nodes) node.destroy();
}
