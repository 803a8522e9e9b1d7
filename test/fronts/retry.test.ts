import test from 'ava';
import { done, refused, unknown, type Outcome } from '../../src/errors/outcome.ts';
import { retry } from '../../src/fronts/retry.ts';
import { systemClock } from '../../src/runtime/clock.ts';

function outcomeAfter(...failures: Outcome<null>[]): Promise<Outcome<null>> {
  const limits = { timeoutMs: 0, graceMs: () => 60_000, signal: new AbortController().signal };
  return retry(systemClock, () => Promise.resolve(failures.shift() ?? done(null)), limits);
}

test('only an unknown outcome extends the timeout', async (t) => {
  const noLeader = refused('NO_LEADER', 'no leader');
  t.is(await outcomeAfter(noLeader), noLeader);
  t.deepEqual(await outcomeAfter(unknown('slow'), noLeader), done(null));
});
