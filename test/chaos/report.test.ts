import test from 'ava';
import { factsOf } from '../../chaos/checks/facts.ts';
import { judgeFacts } from '../../chaos/checks/run-checks.ts';
import type { HistoryEvent } from '../../chaos/history/events.ts';
import { faultNeeds } from '../../chaos/host/catalog.ts';
import { quantile } from '../../chaos/report/impact.ts';
import { htmlOf } from '../../chaos/report/html/page.ts';
import {
  reportContentOf,
  type ReportContent,
  type HistoryAnalysis,
} from '../../chaos/report/report-content.ts';
import { nodes, type HistoryBuilder } from './support/builder.ts';
import { limits, start } from './support/cases.ts';
import { LongRun, type MadeFault } from './support/long-run.ts';

function contentFrom(events: readonly HistoryEvent[]): ReportContent {
  const facts = factsOf(events);
  const settings = { profile: 'kill-leader', seed: 7 };
  return reportContentOf({ events, facts, report: judgeFacts(facts, limits), settings });
}

function analyze(history: HistoryBuilder): HistoryAnalysis {
  const { analysis } = contentFrom(history.build());
  if (analysis === undefined) throw new Error('the history is malformed');
  return analysis;
}

const pageOf = (history: HistoryBuilder): string => htmlOf(contentFrom(history.build()));
const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);

test('a report counts messages by send outcome, at the time of the response', (t) => {
  const history = start()
    .phase('load')
    .sent('p1', 'a', [0, 0])
    .wait(1000)
    .begin('p1', 'b', 'c')
    .refuse('p1')
    .begin('p1', 'd')
    .unknown('p1')
    .poll('g', 'a', [0, 0])
    .drain(nodes, 0, ['a']);
  const { totals, timeline } = analyze(history);
  t.deepEqual(totals, { acknowledged: 1, refused: 2, unknown: 1, received: 1 });
  const { steps, stepMs } = timeline;
  t.is(steps[0]?.acknowledged, 1);
  t.is(steps[0]?.worstMs, 1);
  const late = steps.slice(Math.floor(900 / stepMs));
  t.is(sum(late.map(({ refused }) => refused)), 2);
  t.is(sum(late.map(({ acknowledged }) => acknowledged)), 0);
  t.true(late.every(({ medianMs }) => medianMs === undefined));
});

test('a group lags by what is acknowledged, wanted and not received', (t) => {
  const history = start()
    .wants('g', 'x')
    .sentAs('p1', 'a', [0, 0], { kind: 'x' })
    .sentAs('p1', 'b', [0, 1], { kind: 'x' })
    .sentAs('p1', 'c', [0, 2], { kind: 'other' })
    .wait(500)
    .poll('g', 'a', [0, 0])
    .poll('g', 'a', [0, 0])
    .wait(500)
    .drain(nodes, 0, ['a', 'b', 'c']);
  const { timeline } = analyze(history);
  const lag = timeline.lag.get('g') ?? [];
  t.is(lag[0], 2);
  t.is(lag.at(-1), 1);
});

test('the timeline of a run of hours has a bounded number of steps', (t) => {
  const history = start()
    .sent('p1', 'a', [0, 0])
    .wait(10 * 3_600_000)
    .sent('p1', 'b', [0, 1]);
  const { timeline } = analyze(history.drain(nodes, 0, ['a', 'b']));
  t.true(timeline.steps.length <= 401, `${timeline.steps.length} steps`);
  t.is(sum(timeline.steps.map(({ acknowledged }) => acknowledged)), 2);
});

test('the cost of a fault is the longest time without an acknowledgement that overlaps it', (t) => {
  const history = start()
    .phase('load')
    .sent('p1', 'a', [0, 0])
    .wait(3000)
    .sent('p1', 'b', [0, 1])
    .kill('n1', false)
    .sent('p1', 'c', [0, 2])
    .add({ p: 'nemesis', ph: 'inv', f: 'nemesis', kind: 'network', v: ['isolate'] })
    .wait(400)
    .begin('p2', 'x')
    .refuse('p2')
    .wait(298)
    .sent('p1', 'd', [0, 3])
    .wait(200)
    .sent('p1', 'e', [0, 4])
    .add({ p: 'nemesis', ph: 'ok', f: 'nemesis', r: { effective: true, evidence: '9 packets taken' } })
    .phase('heal')
    .drain(nodes, 0, ['a', 'b', 'c', 'd', 'e']);
  const { impact } = analyze(history);
  t.deepEqual(
    impact.kinds.map(({ name, family, injected, effective }) => [family, name, injected, effective]),
    [
      ['process', 'kill-leader', 1, 0],
      ['network', 'isolate', 1, 1],
    ],
  );
  const [kill, isolate] = impact.faults;
  t.is(kill?.pauseMs, 4, 'not the pause before it');
  t.is(Math.round(isolate?.pauseMs ?? 0), 703);
  t.is(isolate?.evidence, '9 packets taken');
  t.deepEqual(impact.kinds[0]?.pausesMs, [], 'a fault without effect costs nothing');
  t.deepEqual(
    impact.pauses.map(({ from, to }) => Math.round((to - from) / 1e6)),
    [3002, 703],
  );
});

test('a fault that never ended is reported as one without effect', (t) => {
  const history = start().sent('p1', 'a', [0, 0]).drain(nodes, 0, ['a']);
  const { impact } = analyze(history.add({ p: 'x', ph: 'inv', f: 'nemesis', v: ['kill'], node: 'n1' }));
  t.like(impact.faults[0], { name: 'kill', endedAt: Infinity, effective: false });
});

