import test from 'ava';
import { drawPlan, type SimPlan } from '../../../chaos/sim/plan.ts';
import { Shrinker } from '../../../chaos/sim/runs/shrink.ts';
import { Simulation, type SimResult } from '../../../chaos/sim/simulation.ts';

const { options } = drawPlan(1);
const crash = { kind: 'crash', target: 'leader', amount: 300 } as const;
/** Leaders of all broker groups die, one after the other. */
const plan: SimPlan = {
  seed: 1,
  options: { ...options, nodes: 3, producers: 2, consumers: 2, forwarding: true, loadMs: 3000 },
  faults: [{ ...crash, atMs: 500 }],
  further: [
    { nodes: 3, faults: [{ ...crash, atMs: 1000 }] },
    { nodes: 1, faults: [{ ...crash, atMs: 1500 }] },
  ],
};

async function run(): Promise<SimResult> {
  return new Simulation(plan, { keepLines: 0 }).run();
}

test.serial('shared topics keep their guarantees through any gateway', async (t) => {
  const { failure, effects, digest } = await run();
  t.is(failure, undefined);
  t.is(effects.get('crash'), 3);
  t.is(effects.get('slices moved'), 1);
  t.true((effects.get('stored through another broker group') ?? 0) > 0);
  t.is((await run()).digest, digest, 'a run is deterministic');
});

test.serial(
  'a FIFO topic of several broker groups gets more queues under load, and keeps its order',
  async (t) => {
    // With this seed, the topic that all groups share is a FIFO topic.
    const { failure, effects, marks } = await new Simulation({ ...plan, seed: 5 }, { keepLines: 0 }).run();
    t.is(failure, undefined);
    t.is(effects.get('queues added'), 1);
    t.true((marks.get('gateHeldBack') ?? 0) > 0, 'new queues waited for old ones');
  },
);

test.serial(
  'a fallback group stores the messages of one that is down, without loss or duplicates',
  async (t) => {
    const away = { kind: 'loseGroup', target: 0, atMs: 500, amount: 14_000 } as const;
    const further = [{ nodes: 1, faults: [away] }];
    const long = { ...plan, options: { ...plan.options, loadMs: 18_000, pauseMs: 150 }, faults: [], further };
    const { failure, marks } = await new Simulation(long, { keepLines: 0 }).run();
    t.is(failure, undefined);
    t.true((marks.get('groupStoodInFor') ?? 0) > 0, 'other groups accepted its messages');
    t.true((marks.get('groupReturned') ?? 0) > 0, 'it was back before the end');
  },
);

test.serial('shrinking the plan of a failed run removes unneeded broker groups', async (t) => {
  const sabotage = ['quorum-1'] as const;
  const limits = { runsMax: 2, sabotage, onProgress: () => undefined };
  t.deepEqual((await Shrinker.shrink(plan, 'I21', limits)).further, []);
});

test.serial(
  'a broker group is drained and undrained under load: its slices move, and nothing is lost',
  async (t) => {
    for (const amount of [0, 1500]) {
      const drain = { kind: 'drainGroup', target: 0, atMs: 1500, amount } as const;
      const drained = { ...plan, faults: [], further: [{ nodes: 3, faults: [drain] }] };
      const { failure, effects } = await new Simulation(drained, { keepLines: 0 }).run();
      t.is(failure, undefined);
      t.is(effects.get('broker group draining'), 1);
      t.is(effects.get('broker group open'), amount === 0 ? undefined : 1);
    }
  },
);

test.serial('a leaving broker group migrates its pending messages and then retires', async (t) => {
  const decommission = { kind: 'decommission', target: 0, atMs: 1500, amount: 0 } as const;
  const crashes = [2000, 3000].map((atMs) => ({ ...crash, atMs }));
  // With this seed the topic that all groups share has delayed messages.
  const leaving = {
    ...plan,
    seed: 4,
    faults: [],
    further: [{ nodes: 3, faults: [decommission, ...crashes] }],
  };
  const { failure, effects, marks } = await new Simulation(leaving, { keepLines: 0 }).run();
  t.is(failure, undefined);
  t.is(effects.get('broker group leaving'), 1);
  t.is(effects.get('broker group retired'), 1);
  t.true((marks.get('waitingCarried') ?? 0) > 0);
  t.true((marks.get('delaysPagedIn') ?? 0) > 0);
});
