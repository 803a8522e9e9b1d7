import { count } from '../../../src/cli/shared/table.ts';
import { isVacuous, type HistoryCheckResult } from '../../checks/check.ts';
import { caveatOf, clusterTexts, headlineOf, type ApplicationReport } from '../application.ts';
import { escapeXml } from '../escape.ts';
import { pairsOf } from '../feature-pairs.ts';
import { plural, seconds } from '../format.ts';
import { electionsIn, type ReportContent, type HistoryAnalysis } from '../report-content.ts';
import { describeKeys } from '../key-figures.ts';
import { describeSites } from '../site-figures.ts';
import { applicationFigures, applicationHtml, lagChart } from './application.ts';
import { lineChart, seriesColours, stackedChart } from './charts.ts';
import { faultTables } from './faults.ts';
import { brokerColours, brokersOf, lanesOf } from './lanes.ts';
import { style } from './style.ts';
import { violationsOf } from './violations.ts';

/** Renders a run's report as a self-contained HTML file. */
export function htmlOf(content: ReportContent): string {
  const { analysis, application, results } = content;
  return [
    '<!doctype html><html lang="en"><head><meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    `<title>${escapeXml(`${headlineOf(content)}: chaos run`)}</title><style>${style}</style></head><body>`,
    verdictOf(content),
    ...(application === undefined ? [] : [applicationHtml(application)]),
    ...(analysis === undefined
      ? []
      : [timeLineOf(analysis, content), '<h2>Faults</h2>', faultTables(analysis)]),
    skippedOf(content),
    violationsOf(content),
    ...(results.length === 0 ? [] : [checksHeadOf(content), checksOf(results), vacuousChecksOf(results)]),
    featuresOf(content),
    '<h2>Run settings</h2>',
    settingsOf(content),
    '</body></html>\n',
  ].join('\n');
}

function verdictOf(content: ReportContent): string {
  const { verdict, reasons, analysis, application, results, skippedFaults } = content;
  const kind = verdict === 'invalid run' ? 'invalid' : verdict;
  return [
    `<header class="${kind}"><h1>${escapeXml(headlineOf(content).toUpperCase())}</h1>`,
    application === undefined
      ? `<p class="lead">${escapeXml(meaningOf(content))}</p>`
      : leadOf(application, content),
    skippedFaults.length === 0
      ? ''
      : `<p><a href="#skipped">The run skipped ${plural(skippedFaults.length, 'fault')}.</a></p>`,
    ...reasons.map((reason) => `<p><b>${escapeXml(reason)}</b></p>`),
    ...(analysis === undefined
      ? []
      : [
          brokenOf(analysis),
          `<ul class="facts">${
            application === undefined
              ? factsOf(analysis, results)
              : applicationFigures(application)
                  .map(([value, text]) => fact(value, text))
                  .join('')
          }</ul>`,
        ]),
    '</header>',
  ].join('');
}

function featuresOf({ features }: ReportContent): string {
  if (features.length === 0) return '';
  const pairs = pairsOf(features);
  return `<h2>Features</h2><p>${escapeXml(features.join(', '))}</p><details><summary>${plural(pairs.length, 'pair')} ran together</summary><p class="soft">${escapeXml(pairs.join(', '))}</p></details>`;
}

function skippedOf({ skippedFaults }: ReportContent): string {
  if (skippedFaults.length === 0) return '';
  const rows = skippedFaults.map(
    ({ name, reason }) => `<tr><td>${escapeXml(name)}</td><td>${escapeXml(reason)}</td></tr>`,
  );
  return `<h2 id="skipped">Skipped faults</h2><table class="narrow">${rows.join('')}</table>`;
}

const testTexts = {
  passed: 'The application passed its test',
  failed: 'The application failed its test',
  stopped: "The application's test did not finish",
} as const;

function leadOf(
  application: ApplicationReport,
  { verdict, clusterVerdict = verdict }: ReportContent,
): string {
  const lead = `${testTexts[application.outcome]}, and ${clusterTexts[clusterVerdict]}.`;
  const caveat = caveatOf(application);
  return `<p class="lead">${escapeXml(lead)}</p>${caveat === undefined ? '' : `<p><b>${escapeXml(caveat)}</b></p>`}`;
}

