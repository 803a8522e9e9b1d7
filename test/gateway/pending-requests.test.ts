import test from 'ava';
import { detachedLimits } from '../../src/gateway/call-limits.ts';
import { PendingRequests } from '../../src/gateway/classic/pending-requests.ts';
import { systemClock } from '../../src/runtime/clock.ts';

test('a gateway limits its pending requests in total and per topic, and a finished request frees its place', (t) => {
  const requests = new PendingRequests(systemClock, () => t.fail('no request is registered'));
  const signal = { aborted: false, addEventListener: () => undefined, removeEventListener: () => undefined };
  const limits = { ...detachedLimits(systemClock, 600_000), signal };
  const opened = Array.from({ length: 50_000 }, () => requests.open('a', limits));
  t.like(requests.open('a', limits), { code: 'OVERLOADED' });
  opened.push(...Array.from({ length: 12_500 }, () => requests.open('b', limits)));
  t.true(opened.every(({ kind }) => kind === 'done'));
  t.like(requests.open('c', limits), { code: 'OVERLOADED' });
  for (const one of opened) if (one.kind === 'done') one.value[Symbol.dispose]();
  const next = requests.open('a', limits);
  t.is(next.kind, 'done');
  if (next.kind === 'done') next.value[Symbol.dispose]();
});
