import { setTimeout as sleep } from 'node:timers/promises';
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

test('an overloaded server gets no retry that has less time than the refused attempt took', async (t) => {
  let attempts = 0;
  const attempt = async (): Promise<Outcome<never>> => {
    attempts += 1;
    await sleep(120);
    return refused('OVERLOADED', 'the write queue is full');
  };
  const hooks = { repeated: () => t.fail() };
  await t.throwsAsync(retry(attempt, { timeoutMs: 200 }, { call: 'send', hooks }), { code: 'OVERLOADED' });
  t.is(attempts, 1);
});
