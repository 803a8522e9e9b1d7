import test from 'ava';
import { Window } from '../../../src/client/consumer/prefetch/window.ts';
import { defaultLimits } from '../../../src/store/limits.ts';

const capacity = 16;

/** Runs handlers that finish every message at once, and returns the largest number of messages requested at one time. */
function largestPrefetch({ roundMs, isAwaited }: { roundMs: number; isAwaited: boolean }): number {
  const window = new Window({ capacity, prefetch: undefined, reserve: 0 });
  let largest = 0;
  for (let round = 0; round < 20; round += 1) {
    window.grant(capacity, round * roundMs);
    const { credit } = window;
    largest = Math.max(largest, credit);
    window.arrived(credit, 0, isAwaited);
    for (let taken = 0; taken < credit; taken += 1) window.taken(0);
  }
  return largest;
}

for (const [cause, load] of Object.entries({
  'handlers wait for messages': { roundMs: 0, isAwaited: true },
  'handlers are fast': { roundMs: 50, isAwaited: false },
}))
  test(`the prefetch grows to 16,384 messages and stays below a queue's lease limit if ${cause}`, (t) => {
    const largest = largestPrefetch(load);
    t.is(largest, 16_384 + capacity);
    t.true(largest < defaultLimits.maxLeasesPerQueue);
  });
