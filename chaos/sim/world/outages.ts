import type { SimCluster } from './cluster.ts';
import type { SimHistory } from './history.ts';
import { repeat } from './repeat.ts';

const pauseMs = 100;
/** Elections take less; longer ones matter to topics that several broker groups share. */
const noteworthyMs = 5000;

/**
 * Records how long the broker group had no leader, and when it replaced a leader that had passed sends on to other groups.
 * @returns what ends it
 */
export function watchOutages(cluster: SimCluster, history: SimHistory): () => void {
  const { loop, group, choices } = cluster;
  let ledUs = loop.now;
  let session = cluster.leader?.replica?.session;
  const seeLeader = (): void => {
    const ms = (loop.now - ledUs) / 1000;
    ledUs = loop.now;
    if (ms < noteworthyMs) return;
    cluster.effect('long outage');
    history.write({ p: 'outage-watch', ph: 'info', f: 'outage', bg: group, r: { ms } });
  };
  const stop = repeat({ loop, random: choices.stream('outage watch'), pauseMs }, () => {
    const { leader } = cluster;
    if (leader === undefined) return;
    seeLeader();
    const current = leader.replica?.session;
    if (current !== session && (session?.sends.left.count ?? 0) > 0)
      history.write({ p: 'outage-watch', ph: 'info', f: 'forgot', bg: group });
    session = current;
  });
  return () => {
    stop();
    // It may still have none.
    seeLeader();
  };
}
