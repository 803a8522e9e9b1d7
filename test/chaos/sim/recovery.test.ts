import test from 'ava';
import { drawPlan, type SimPlan } from '../../../chaos/sim/plan.ts';
import { calmNetwork } from '../../../chaos/sim/platform/sim-network.ts';
import { LostOffsets } from '../../../src/store/leader/classic/lost-offsets.ts';
import { QueueProgress } from '../../../src/store/consumers/progress.ts';
import { run } from './seeds.ts';

const light = { nodes: 3, producers: 1, loadMs: 200, forgottenAcks: 0, network: calmNetwork };
const plan: SimPlan = { seed: 42, options: { ...drawPlan(1).options, ...light }, faults: [], recovery: true };

test.serial(
  'C44 consumers that keep running through a forced recovery receive every new message',
  async (t) => {
    const { failure, effects } = await run(plan);
    t.is(failure, undefined);
    t.true(effects.has('recovery: classic consumer moved back'));
  },
);

for (const [prototype, method] of [
  [QueueProgress.prototype, 'beginHistory'],
  [LostOffsets.prototype, 'safeOffset'],
] as const)
  test.serial(`C44 fails without ${prototype.constructor.name}.${method}`, async (t) => {
    const original: unknown = Reflect.get(prototype, method);
    t.teardown(() => void Reflect.set(prototype, method, original));
    Reflect.set(prototype, method, () => undefined);
    t.is((await run(plan)).failure?.id, 'C44');
  });
