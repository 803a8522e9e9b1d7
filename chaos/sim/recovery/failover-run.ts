import { membersMax } from '../../../src/broker/members/member-admin.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { dataFormats } from '../../../src/model/data-formats.ts';
import type { SimNode } from '../world/node.ts';
import type { OperatorRequest } from '../world/operator-link.ts';
import type { Disaster } from './disaster.ts';
import { recover } from './recovery-run.ts';
import { finish } from './timeline.ts';

const site = 'dr';
/** How often the operator repeats a command that has no outcome. */
const attemptsMax = 10;

/**
 * Adds standbys, loses the primary site while they lag, and fails over as `flotilla site failover` does. The log must keep what the
 * leader reported as replicated (C43), and every standby must become a voter with its disk.
 */
export async function failOver(disaster: Disaster): Promise<void> {
  const { cluster, clients, random, time } = disaster;
  await time.until('the replicas converge before a failover', () => cluster.converged);
  const count = Math.min(random.between(2, 3), membersMax - cluster.members.length);
  if (count < 2 || (cluster.leader?.replica?.node.format ?? 0) < dataFormats.sites) return;
  const primary = [...cluster.nodes];
  await disaster.prepare();
  const standbys = await addStandbys(disaster, count);
  const reported = await fallBehind(disaster, primary, standbys);
  disaster.lose(primary);
  for (const node of standbys) if (random.chance(0.3)) node.losePower();
  const survivor = await mostComplete(disaster, standbys);
  cluster.continueFrom(survivor);
  assert(
    cluster.commit >= reported,
    `a failover keeps ${cluster.commit} entries, but ${reported} were reported as replicated (C43)`,
  );
  clients.isPaused = random.chance(0.7);
  const others = standbys.filter((node) => node !== survivor);
  const trap = (): void => random.pick(others).losePower();
  if (random.chance(0.5)) cluster.traps.set(random.pick(['append', 'appendResp', 'heartbeatResp']), trap);
  await recover(disaster, survivor, { keepSite: true });
  for (const { id } of others) {
    if (random.chance(0.3)) random.pick(standbys).losePower();
    await insist(disaster, `${id} is promoted after a failover`, (admin, limits) =>
      admin.promote(id, limits),
    );
  }
  cluster.effect('site failover');
  await disaster.clearAway(primary);
  const fresh = await disaster.produce();
  if (random.chance(0.5)) survivor.losePower();
  await disaster.verify(fresh);
}

async function addStandbys(disaster: Disaster, count: number): Promise<readonly SimNode[]> {
  const { cluster, time } = disaster;
  const standbys = Array.from({ length: count }, () => cluster.addNode(site));
  for (const node of standbys) {
    // A standby that is below the new leader's floor would need an empty disk.
    node.keepEverything();
    node.start();
    const seat = { name: node.id, address: node.address };
    await insist(disaster, `the standby ${node.id} is added`, (admin, limits) => admin.add(seat, limits));
  }
  const recorded = (): number =>
    cluster.seats.configs[0]?.members.filter((member) => member.site === site).length ?? 0;
  await time.until('the standbys catch up', () => recorded() === count && cluster.converged);
  return standbys;
}

/** Cuts the standbys off one by one under load. Returns the highest committed index that a leader reported for any of them. */
async function fallBehind(
  disaster: Disaster,
  primary: readonly SimNode[],
  standbys: readonly SimNode[],
): Promise<number> {
  const { cluster, random } = disaster;
  let reported = 0;
  const readStatus: OperatorRequest = async (admin) => {
    const outcome = await admin.members();
    if (outcome.kind !== 'done') return outcome;
    const { members, commitIndex } = outcome.value;
    for (const { isStandby, matchIndex } of members)
      if (isStandby) reported = Math.max(reported, Math.min(matchIndex, commitIndex));
    return outcome;
  };
  const connected = [...standbys];
  while (connected.length > 0) {
    await disaster.produce();
    await insist(disaster, 'the leader reports the lag of the standbys', readStatus);
    if (random.chance(0.2)) (cluster.leader ?? random.pick(standbys)).losePower();
    for (const { id } of connected.splice(random.below(connected.length), 1))
      for (const other of primary) {
        cluster.network.cut(id, other.id);
        cluster.network.cut(other.id, id);
      }
  }
  await disaster.exchange();
  await insist(disaster, 'the leader reports the lag of the standbys', readStatus);
  return reported;
}

/** Waits until every standby would accept a recovery, and returns the one whose log is newest. */
async function mostComplete({ time }: Disaster, standbys: readonly SimNode[]): Promise<SimNode> {
  await time.until('the standbys accept a failover', () =>
    standbys.every(({ replica }) => {
      const status = replica?.node.status();
      return status !== undefined && status.aloneRefusal === undefined && status.durable === status.last;
    }),
  );
  const reports = standbys.map(async (node) => {
    const outcome = await node.admin?.survivor();
    assert(outcome?.kind === 'done', `the standby ${node.id} does not describe its log (C43)`);
    return { node, ...outcome.value };
  });
  const logs = await finish(time, 'the standbys describe their logs', Promise.all(reports));
  return logs.reduce((a, b) => ((b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex) > 0 ? b : a)).node;
}

/** Repeats a command until it succeeds, because an election or a lagging member may outlast one attempt. */
async function insist(disaster: Disaster, what: string, request: OperatorRequest): Promise<void> {
  for (let attempt = 1; (await disaster.request(request)) !== 'ok'; attempt++) {
    assert(attempt < attemptsMax, `${what}: no attempt succeeds; ${disaster.cluster.describe()} (I27)`);
    await disaster.time.pass(500);
  }
}
