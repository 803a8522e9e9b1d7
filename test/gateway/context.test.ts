import test from 'ava';
import type { CallContext } from '../../src/fronts/rocketmq5/context.ts';
import { operationLimits } from '../../src/gateway/call-limits.ts';
import { systemClock } from '../../src/runtime/clock.ts';

function secondsFor(clientSeconds: number, bytes?: number): number {
  const now = performance.now();
  const deadlineMs = now + clientSeconds * 1000;
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- all that is read of it
  const context = { deadlineMs, cancellation: new AbortController().signal } as unknown as CallContext;
  return Math.round((operationLimits(systemClock, context, bytes).deadlineMs - now) / 1000);
}

test('a large message gets enough time for a slow link if the client deadline allows it', (t) => {
  const bytes = 2_500_000;
  t.is(secondsFor(120), 10);
  t.is(secondsFor(120, bytes), 50);
  t.is(secondsFor(5, bytes), 5);
  t.is(secondsFor(Infinity, bytes), 43);
});
