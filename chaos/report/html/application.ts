import { count } from '../../../src/cli/shared/table.ts';
import {
  describeId,
  notesOf,
  peakOf,
  topicColumns,
  type ApplicationReport,
  type ConsumerLag,
  type TopicCounts,
} from '../application.ts';
import { escapeXml } from '../escape.ts';
import { plural } from '../format.ts';
import type { HistoryAnalysis } from '../report-content.ts';
import { lineChart, seriesColours } from './charts.ts';

const idsShown = 1_000;
/** A sample is valid for this long, so that an outage appears as a gap. */
const sampleNs = 1e9;

/** Returns the application's key figures, each as a value and its label. */
export function applicationFigures({
  topics,
  lag,
  service,
}: ApplicationReport): (readonly [string, string])[] {
  const sum = (pick: 'sent' | 'redelivered' | 'deadLettered', label: string): [string, string][] =>
    topics === undefined ? [] : [[count(topics.reduce((all, topic) => all + topic[pick], 0)), label]];
  return [
    ...sum('sent', 'messages sent'),
    ...sum('redelivered', 'redeliveries'),
    ...sum('deadLettered', 'dead-lettered'),
    [count(Math.max(0, ...lag.map(peakOf))), 'highest lag'],
    ...(service === undefined ? [] : [[count(service.kills), 'kills of the application'] as const]),
  ];
}

export function applicationHtml(report: ApplicationReport): string {
  const { command, summary, output, topics = [] } = report;
  const row = (cells: readonly string[]): string =>
    `<tr>${cells.map((cell) => `<td>${escapeXml(cell)}</td>`).join('')}</tr>`;
  const head = row(topicColumns.map(({ header }) => header));
  const body = topics.map((topic) => row(topicColumns.map(({ cell }) => cell(topic)))).join('');
  return [
    `<h2>Application</h2><p><code>${escapeXml(command)}</code>: ${escapeXml(summary)}.</p>`,
    body === ''
      ? ''
      : `<div class="scroll"><table><thead>${head}</thead><tbody>${body}</tbody></table></div>`,
    ...notesOf(report).map((note) => `<p>${escapeXml(note)}</p>`),
    ...topics.map(idsHtml),
    output.length === 0
      ? ''
      : `<p class="soft">The end of test.log:</p><pre>${output.map(escapeXml).join('\n')}</pre>`,
  ].join('');
}

function idsHtml({ topic, redeliveredIds: ids }: TopicCounts): string {
  if (ids.length === 0) return '';
  const rest = ids.length > idsShown ? '; report.json has the others' : '';
  const title = `${plural(ids.length, 'redelivered message')} in ${topic}`;
  const text = ids.slice(0, idsShown).map(describeId).join(', ') + rest;
  return `<details${ids.length <= 20 ? ' open' : ''}><summary>${escapeXml(title)}</summary><p class="soft">${escapeXml(text)}</p></details>`;
}

/** Charts the consumers with the highest lag. */
export function lagChart({ lag }: ApplicationReport, analysis: HistoryAnalysis): string {
  const shown = lag.toSorted((a, b) => peakOf(b) - peakOf(a)).slice(0, seriesColours.length);
  const [first] = shown;
  if (first === undefined) return '<p>The application had no consumer group or persistent MQTT session.</p>';
  const series = shown.map((one, at) => ({
    name: one.consumer,
    colour: seriesColours[at] ?? '--one',
    values: valuesOf(one, analysis),
  }));
  const unit = shown.length === 1 ? `messages, ${first.consumer}` : 'messages';
  return lineChart(analysis, { title: 'Lag of the application', unit, series }, 'linear');
}

/** Returns the highest sample of each step or, without one, the latest sample that is still valid. */
function valuesOf({ samples }: ConsumerLag, { timeline }: HistoryAnalysis): (number | undefined)[] {
  const stepNs = timeline.stepMs * 1e6;
  return timeline.steps.map((_, step) => {
    const from = timeline.startNs + step * stepNs;
    const own = samples.filter(({ t }) => t >= from && t < from + stepNs);
    if (own.length > 0) return Math.max(...own.map(({ messages }) => messages));
    return samples.findLast(({ t }) => t < from && t >= from - sampleNs)?.messages;
  });
}
