import test from 'ava';
import { calmNetwork } from '../../chaos/sim/platform/sim-network.ts';
import { drawPlan } from '../../chaos/sim/plan.ts';
import { Trace } from '../../chaos/sim/trace.ts';
import { SimCluster } from '../../chaos/sim/world/cluster.ts';
import { dataFormats } from '../../src/model/data-formats.ts';

for (const nodes of [1, 3])
  test(`a new broker group of ${nodes} serves its first request in the newest data format`, async (t) => {
    const plan = drawPlan(1);
    const { upgradeAtMs: _upgradeAtMs, ...options } = plan.options;
    const cluster = new SimCluster(
      { ...plan, options: { ...options, nodes, drift: [0, 0, 0] } },
      { trace: new Trace(0), sabotage: [], onFailure: (error) => t.fail(String(error)) },
    );
    cluster.network.conditions = calmNetwork;
    for (const node of cluster.nodes) node.start();
    const formatOfLeader = (): number | undefined =>
      cluster.nodes.find(({ session }) => session !== undefined)?.replica?.node.format;
    cluster.loop.touch();
    await cluster.loop.runUntil(20_000_000, () => formatOfLeader() === undefined);
    t.is(formatOfLeader(), dataFormats.newest);
  });
