import test from 'ava';
import { logExpensiveFilters } from '../../../src/broker/expensive-filter-log.ts';
import { assert } from '../../../src/errors/flotilla-error.ts';
import { compileFilter } from '../../../src/model/filter/filter-cache.ts';
import type { FilterExpression, MessageFilter } from '../../../src/model/filter/message-filter.ts';
import { Meter } from '../../../src/model/filter/meter.ts';
import { FilterLoad, type FilterOwner } from '../../../src/model/filter/filter-load.ts';
import { FilterScheduler } from '../../../src/model/filter/filter-scheduler.ts';
import { message } from '../../store/support.ts';
import * as fc from '../../support/fast-check.ts';
import { seed } from '../../support/seed.ts';

function filterOf(expression: string, kind: FilterExpression['kind'] = 'sql'): MessageFilter {
  const { matcher } = compileFilter({ kind, expression });
  assert(matcher !== undefined, 'the filter matches everything');
  return matcher;
}

const words = (count: number): MessageFilter =>
  filterOf(Array.from({ length: count }, (_, i) => `text CONTAINS 'w${i}.'`).join(' OR '));
const recordOf = (text: string): Buffer => message({ id: 'm', properties: { text } });
/** Each term costs 40,000 work units for this record. */
const long = recordOf('x'.repeat(10_000));
const owner = { user: 'ann', topic: 'orders', group: 'workers' };

class Loop {
  readonly scheduler: FilterScheduler;
  isClosed = false;
  readonly #pending: (() => void)[] = [];

  constructor(turnUnits?: number) {
    const turns = { soon: (run: () => void) => void this.#pending.push(run), isClosed: () => this.isClosed };
    this.scheduler = new FilterScheduler(turns, undefined, turnUnits);
  }

  async turns(count: number): Promise<void> {
    for (let turn = 0; turn < count; turn++) {
      for (const run of this.#pending.splice(0)) run();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Starts an endless scan, and returns the number of its evaluations so far. */
  scan(filter: MessageFilter, change: Partial<FilterOwner>): { count: number } {
    const share = this.scheduler.share({ ...owner, ...change });
    const tested = { count: 0 };
    const run = async (): Promise<never> => {
      for (; ; tested.count++) {
        const isMatch = share.matches(filter, long);
        if (isMatch instanceof Promise) await isMatch;
      }
    };
    void run();
    return tested;
  }
}

test('an interrupted evaluation always advances, and has the result of an uninterrupted one', (t) => {
  t.log(`seed ${seed}`);
  const term = fc.constantFrom("text LIKE '%a%'", "text NOT LIKE '_b%'", "text CONTAINS 'ca'", "no LIKE '%'");
  const clause = fc.tuple(fc.constantFrom('AND', 'OR', 'AND NOT', 'OR NOT'), term);
  const texts = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 4 });
  const agrees = fc.property(term, fc.array(clause, { maxLength: 8 }), texts, (first, rest, text) => {
    const filter = filterOf([first, ...rest.flat()].join(' '));
    const meter = new Meter();
    for (let attempt = 0; attempt <= rest.length; attempt++) {
      meter.allow(0);
      const isMatch = filter.matches(recordOf(text), meter);
      if (!meter.isInterrupted) return isMatch === filter.matches(recordOf(text));
    }
    return false;
  });
  t.notThrows(() => fc.assert(agrees, { seed, numRuns: 300 }));
});

test('one expensive evaluation is spread over several turns', async (t) => {
  const loop = new Loop();
  const results: boolean[] = [];
  const isMatch = loop.scheduler.share(owner).matches(words(400), recordOf(`${'x'.repeat(10_000)}w399.`));
  void Promise.resolve(isMatch).then((result) => results.push(result));
  await loop.turns(6);
  t.deepEqual(results, []);
  await loop.turns(3);
  t.deepEqual(results, [true]);
  t.like(loop.scheduler.load, { deferred: 1, expensive: 1 });
});

test('many expensive scans share one budget, and a cheap filter does not wait for them', async (t) => {
  const loop = new Loop();
  const filter = words(10);
  const scans = Array.from({ length: 100 }, (_, i) => loop.scan(filter, { group: `g${i}` }));
  await loop.turns(4);
  t.true(scans.reduce((sum, { count }) => sum + count, 0) <= 25);
  t.true(loop.scheduler.share(owner).matches(filterOf('text IS NOT NULL'), long));
  await loop.turns(50);
  t.true(scans.every(({ count }) => count > 0));
});

for (const others of [3, 100])
  test(`a user with one scan gets as much time as a user with ${others}`, async (t) => {
    const loop = new Loop();
    const filter = words(1);
    const many = Array.from({ length: others }, (_, i) => loop.scan(filter, { group: `g${i}` }));
    const one = loop.scan(filter, { user: 'bob' });
    await loop.turns(40);
    const total = many.reduce((sum, { count }) => sum + count, one.count);
    t.true(one.count > 0.35 * total && one.count < 0.65 * total, `${one.count} of ${total}`);
  });

test('a retry gets the result of a slow evaluation without repeating it', async (t) => {
  const loop = new Loop(1);
  const filter = words(70);
  void loop.scheduler.share(owner).matches(filter, long);
  await loop.turns(70);
  const share = loop.scheduler.share(owner);
  const retry = share.matches(filter, Buffer.from(long));
  await loop.turns(1);
  t.true(share.isSpent);
  t.false(await retry);
  const other = share.matches(filter, recordOf(`${'x'.repeat(9997)}w0.`));
  await loop.turns(1);
  t.true(await other);
});

test('a waiting evaluation fails when its leader resigns', async (t) => {
  const loop = new Loop(1);
  const waiting = Promise.resolve(loop.scheduler.share(owner).matches(words(5), long));
  loop.isClosed = true;
  await Promise.all([t.throwsAsync(waiting, { code: 'NOT_LEADER' }), loop.turns(1)]);
});

test('an MQTT filter is charged for the searched branches that do not match', (t) => {
  const filters = Array.from({ length: 256 }, (_, i) =>
    Array.from({ length: 8 }, (_unused, bit) => ((i >> bit) & 1 ? '+' : 'a')).join('/'),
  );
  const meter = new Meter();
  const record = message({ id: 'm', keys: ['a/a/a/a/a/a/a/a/a'] });
  t.false(filterOf(filters.join('\n'), 'mqtt').matches(record, meter));
  t.true(meter.spent > 30_000);
});

test('the log names the owner of an expensive filter once in ten minutes', (t) => {
  const load = new FilterLoad();
  const lines: unknown[] = [];
  let nowMs = 0;
  const logger = { warn: (fields: object) => void lines.push(fields) };
  logExpensiveFilters(load, { clock: { monotonicMs: () => nowMs }, logger });
  for (nowMs of [0, 599_999, 600_000]) load.recordExpensive(owner);
  t.deepEqual(lines, [owner, owner]);
});
