import test from 'ava';
import { runSeed } from './scenario.ts';
import { VirtualTime } from './virtual-time.ts';

/** `SDK_MODEL_SEEDS=1..2000` runs other seeds. */
const [first = 1, last = first] = (process.env['SDK_MODEL_SEEDS'] ?? '1..100').split('..').map(Number);

test('consumers keep their invariants with slow, blocking, throwing and hanging handlers', async (t) => {
  const time = new VirtualTime();
  for (let seed = first; seed <= last; seed += 1)
    await t.notThrowsAsync(runSeed(time, seed), `SDK_MODEL_SEEDS=${seed}`);
});