test('a quantile is a value that was measured', (t) => {
  const sorted = [1, 4, 6, 9];
  t.deepEqual(
    [0, 0.5, 0.9, 1].map((part) => quantile(sorted, part)),
    [1, 4, 9, 9],
  );
  t.is(quantile([], 0.5), undefined);
});

test('a violation is shown with its lines, the history of its message and the faults around them', (t) => {
  const history = start().sent('p1', 'a', [0, 0]).kill('n1').sent('p1', 'b', [0, 1]).wait(9000);
  for (let i = 0; i < 9; i++) history.sent('p2', `c${i}`, [1, i]);
  const { violations } = analyze(history.poll('g', 'b', [0, 1]).drain(nodes, 0, ['a']));
  const lost = violations.find(({ check, text }) => check === 'C1' && text.startsWith('b,'));
  const shown = lost?.excerpt ?? [];
  t.true(lost?.events.every((line) => shown.some(({ event, isHit }) => isHit && event.i === line)));
  t.true(shown.some(({ event }) => event.f === 'nemesis'));
  t.true(
    shown.some(({ event }) => event.i === 1),
    'what the same process did before',
  );
  t.true(
    shown.some(({ event }) => event.f === 'poll' && event.ph === 'ok'),
    'who received it',
  );
  t.false(shown.some(({ event }) => event.p === 'p2'));
});

test('a large read shows only the relevant values', (t) => {
  const values = Array.from({ length: 300 }, (_, i) => `v${i}`);
  const { violations } = analyze(start().sent('p1', 'v7', [0, 8]).drain(nodes, 0, values));
  const lost = violations.find(({ check }) => check === 'C1');
  const drain = lost?.excerpt.find(({ event }) => event.f === 'drain');
  t.deepEqual(drain?.event.r, { floor: 0, off: [7], v: ['v7'] });
  t.is(drain?.omitted, 299);
});

test('the report page is one file that loads nothing, whatever texts the history holds', (t) => {
  const hostile = `</pre><script>alert("1")</script>&'`;
  const page = pageOf(start().sent(hostile, hostile, [0, 0]).kill(hostile).drain(nodes, 0, []));
  t.false(page.includes('<script'));
  t.true(page.includes('&lt;script&gt;'));
  t.notRegex(page, /(?:src|href)="(?!#)/u, 'nothing is loaded');
  t.notRegex(page, /url\(|@import|https?:/u);
  t.regex(page, /<h1>VIOLATED<\/h1>/u);
  t.regex(page, /1 of 1<\/b> <span>faults took effect/u);
});

test('every link of the report page leads to a place on it', (t) => {
  const history = start().phase('load').sent('p1', 'a', [0, 0]).kill('n1').sent('p1', 'b', [0, 1]);
  const page = pageOf(history.phase('heal').drain(nodes, 0, ['a']));
  const links = [...page.matchAll(/href="#([^"]+)"/gu)].map(([, id]) => id ?? '');
  for (const kind of ['mark', 'violation', 'bar', 'fault'])
    t.true(links.includes(`${kind}-0`), `a link to a ${kind}`);
  for (const id of links) t.true(page.includes(`id="${id}"`), id);
});

test('the report page gives the verdict with its numbers, and says why an invalid run proves nothing', (t) => {
  const history = start().sent('p1', 'a', [0, 0]).poll('g', 'a', [0, 0]).drain(nodes, 0, ['a']);
  const valid = pageOf(history);
  t.regex(valid, /<h1>VALID<\/h1>.*without any fault.*<b>1<\/b> <span>messages acknowledged/su);
  t.notRegex(valid, /NaN|undefined|Infinity/u);
  const poor = pageOf(start().drain(nodes, 0, []));
  t.regex(poor, /<h1>INVALID RUN<\/h1>.*only 0 of at least 1 sends were acknowledged/su);
  t.notRegex(poor, /NaN|undefined|Infinity/u);
});

test('the report page lists skipped faults, and collapses the checks that had nothing to check', (t) => {
  const content = contentFrom(start().sent('p1', 'a', [0, 0]).drain(nodes, 0, ['a']).build());
  const page = htmlOf({ ...content, skippedFaults: [{ name: 'isolate', reason: 'not <root>' }] });
  t.regex(page, /skipped 1 fault\..*<\/header>.*<td>isolate<\/td><td>not &lt;root/su);
  t.regex(page, /<td>C1<\/td>.*<details><summary>\d+ checks had nothing to check.*<li>C23 /su);
  t.notRegex(htmlOf(content), /<td>C23<|Skipped faults/u);
});

test('the report page of a malformed history says only that', (t) => {
  const page = pageOf(start().begin('p1', 'a').begin('p1', 'b'));
  t.regex(page, /<h1>INVALID RUN<\/h1>.*has an open operation/su);
  t.notRegex(page, /messages acknowledged/u);
});

test('the report page of a long run with many faults has a bounded size', (t) => {
  const names = Object.keys(faultNeeds);
  const faults = Array.from({ length: 2000 }, (_, i): MadeFault => {
    const name = names[i % names.length] ?? 'kill';
    const common = { name, node: 'broker-1', atMs: 100 + i * 25, lengthMs: 20, effective: i % 9 > 0 };
    return { ...common, pauseMs: 0, evidence: 'x'.repeat(100) };
  });
  const events = new LongRun({ seconds: 60, sendsPerSecond: 50, faults, seed: 1 }).events();
  const content = contentFrom(events);
  t.is(
    content.verdict,
    'valid',
    [...content.reasons, ...content.results.map(({ violations }) => violations[0]?.text)].join(),
  );
  const page = htmlOf(content);
  t.true(page.length < 2_000_000, `${page.length} characters`);
  t.regex(page, /The first 1,000 of 2,000 faults/u);
});
