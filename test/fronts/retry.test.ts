import test from 'ava';
import { done, refused, unknown, type Outcome } from '../../src/errors/outcome.ts';
import { retry } from '../../src/fronts/retry.ts';
import type { CallLimits } from '../../src/gateway/api.ts';
import { systemClock, type Clock } from '../../src/runtime/clock.ts';
import { writeQueueFull } from '../../src/store/leader/refusals.ts';

function outcomeAfter(...failures: Outcome<null>[]): Promise<Outcome<null>> {
  const limits = { timeoutMs: 0, graceMs: () => 60_000, signal: new AbortController().signal };
  return retry(systemClock, () => Promise.resolve(failures.shift() ?? done(null)), limits);
}

test('only an unknown outcome extends the timeout', async (t) => {
  const noLeader = refused('NO_LEADER', 'no leader');
  t.is(await outcomeAfter(noLeader), noLeader);
  t.deepEqual(await outcomeAfter(unknown('slow'), noLeader), done(null));
});

test('each attempt lets a leader that responds use all the remaining time', async (t) => {
  const clock: Clock = { ...systemClock, monotonicMs: () => 0 };
  const outcomes: Outcome<null>[] = [unknown('slow')];
  const waits: number[][] = [];
  const call = ({ deadlineMs, graceMs = 0 }: CallLimits): Promise<Outcome<null>> => {
    waits.push([deadlineMs, deadlineMs + graceMs]);
    return Promise.resolve(outcomes.shift() ?? done(null));
  };
  await retry(clock, call, { timeoutMs: 8000, graceMs: () => 22_000, signal: new AbortController().signal });
  t.deepEqual(waits, [
    [2500, 8000],
    [2500, 30_000],
  ]);
});

test('a shed send is retried beyond the timeout, unlike other refusals', async (t) => {
  let nowMs = 0;
  const clock: Clock = { ...systemClock, monotonicMs: () => nowMs };
  const after = (failure: Outcome<null>): Promise<Outcome<null>> => {
    const failures = [failure, failure];
    const call = (): Promise<Outcome<null>> => {
      nowMs += 5000;
      return Promise.resolve(failures.shift() ?? done(null));
    };
    return retry(clock, call, { timeoutMs: 8000, signal: new AbortController().signal });
  };
  const full = refused('OVERLOADED', 'too many requests are pending');
  t.is(await after(full), full);
  t.deepEqual(await after(writeQueueFull('orders')), done(null));
});
