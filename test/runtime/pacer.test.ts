import test from 'ava';
import { systemClock } from '../../src/runtime/clock.ts';
import { Pacer } from '../../src/runtime/pacer.ts';

test('a slice grows with the time that the event loop spends on other work, up to 10 ms', async (t) => {
  let nowMs = 0;
  const pacer = new Pacer({ ...systemClock, monotonicMs: () => nowMs });
  const sliceAfter = async (waitMs: number): Promise<number> => {
    const paused = pacer.pause();
    const startMs = (nowMs += waitMs);
    await paused;
    while (!pacer.isDue) nowMs += 1;
    return nowMs - startMs;
  };
  t.deepEqual(
    [await sliceAfter(0), await sliceAfter(20), await sliceAfter(500), await sliceAfter(1)],
    [2, 5, 10, 2],
  );
});