function checksHeadOf(content: ReportContent): string {
  const { clusterVerdict } = content;
  if (clusterVerdict === undefined) return '<h2>Checks</h2>';
  const meaning = meaningOf({ ...content, verdict: clusterVerdict });
  return `<h2>Checks of the cluster</h2><p>The harness checks Flotilla's guarantees with messages of its own. ${escapeXml(meaning)}</p>`;
}

const brokenShown = 5;

/** The first violation of each check, at the top of the page. */
function brokenOf({ violations }: HistoryAnalysis): string {
  const firsts = violations.flatMap(({ check, text }, at) =>
    violations.findIndex((other) => other.check === check) === at ? [{ check, text, at }] : [],
  );
  if (firsts.length === 0) return '';
  const items = firsts
    .slice(0, brokenShown)
    .map(({ check, text, at }) => `<li><a href="#violation-${at}">${check}</a> ${escapeXml(text)}</li>`);
  return `<ul class="broken">${items.join('')}</ul>`;
}

function meaningOf({ verdict, analysis, results }: ReportContent): string {
  if (verdict === 'invalid run')
    return 'This run is inconclusive: it had too few faults or messages, the host was overloaded, the harness failed, or the history is malformed.';
  const broken = results.filter(({ found }) => found > 0).length;
  if (verdict === 'violated')
    return broken === 0
      ? 'The cluster did not recover in time.'
      : `${broken} of ${results.length} guarantees ${broken === 1 ? 'was' : 'were'} violated.`;
  const effective = analysis?.impact.faults.filter((fault) => fault.effective).length ?? 0;
  const under = effective === 0 ? 'without any fault' : `under ${plural(effective, 'fault')}`;
  const idle = results.filter(isVacuous).length;
  const held = `${results.length - idle} checks held${idle === 0 ? '' : `, ${idle} had nothing to check`}`;
  const lost = analysis?.sites.lost ?? 0;
  if (lost === 0) return `No acknowledged message was lost ${under}. ${held}.`;
  return `Site failovers lost ${plural(lost, 'acknowledged message')}, which broker rejoin saved. ${held}.`;
}

function factsOf(
  { totals, impact, elections, sites }: HistoryAnalysis,
  results: readonly HistoryCheckResult[],
): string {
  const counted = (id: string, name: string): number =>
    results.find((one) => one.id === id)?.counts[name] ?? 0;
  const lost = counted('C1', 'lost');
  const missing = counted('C1', 'lostOnOneReplica');
  const found = results.reduce((sum, result) => sum + result.found, 0);
  const effective = impact.faults.filter((fault) => fault.effective).length;
  const elected = electionsIn(elections);
  return [
    fact(count(totals.acknowledged), 'messages acknowledged'),
    fact(count(lost), 'of them lost', lost > 0),
    ...(missing === 0 ? [] : [fact(count(missing), 'missing on a replica', true)]),
    fact(count(found), found === 1 ? 'violation' : 'violations', found > 0),
    fact(`${count(effective)} of ${count(impact.faults.length)}`, 'faults took effect'),
    fact(count(elected), elected === 1 ? 'election' : 'elections'),
    fact(seconds(counted('C18', 'longestGapMs')), 'longest pause of a workload'),
    ...[...describeSites(sites), ...describeKeys(results)].map(([value, text]) => fact(value, text)),
    fact(count(totals.unknown), 'messages of unknown outcome'),
  ].join('');
}

function fact(value: string, text: string, isBad = false): string {
  return `<li${isBad ? ' class="bad"' : ''}><b>${escapeXml(value)}</b> <span>${escapeXml(text)}</span></li>`;
}

/** With an application, the harness's own messages matter only if the cluster has failed. */
function timeLineOf(analysis: HistoryAnalysis, { application, clusterVerdict }: ReportContent): string {
  return [
    '<h2 id="time-line">Timeline</h2>',
    `<p class="key">${keyOf(analysis)}</p>`,
    '<div class="scroll"><div class="wide">',
    lanesOf(analysis),
    ...(application === undefined ? [] : [lagChart(application, analysis)]),
    ...(clusterVerdict === 'valid' ? [] : workloadCharts(analysis)),
    '</div></div>',
  ].join('\n');
}

