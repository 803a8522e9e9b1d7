import test from 'ava';
import { done, refused, refusedAtLimit, unknown, type Outcome } from '../../../src/errors/outcome.ts';
import { storeOneWay } from '../../../src/fronts/remoting/produce/one-way.ts';
import type { CallLimits } from '../../../src/gateway/api.ts';
import { systemClock, type Clock } from '../../../src/runtime/clock.ts';
import { awaitingMeasurement } from '../../../src/store/leader/prefix-quotas/prefix-quotas.ts';
import { writeQueueFull } from '../../../src/store/leader/refusals.ts';

const gatewayFull = refused('OVERLOADED', 'too many requests for topic t are pending in this gateway');
const limits = { signal: new AbortController().signal };

/** Fails the first attempts of a one-way send. Each attempt takes 25 s. */
function outcomeAfter(...failures: Outcome<null>[]): Promise<Outcome<null>> {
  let nowMs = 0;
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => nowMs,
    after: (_ms, run) => systemClock.after(0, run),
  };
  const send = (): Promise<Outcome<null>> => {
    nowMs += 25_000;
    return Promise.resolve(failures.shift() ?? done(null));
  };
  return storeOneWay(clock, send, limits);
}

test('a one-way send is retried for a minute while the gateway or the leader is busy', async (t) => {
  t.deepEqual(await outcomeAfter(gatewayFull, awaitingMeasurement), done(null));
  t.is(await outcomeAfter(gatewayFull, gatewayFull, gatewayFull), gatewayFull);
});

test('a one-way send is retried for as long as the write queue is full', async (t) => {
  const full = writeQueueFull('t');
  t.deepEqual(await outcomeAfter(full, full, full, full, gatewayFull), done(null));
});

test('a one-way send is not retried at a configured limit, or if it may be stored', async (t) => {
  for (const failure of [refusedAtLimit('limits.delays', 'OVERLOADED', 'full'), unknown('no response')])
    t.is(await outcomeAfter(failure), failure);
});

test('a one-way send that has waited in the write queue may still wait for the next leader', async (t) => {
  const send = ({ leaderWaitMs }: CallLimits): Promise<Outcome<unknown>> =>
    Promise.resolve(done(leaderWaitMs));
  t.deepEqual(await storeOneWay(systemClock, send, limits), done(undefined));
});
