import test from 'ava';
import { factsOf } from '../../../chaos/checks/facts.ts';
import type { Judgement } from '../../../chaos/checks/run-checks.ts';
import {
  applicationLines,
  withApplication,
  type ApplicationReport,
  type TopicCounts,
} from '../../../chaos/report/application.ts';
import { htmlOf } from '../../../chaos/report/html/page.ts';
import { junitOf } from '../../../chaos/report/junit.ts';
import { reportContentOf, type ReportContent } from '../../../chaos/report/report-content.ts';
import { start } from '../support/cases.ts';

const orders: TopicCounts = {
  topic: 'orders',
  sent: 2,
  redelivered: 3,
  redeliveredIds: [
    { id: '<a>', times: 1 },
    { id: 'b', times: 2 },
  ],
  deadLettered: 0,
  unconsumed: [],
};
const passed: ApplicationReport = {
  command: 'true',
  outcome: 'passed',
  exitCode: 0,
  summary: '',
  tookMs: 10_000,
  limitMs: 120_000,
  plannedFaults: ['kill'],
  output: [],
  service: { kills: 1, aimedKills: 1, exits: 0 },
  topics: [orders],
  lag: [{ consumer: 'group billing on orders', samples: [{ t: 0, messages: 7 }] }],
};
const failed = { outcome: 'failed', exitCode: 1 } as const;

function contentOf(
  change: Partial<ApplicationReport>,
  verdict: Judgement['verdict'] = 'valid',
): ReportContent {
  const events = start().phase('load').build();
  const report = withApplication({ verdict, reasons: [], results: [] }, { ...passed, ...change });
  return reportContentOf({ events, facts: factsOf(events), report, settings: {} });
}

const textOf = (change: Partial<ApplicationReport>): string =>
  applicationLines({ ...passed, ...change }).join('\n');

test('the faults that a short test did not reach count as skipped', (t) => {
  t.deepEqual(contentOf({}).skippedFaults, [{ name: 'kill', reason: 'the test command ended first' }]);
});

test('a failed test fails the run, but is not reported as a violation', (t) => {
  const content = contentOf(failed);
  t.like(content, { verdict: 'violated', clusterVerdict: 'valid' });
  t.regex(htmlOf(content), /<h1>TEST FAILED<\/h1>.*failed its test, and Flotilla kept its guarantees/u);
  t.regex(junitOf(content), /<failure type="test"/u);
});

test('a broken guarantee is a violation, whatever the result of the test', (t) => {
  for (const change of [{}, failed])
    t.regex(htmlOf(contentOf(change, 'violated')), /<h1>VIOLATED<\/h1>.*Flotilla violated a guarantee/u);
});

test("the page charts the application's lag, and the harness's messages only if the cluster has failed", (t) => {
  const page = htmlOf(contentOf(failed));
  t.regex(page, /Lag of the application.*group billing on orders.*<polyline/u);
  t.notRegex(page, /Sends by outcome|messages acknowledged/u);
  t.regex(htmlOf(contentOf({}, 'violated')), /Sends by outcome/u);
});

test('the reports list the redelivered ids', (t) => {
  t.regex(textOf({}), /^Redelivered in orders: <a>, b \(2 times\)$/mu);
  t.regex(htmlOf(contentOf({})), /&lt;a&gt;, b \(2 times\)/u);
});

test('a run says what it did not prove', (t) => {
  t.notRegex(textOf({}), /prove/u);
  const withoutRedeliveries = { topics: [{ ...orders, redelivered: 0, redeliveredIds: [] }] };
  for (const render of [htmlOf, junitOf])
    t.regex(render(contentOf(withoutRedeliveries)), /proved nothing about duplicates/u);
  t.regex(textOf({ service: undefined }), /did not prove that duplicates are detected after a restart/u);
});

test('a test that nearly reaches its time limit gets a warning', (t) => {
  t.notRegex(textOf({}), /--duration/u);
  t.regex(textOf({ tookMs: 116_000 }), /Raise --duration/u);
});