function workloadCharts(analysis: HistoryAnalysis): readonly string[] {
  const { steps, stepMs, lag } = analysis.timeline;
  const rate = (pick: 'acknowledged' | 'unknown' | 'refused'): number[] =>
    steps.map((step) => (step[pick] * 1000) / stepMs);
  const groups = [...lag].map(([name, values], i) => {
    return { name, values, colour: seriesColours[i % seriesColours.length] ?? '--one' };
  });
  return [
    stackedChart(analysis, {
      title: 'Sends by outcome',
      unit: 'messages per second',
      series: [
        { name: 'acknowledged', colour: '--good', values: rate('acknowledged') },
        { name: 'unknown', colour: '--odd', values: rate('unknown') },
        { name: 'refused', colour: '--bad', values: rate('refused') },
      ],
    }),
    lineChart(
      analysis,
      {
        title: 'Send latency',
        unit: 'ms, logarithmic',
        series: [
          { name: 'worst', colour: '--odd', values: steps.map(({ worstMs }) => worstMs) },
          { name: 'median', colour: '--one', values: steps.map(({ medianMs }) => medianMs) },
        ],
      },
      'log',
    ),
    lineChart(analysis, { title: 'Backlog', unit: 'messages per consumer group', series: groups }, 'linear'),
  ];
}

function keyOf({ impact, elections, phases }: HistoryAnalysis): string {
  const item = (text: string, kind: string, colour?: string): string => {
    const fill = colour === undefined ? '' : ` style="background:var(${colour})"`;
    return `<span><i class="${kind}"${fill}></i>${escapeXml(text)}</span>`;
  };
  const leaders = brokersOf(elections.flatMap(({ leader }) => leader ?? []));
  return [
    impact.faults.some(({ effective }) => effective) ? item('fault', 'fault') : '',
    impact.faults.some(({ effective }) => !effective) ? item('fault without effect', 'useless') : '',
    impact.pauses.length > 0 ? item('nothing acknowledged for 0.5 s or longer', 'silence') : '',
    ...leaders.map((name, i) => item(`${name} leads`, '', brokerColours[i % brokerColours.length])),
    phases.has('heal') ? item('end of the faults', 'healed') : '',
  ].join('');
}

function checksOf(results: readonly HistoryCheckResult[]): string {
  const applied = results.filter((result) => !isVacuous(result));
  const rows = applied.map(({ id, title, found, counts }) => {
    const numbers = Object.entries(counts).map(([name, value]) => `${wordsOf(name)} ${count(value)}`);
    const result = found === 0 ? '<td class="good">held</td>' : `<td>${plural(found, 'violation')}</td>`;
    return `<tr${found === 0 ? '' : ' class="bad"'}><td>${id}</td><td>${escapeXml(title)}</td>${result}<td class="soft">${escapeXml(numbers.join(', '))}</td></tr>`;
  });
  return `<div class="scroll"><table><thead><tr><td></td><td>guarantee</td><td>result</td><td>counts</td></tr></thead><tbody>${rows.join('')}</tbody></table></div>`;
}

function vacuousChecksOf(results: readonly HistoryCheckResult[]): string {
  const items = results.filter(isVacuous).map(({ id, title }) => `<li>${id} ${escapeXml(title)}</li>`);
  if (items.length === 0) return '';
  return `<details><summary>${plural(items.length, 'check')} had nothing to check</summary><ul class="soft">${items.join('')}</ul></details>`;
}

/** Converts camel case to words: `longestGapMs` becomes `longest gap ms`. */
function wordsOf(name: string): string {
  return name.replaceAll(/[A-Z]/gu, (letter) => ` ${letter.toLowerCase()}`);
}

function settingsOf({ settings }: ReportContent): string {
  const rows = Object.entries(settings).map(
    ([name, value]) => `<tr><td>${escapeXml(wordsOf(name))}</td><td>${escapeXml(String(value))}</td></tr>`,
  );
  return `<table class="narrow">${rows.join('')}</table><p class="soft">Line numbers refer to history.ndjson, next to this file.</p>`;
}
