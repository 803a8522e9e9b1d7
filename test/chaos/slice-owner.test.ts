import test from 'ava';
import { sliceOwner } from '../../chaos/checks/c28-slice-owner.ts';
import { Facts } from '../../chaos/checks/facts.ts';
import type { HistoryBuilder } from './support/builder.ts';
import { limits, start, testCases } from './support/cases.ts';

/** Records that a broker group has had no leader for the last `ms`. */
const outage = (history: HistoryBuilder, ms: number, bg = 'g1'): HistoryBuilder =>
  history.add({ p: 'outage-watch', ph: 'info', f: 'outage', bg, r: { ms } });

/** Broker group g0 stores `b`, whose slice g1 owns. */
const stored = (history: HistoryBuilder): HistoryBuilder =>
  history
    .inGroup('g0')
    .drain(['n1', 'n2', 'n3'], 0, ['b'])
    .segments('n1', 10, 'ff', { strays: ['b'] });

const quiet = (): HistoryBuilder => start().phase('heal');
const sent = (history: HistoryBuilder): HistoryBuilder => history.sent('p1', 'b', [0, 0]);
const open = (): HistoryBuilder => quiet().begin('p1', 'b');

testCases([
  {
    id: 'C28',
    name: 'a broker group takes a value of a slice that another one owns',
    bad: stored(sent(quiet())),
    nearMiss: stored(outage(sent(quiet()), 6_000)),
  },
  {
    id: 'C28',
    name: 'a value goes to the wrong broker group while a group other than its owner has no leader',
    bad: stored(outage(outage(sent(quiet()), 6_000, 'g2'), 6_000, 'g0')),
    nearMiss: stored(outage(outage(sent(quiet()), 6_000, 'g2'), 6_000, 'g1')),
  },
  {
    id: 'C28',
    name: 'a value goes to the wrong broker group after its owner has a leader again',
    bad: stored(sent(outage(quiet(), 6_000).wait(3_000))),
    nearMiss: stored(sent(outage(quiet(), 6_000).wait(1_000))),
  },
  {
    id: 'C28',
    name: 'a value goes to the wrong broker group as soon as its owner has lost its leader',
    bad: stored(outage(sent(quiet()).wait(19_500), 20_000)),
    nearMiss: stored(outage(sent(quiet()).wait(15_000), 20_000)),
  },
  {
    id: 'C28',
    name: 'a value of unknown outcome is in the wrong broker group, whose owner loses its leader later',
    bad: stored(outage(open().unknown('p1').wait(60_000), 6_000)),
    nearMiss: stored(outage(open().wait(60_000).unknown('p1'), 6_000)),
  },
  {
    id: 'C28',
    name: 'a send never ends, is in the wrong broker group, and only the final stop of its owner follows',
    bad: stored(outage(open().phase('drain').wait(6_000), 6_000)),
    nearMiss: stored(outage(open().wait(6_000), 6_000).phase('drain')),
  },
]);

test('check C28 does not count an excused send as a judged one', (t) => {
  const countsOf = (history: HistoryBuilder): unknown =>
    sliceOwner.run(new Facts(history.build()), limits).counts;
  t.deepEqual(countsOf(stored(outage(sent(quiet()), 6_000))), { sends: 0, excused: 1 });
  t.deepEqual(countsOf(stored(sent(quiet()))), { sends: 1, excused: 0 });
  t.deepEqual(countsOf(sent(quiet()).segments('n1', 10, 'ff')), { sends: 1, excused: 0 });
});
