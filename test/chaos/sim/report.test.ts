import test from 'ava';
import { Totals } from '../../../chaos/sim/runs/report.ts';
import type { SimResult } from '../../../chaos/sim/simulation.ts';

const result: SimResult = {
  failure: undefined,
  digest: '',
  events: 1,
  simulatedMs: 1,
  acknowledged: 1,
  effects: new Map(),
  marks: new Map([['splitVote', 7]]),
  trace: [],
};

test('the report counts runs per mark, and lists the marks of other tests apart from the missed ones', (t) => {
  const totals = new Totals();
  totals.add(result);
  totals.add(result);
  const report = totals.lines().join('\n');
  t.regex(report, /^ {2}splitVote +2$/m);
  t.regex(report, /^ {2}packRepeatsSingles: test\/store\/packs\.test\.ts$/m);
  t.regex(report, /^never reached: .*\blearnerVotes\b/m);
  t.notRegex(report, /^never reached: .*\b(packRepeatsSingles|splitVote)\b/m);
});
