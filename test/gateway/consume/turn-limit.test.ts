import { setImmediate } from 'node:timers/promises';
import test from 'ava';
import { TurnLimit } from '../../../src/gateway/receive/turn-limit.ts';

test('work beyond the limit runs in later turns, in order, however heavy it is', async (t) => {
  const limit = new TurnLimit(4);
  const ran: number[] = [];
  for (const [at, weight] of [2, 2, 100, 3, 1, 1].entries())
    if (limit.admit(weight)?.then(() => ran.push(at)) === undefined) ran.push(at);
  for (const expected of [[0, 1], [2], [3, 4], [5]]) {
    t.deepEqual(ran.splice(0), expected);
    await setImmediate();
  }
  t.is(limit.admit(1), undefined);
});
