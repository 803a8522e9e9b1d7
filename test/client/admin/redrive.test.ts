import test from 'ava';
import {
  redriveAll,
  type RedriveCounts,
  type RedrivePlan,
  type RedriveWorld,
} from '../../../src/client/admin/redrive.ts';
import { FlotillaError } from '../../../src/errors/flotilla-error.ts';
import type { Placed } from '../../../src/gateway/operations/operation.ts';
import type { RedriveRequest, RedriveResult } from '../../../src/model/dead-letters.ts';
import { formatRetryPolicy, parseRetryPolicy } from '../../../src/model/retry-policy.ts';

const queue = { group: 'g', topic: '%DLQ%g', brokerGroup: 'g0', queueId: 0, from: 10, end: 110, left: 100 };

class Fake {
  readonly requests: Placed<RedriveRequest>[] = [];
  readonly stop = new AbortController();
  readonly failures: FlotillaError[] = [];
  nowMs = 0;
  seen = 0;
  isGroupOnly = true;
  readonly world: RedriveWorld = {
    admin: {
      redrive: (request) => {
        this.requests.push(request);
        const failure = this.failures.shift();
        return failure === undefined ? Promise.resolve(this.#respond(request)) : Promise.reject(failure);
      },
    },
    signal: this.stop.signal,
    nowMs: () => this.nowMs,
    pause: (ms) => {
      this.nowMs += ms;
      return Promise.resolve();
    },
    onProgress: () => (this.seen += 1),
    timeoutMs: 1000,
  };

  #respond({ from, until, max }: Placed<RedriveRequest>): RedriveResult {
    const next = Math.min(from + max, until);
    return { moved: next - from, skipped: 0, next, problem: '', isGroupOnly: this.isGroupOnly };
  }

  async run(change: Partial<RedrivePlan> = {}): Promise<RedriveCounts> {
    const counts: RedriveCounts = { moved: 0, skipped: 0, problem: '', unsure: false };
    const plan = { queues: [queue], to: '', limit: Infinity, rate: Infinity, dryRun: false, ...change };
    await redriveAll(plan, counts, this.world);
    return counts;
  }
}

test('a redrive covers all messages that were there at its start, in steps', async (t) => {
  const fake = new Fake();
  t.like(await fake.run({ to: 'x', dryRun: true }), { moved: 100 });
  t.deepEqual(
    fake.requests.map(({ from, until, max }) => [from, until, max]),
    [
      [10, 110, 64],
      [74, 110, 64],
    ],
  );
  t.like(fake.requests[0], { topic: '%DLQ%g', brokerGroup: 'g0', queueId: 0, to: 'x', dryRun: true });
  t.is(fake.seen, 2);
});

test('the limit counts for all queues together', async (t) => {
  const fake = new Fake();
  const counts = await fake.run({ queues: [{ ...queue, end: 20 }, queue], limit: 70 });
  t.is(counts.moved, 70);
  t.deepEqual(
    fake.requests.map(({ max }) => max),
    [64, 60],
  );
});

test('a server that does not confirm a redrive to one group causes a warning', async (t) => {
  const fake = new Fake();
  fake.isGroupOnly = false;
  t.regex((await fake.run()).warning ?? '', /every consumer group.*finalize-upgrade/);
  for (const plan of [{ allGroups: true }, { to: 'x' }]) t.is((await fake.run(plan)).warning, undefined);
});

test('the rate is kept', async (t) => {
  const fake = new Fake();
  t.is((await fake.run({ rate: 20 })).moved, 100);
  t.is(fake.nowMs, 5000);
  t.true(fake.requests.every(({ max }) => max === 20));
});

test('Ctrl-C ends it after the current step', async (t) => {
  const fake = new Fake();
  const run = fake.run({ rate: 10 });
  fake.stop.abort();
  t.is((await run).moved, 10);
});

test('it retries a step while the broker is busy, and reports a lost response', async (t) => {
  const fake = new Fake();
  fake.failures.push(new FlotillaError('OVERLOADED', 'busy'), new FlotillaError('OUTCOME_UNKNOWN', 'lost'));
  t.deepEqual(await fake.run(), { moved: 100, skipped: 0, problem: '', unsure: true });
  t.is(fake.requests.length, 4);
});

test('it gives up after a while', async (t) => {
  const fake = new Fake();
  for (let i = 0; i < 100; i += 1) fake.failures.push(new FlotillaError('OVERLOADED', 'busy'));
  await t.throwsAsync(fake.run(), { message: 'busy' });
  t.is(fake.requests.length, 22);
  const other = new Fake();
  other.failures.push(new FlotillaError('NO_LEADER', 'nobody'));
  await t.throwsAsync(other.run(), { message: 'nobody' });
  t.is(other.requests.length, 1);
});

test('when it gives up after a lost response, the outcome is unknown', async (t) => {
  const fake = new Fake();
  fake.failures.push(new FlotillaError('OUTCOME_UNKNOWN', 'lost'));
  fake.failures.push(new FlotillaError('TOPIC_NOT_FOUND', 'no topic'));
  await t.throwsAsync(fake.run(), { code: 'OUTCOME_UNKNOWN', message: 'a response was lost: no topic' });
});

test('retry policies are read and written', (t) => {
  for (const text of ['1s,5s,10s', '250ms', '5s..2h*2', '100ms..1m*1.5'])
    t.is(formatRetryPolicy(parseRetryPolicy(text)), text);
  t.deepEqual(parseRetryPolicy('1500ms..1h*2.25'), {
    kind: 'exponential',
    initialMs: 1500,
    maxMs: 3_600_000,
    multiplier: 2.25,
  });
  for (const text of ['', '5', '1s,', '1s..2s', '1s..2*2', '*2', '1s..2s*x'])
    t.throws(() => parseRetryPolicy(text), { instanceOf: FlotillaError }, text);
});
