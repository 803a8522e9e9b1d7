import { count } from '../../../src/cli/shared/table.ts';
import { escapeXml } from '../escape.ts';
import type { ShownLine, ShownViolation } from '../excerpt.ts';
import type { ReportContent } from '../report-content.ts';

/** Renders each violation with the surrounding history. */
export function violationsOf({ analysis, results }: ReportContent): string {
  if (analysis === undefined || analysis.violations.length === 0) return '';
  const found = results.reduce((sum, result) => sum + result.found, 0);
  const { violations, timeline } = analysis;
  const part = found > violations.length ? `, ${violations.length} of ${count(found)}` : '';
  return [
    `<h2>Violations${part}</h2>`,
    '<p class="soft">Red lines show the violation. The others show what else happened to the same messages and processes, with faults and elections. Times are relative to the start of the load.</p>',
    ...violations.map((violation, at) => violationOf(violation, at, timeline.startNs)),
  ].join('');
}

function violationOf({ check, text, excerpt }: ShownViolation, at: number, startNs: number): string {
  const hasMark = excerpt.some(({ isHit }) => isHit);
  const back = hasMark ? ` <a href="#mark-${at}">on the timeline</a>` : '';
  const lines = excerpt.map((line) => lineOf(line, startNs)).join('\n');
  const history = excerpt.length === 0 ? '' : `<pre>${lines}</pre>`;
  return `<section id="violation-${at}"><h3><b>${escapeXml(check)}</b> ${escapeXml(text)}${back}</h3>${history}</section>`;
}

const textMax = 240;

function lineOf({ event, omitted, isHit }: ShownLine, startNs: number): string {
  const { i, t, p, ph, f, ...rest } = event;
  const isCause = f === 'nemesis' || f === 'leader';
  const time = ((t - startNs) / 1e9).toFixed(3).padStart(9);
  const head = `${String(i).padStart(7)} ${time} s  ${p.padEnd(13)} ${f.padEnd(8)} ${ph.padEnd(4)}`;
  const json = JSON.stringify(rest);
  const fields = json.length > textMax ? `${json.slice(0, textMax)}...` : json;
  const more = omitted === 0 ? '' : ` and ${count(omitted)} other values`;
  const text = escapeXml(`${head} ${fields}${more}`);
  const kind = isHit ? 'hit' : isCause ? 'nemesis' : undefined;
  return kind === undefined ? text : `<span class="${kind}">${text}</span>`;
}
