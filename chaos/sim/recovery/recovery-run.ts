import type { RecoverOptions } from '../../../src/model/members.ts';
import type { SimNode } from '../world/node.ts';
import { changeMs, type Disaster } from './disaster.ts';
import { start } from './timeline.ts';

const never = new AbortController().signal;

/**
 * Loses all brokers of a group but one that lags, and forces a recovery while clients keep running. This is a run's last phase, so
 * that the checks of the earlier phases need not tolerate any loss.
 */
export async function forceRecovery(disaster: Disaster): Promise<void> {
  const { cluster, clients, random, time } = disaster;
  await time.until('the replicas converge before a recovery', () => cluster.converged);
  const { leader, members, seats } = cluster;
  // The others must be able to commit without the survivor, so that the recovery loses entries.
  const candidates = members.filter(
    (node) => node !== leader && seats.configs.every((config) => seats.survives(config, node)),
  );
  if (candidates.length === 0 || leader === undefined) return;
  const survivor = random.pick(candidates);
  const others = cluster.nodes.filter((node) => node !== survivor);
  await disaster.prepare();
  for (const { id } of others) {
    cluster.network.cut(id, survivor.id);
    cluster.network.cut(survivor.id, id);
  }
  start(cluster, clients.pull('unknown-to-survivor'));
  await disaster.exchange();
  disaster.lose(others);
  cluster.continueFrom(survivor);
  clients.isPaused = random.chance(0.7);
  await recover(disaster, survivor);
  cluster.effect('forced recovery');
  await disaster.clearAway(others);
  const fresh = await disaster.produce();
  if (random.chance(0.3)) survivor.losePower();
  if (random.chance(0.5)) await readmit(disaster, leader);
  await disaster.verify(fresh);
}

/** Repeats the command until the survivor leads. A power loss may interrupt the first attempt. */
export async function recover(
  { cluster, random, time }: Disaster,
  survivor: SimNode,
  options?: RecoverOptions,
): Promise<void> {
  const mayRecover = (): boolean =>
    survivor.replica !== undefined && survivor.replica.node.status().aloneRefusal === undefined;
  const leads = (): boolean => survivor.session !== undefined;
  for (let losesPower = random.chance(0.3); !leads(); losesPower = false) {
    await time.until('the survivor accepts a recovery', () => leads() || mayRecover());
    const recovery = survivor.admin?.recover(
      { deadlineMs: survivor.clockMs + changeMs, signal: never },
      options,
    );
    if (recovery !== undefined) start(cluster, recovery);
    await time.pass(losesPower ? random.below(20) : 100);
    if (losesPower) survivor.losePower();
  }
}

/** Adds a lost broker again with an empty disk, and makes it the leader. */
async function readmit(disaster: Disaster, node: SimNode): Promise<void> {
  node.replaceDisk();
  node.heal();
  await disaster.request((admin, limits) => admin.add({ name: node.id, address: node.address }, limits));
  await disaster.request((admin, limits) => admin.promote(node.id, limits));
  await disaster.request((admin, limits) => admin.transferLeader(node.id, limits));
  if (disaster.cluster.leader === node) disaster.cluster.effect('recovery: a new member leads');
}
