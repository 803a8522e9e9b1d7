import type { AdminClient } from '../../../src/client/admin/admin-client.ts';
import { waitFor } from '../../host/wait.ts';
import { seconds } from '../../report/format.ts';
import { adminOf, beginFault, type Round } from '../round.ts';
import { moveMs, setMode, underKills, untilLeft } from './drain-group.ts';

/**
 * Decommissions the broker group that hosts all of the workload's topics, while the leaders of every group are killed. It then
 * stops that group for good, so the rest of the run and all checks depend on what has moved.
 */
export const decommissionHost: Round = {
  name: 'decommission',
  family: 'members',
  needs: ['kill'],
  brokersMin: 3,
  groupsMin: 2,
  removesHost: true,
  async run(context) {
    const { deployment, groups, log } = context;
    const host = groups.at(-1)?.name;
    if (host === undefined || deployment.stopGroup === undefined)
      throw new Error('decommission needs a cluster that the run starts');
    using admin = adminOf(context);
    const { topics } = await admin.brokerGroupRemains(host);
    const nemesis = beginFault(context, { ...decommissionHost, hits: [host] });
    const beganAt = performance.now();
    // The kills must end before the broker group retires, because its brokers then never become ready again.
    await underKills(context, relocate(admin, host), groups);
    await untilLeft(admin, host);
    await deployment.stopGroup(host);
    const evidence = `${host} had hosted ${topics} topics, and left in ${seconds(performance.now() - beganAt)}`;
    nemesis.ok({ effective: topics > 0, evidence });
    log(`decommission: ${evidence}`);
  },
};

/** Starts the decommission, and resolves when the broker group's topics have moved. */
async function relocate(admin: AdminClient, host: string): Promise<void> {
  await setMode(admin, host, 'leaving');
  await waitFor(
    `the topics of broker group ${host} to move`,
    async () => {
      // The request can time out while the broker group elects a leader.
      const remains = await admin.brokerGroupRemains(host).catch(() => undefined);
      return remains?.held.every(({ reason }) => reason.includes('cooldown'));
    },
    { timeoutMs: moveMs, everyMs: 200 },
  );
}
