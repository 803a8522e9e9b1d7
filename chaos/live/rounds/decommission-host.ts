import { seconds } from '../../report/format.ts';
import { adminOf, beginFault, type Round } from '../round.ts';
import { leave, underKills } from './drain-group.ts';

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
    const { stored } = await admin.brokerGroupRemains(host);
    const nemesis = beginFault(context, { ...decommissionHost, hits: [host] });
    const beganAt = performance.now();
    await underKills(context, leave(admin, host), groups);
    await deployment.stopGroup(host);
    const evidence = `${host} had stored ${stored} messages, and left in ${seconds(performance.now() - beganAt)}`;
    nemesis.ok({ effective: stored > 0, evidence });
    log(`decommission: ${evidence}`);
  },
};
