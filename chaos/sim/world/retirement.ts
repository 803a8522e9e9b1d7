import { moveCooldownMs } from '../../../src/model/placement.ts';
import type { SimCluster } from './cluster.ts';
import type { SimHistory } from './history.ts';
import { repeat } from './repeat.ts';

const pauseMs = 50;

/** Records in the histories when the broker group has left the cluster (C29). */
export function watchRetirement(cluster: SimCluster, histories: readonly SimHistory[]): void {
  const { loop, group, choices } = cluster;
  const stop = repeat({ loop, random: choices.stream('retirement watch'), pauseMs }, () => {
    if (!cluster.hasRetired) return;
    stop();
    cluster.effect('broker group retired');
    for (const history of histories)
      history.write({ p: 'retirement-watch', ph: 'info', f: 'retired', bg: group });
  });
}

/**
 * From `fromUs` on, marks every active cooldown as complete in the broker group's log.
 * @returns a function that stops this
 */
export function skipCooldowns(cluster: SimCluster, fromUs: number): () => void {
  const { loop, choices } = cluster;
  return repeat({ loop, random: choices.stream('cooldown skip'), pauseMs: 10 * pauseMs }, () => {
    const { leader } = cluster;
    if (loop.now < fromUs) return;
    leader?.run(() => {
      const placements = leader.replica?.leader?.placements;
      for (const { config } of placements?.moving() ?? [])
        if (placements?.cooldownElapsedMs(config) !== 0) placements?.advanceCooldown(config, moveCooldownMs);
    });
  });
}
