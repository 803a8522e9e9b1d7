import test from 'ava';
import { calmNetwork } from '../../../chaos/sim/platform/sim-network.ts';
import { drawPlan } from '../../../chaos/sim/plan.ts';
import { Simulation } from '../../../chaos/sim/simulation.ts';

const victims = { 'the leader': ['leader'], 'all brokers': [0, 1, 2] } as const;

for (const [name, targets] of Object.entries(victims))
  test.serial(
    `S15 no acknowledged message is lost if a growing segment fills the disk of ${name}`,
    async (t) => {
      const options = {
        ...drawPlan(1).options,
        nodes: 3,
        network: calmNetwork,
        drift: [0, 0, 0],
        segmentBytes: 1024 * 1024,
        loadMs: 10_000,
        pauseMs: 5,
        producers: 3,
      };
      const faults = [3000, 7000].flatMap((atMs) =>
        targets.map((target) => ({ atMs, kind: 'diskFull', target, amount: 2000 }) as const),
      );
      const { failure, effects } = await new Simulation({ seed: 7, options, faults }, { keepLines: 0 }).run();
      t.is(failure, undefined);
      t.true(effects.has('disk full in a segment'));
      t.true(effects.has('process exited'));
    },
  );
