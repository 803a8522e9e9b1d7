import test from 'ava';
import type { SimResult } from '../../../chaos/sim/simulation.ts';
import { takeCensus } from '../../../chaos/sim/year/census.ts';
import { dayMs, drawYear, type YearPlan } from '../../../chaos/sim/year/plan.ts';
import { YearRun } from '../../../chaos/sim/year/year-run.ts';
import { retentionSabotageKinds } from '../../../src/config/sabotage.ts';
import type { Sabotage } from '../../../src/config/types.ts';

function run(plan: YearPlan, ...sabotage: Sabotage[]): Promise<SimResult> {
  return new YearRun(plan, { keepLines: 0, sabotage }).run();
}

/** The cheapest kind of year: one broker, no faults and no flood. It has no `maxBytes`, so only the disk limits the log. */
function smallYear(changes: Partial<YearPlan>): YearPlan {
  const { options, ...plan } = drawYear(1);
  const retention = { ...options.retention, maxBytes: Number.MAX_SAFE_INTEGER };
  return {
    ...plan,
    options: { ...options, nodes: 1, retention },
    faultyShare: 0,
    floodDay: Infinity,
    ...changes,
  };
}

test.serial(
  'three brokers keep their guarantees through a year of careless operation and faults',
  async (t) => {
    const { failure, effects, simulatedMs } = await run(drawYear(1));
    t.is(failure, undefined, 'npm run sim -- --year --seed 1');
    t.true(simulatedMs > 365 * dayMs);
    const discarding = ['%DLQ%billing', 'metrics', 'offers', 'prices', 'unread'];
    for (const effect of [
      'backlog refused',
      'burst',
      'queue files read',
      'power loss while writing to /queues/',
      'device received a waiting message',
      ...discarding.map((topic) => `discards reported: ${topic}`),
    ])
      t.true(effects.has(effect), effect);
  },
);

type Finding = readonly [check: string, text: RegExp, plan: Partial<YearPlan>];
const findings: Readonly<Record<(typeof retentionSabotageKinds)[number], Finding>> = {
  'drop-before-sync': ['C41', /queue file/, { faultyShare: 1 }],
  'hold-floor': ['C47', /send/, { floodDay: 0 }],
  'keep-queue-files': ['C48', /the disk of b0/, {}],
  'keep-expired-sessions': ['C49', /SessionTable/, {}],
  'leak-holders': ['C50', /Holders\.#holders/, {}],
  'silent-discards': ['C51', /0 were reported/, {}],
};

for (const sabotage of retentionSabotageKinds) {
  const [check, text, changes] = findings[sabotage];
  test.serial(`${check} detects ${sabotage}`, async (t) => {
    const { failure } = await run(smallYear(changes), sabotage);
    t.is(failure?.id, check, failure?.text);
    t.regex(failure?.text ?? '', text);
  });
}

test('a census finds collections behind private fields and cycles, and skips excluded objects', (t) => {
  const excluded = { items: [1, 2, 3, 4] };
  class Table {
    readonly #rows = new Map([
      ['a', { owner: this, tags: new Set([1, 2, 3]), data: Buffer.alloc(7), excluded }],
    ]);
    get size(): number {
      return this.#rows.size;
    }
  }
  const { sizes, bufferBytes } = takeCensus(new Table(), (value) => value === excluded);
  t.deepEqual(Object.fromEntries(sizes), { 'Table.#rows': 1, 'Table.#rows[].tags': 3 });
  t.is(bufferBytes, 7);
});
