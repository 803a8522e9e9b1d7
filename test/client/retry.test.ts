import test from 'ava';
import { retry } from '../../src/client/wire/retry.ts';
import { refused, unknown, type Outcome } from '../../src/errors/outcome.ts';

/** Retries until the outcomes are used up. */
function retryThrough(...outcomes: Outcome<never>[]): Promise<never> {
  const cluster = {
    get isClosed(): boolean {
      return outcomes.length === 0;
    },
  };
  const attempt = (): Promise<Outcome<never>> => Promise.resolve(outcomes.shift() ?? unknown('too many'));
  return retry(attempt, { timeoutMs: 60_000 }, { call: 'read', hooks: {}, cluster });
}

test('a timeout does not hide damaged data, but an unknown outcome or another refusal takes precedence', async (t) => {
  const damaged = refused('DATA_CORRUPT', 'the object a is missing');
  await t.throwsAsync(retryThrough(damaged, refused('NO_LEADER', 'too late')), { message: damaged.message });
  await t.throwsAsync(retryThrough(damaged, unknown('lost')), { code: 'OUTCOME_UNKNOWN' });
  await t.throwsAsync(retryThrough(damaged, refused('FORBIDDEN', 'denied')), { code: 'FORBIDDEN' });
});
