import test from 'ava';
import { calmNetwork } from '../../../chaos/sim/platform/sim-network.ts';
import { drawPlan } from '../../../chaos/sim/plan.ts';
import { run } from './seeds.ts';

for (const nodes of [1, 3])
  test.serial(
    `R16 R81 a simulated group of ${nodes} keeps its leader on slow disks, and replaces a dead one`,
    async (t) => {
      const options = {
        ...drawPlan(1).options,
        nodes,
        network: calmNetwork,
        drift: [0, 0, 0],
        electionTimeoutMs: 1000,
        heartbeatIntervalMs: 100,
        preferredLeader: null,
        loadMs: 1000,
        pauseMs: 200,
        producers: 1,
        consumers: 1,
      };
      const slowDisks = { syncMs: 2500, fast: 0, crash: true };
      const { failure, effects } = await run({ seed: 7, options, faults: [], slowDisks });
      t.is(failure, undefined);
      t.is(effects.get('leader elected'), 2);
    },
  );
