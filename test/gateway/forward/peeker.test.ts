import test from 'ava';
import { done } from '../../../src/errors/outcome.ts';
import { detachedLimits } from '../../../src/gateway/call-limits.ts';
import type { LeaderCalls } from '../../../src/gateway/forward/leader-calls.ts';
import { Peeker } from '../../../src/gateway/forward/peeker.ts';
import { receive } from '../../../src/gateway/operations/receive.ts';
import type { ReceiveRequest } from '../../../src/store/api.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { receiveOf } from './harness.ts';

test('each attempt to lease messages is issued later than the retries of the previous one', async (t) => {
  const clock = new FakeClock();
  const issued: (number | undefined)[] = [];
  const calls = {
    hasLeader: () => true,
    call({ operation, request }: { readonly operation: unknown; readonly request: ReceiveRequest }) {
      if (operation !== receive) return Promise.resolve(done({ has: 'messages', queueId: 0 }));
      issued.push(request.issuedMs, receive.forRetry?.(request, 30).issuedMs);
      clock.advance(50);
      return Promise.resolve(done([]));
    },
  };
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the peeker uses only these methods
  const peeker = new Peeker(clock, calls as unknown as LeaderCalls);
  const holders = { groups: ['g0', 'g1'], type: undefined, incarnation: 1 };
  await peeker.receive({ ...receiveOf('t', 100), issuedMs: 1000 }, holders, detachedLimits(clock, 5000));
  t.deepEqual(issued, [1000, 1030, 1050, 1080]);
});
