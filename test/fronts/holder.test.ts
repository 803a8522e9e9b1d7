import { once } from 'node:events';
import test from 'ava';
import { done, refused } from '../../src/errors/outcome.ts';
import { Holder } from '../../src/fronts/holder.ts';
import { systemClock } from '../../src/runtime/clock.ts';

test('the retry of a failed watch does not wait at the leader', async (t) => {
  const outcomes = [refused('NO_LEADER', 'no response'), done({ cursor: '1', revoked: [], held: undefined })];
  const polls: number[] = [];
  const holder = new Holder<string>({
    store: {
      clock: systemClock,
      ensureTopic: () => Promise.resolve(done(null)),
      watch({ pollMs }) {
        polls.push(pollMs);
        return Promise.resolve(outcomes.shift() ?? refused('POSITION_INVALID', 'restored'));
      },
    },
    brokerName: 'a',
    onRevoked: () => undefined,
    onFailed: () => undefined,
    onInternalError: () => undefined,
  });
  await once(holder.signal, 'abort');
  t.deepEqual(polls, [1000, 0, 1000]);
});
