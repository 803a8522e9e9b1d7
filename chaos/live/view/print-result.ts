import { count } from '../../../src/cli/shared/table.ts';
import { isVacuous, type HistoryCheckResult } from '../../checks/check.ts';
import { families } from '../../history/families.ts';
import { groupBy } from '../../history/get-or-insert.ts';
import { applicationLines, clusterTexts, headlineOf } from '../../report/application.ts';
import { plural, seconds } from '../../report/format.ts';
import { quantile, type FaultSummary } from '../../report/impact.ts';
import { describeKeys } from '../../report/key-figures.ts';
import { electionsIn, type HistoryAnalysis } from '../../report/report-content.ts';
import { describeSites } from '../../report/site-figures.ts';
import type { RunResult } from '../run.ts';

const shownViolations = 3;
const shownReasons = 4;
const textMax = 110;

type Log = (line: string) => void;

/** Prints a one-screen summary of the sends, faults, violations and verdict. */
export function printResult(result: RunResult, { run, log }: { run: string; log: Log }): void {
  const { report, content, pageFile } = result;
  const { application, clusterVerdict = report.verdict } = content;
  if (application === undefined) logSends(log, result);
  if (content.analysis !== undefined) logFaults(log, content.analysis);
  for (const [reason, faults] of groupBy(content.skippedFaults, (fault) => fault.reason))
    log(`  skipped ${faults.map(({ name }) => name).join(', ')}: ${reason}`);
  for (const [value, label] of describeKeys(report.results)) log(`${label}: ${value}`);
  logTimes(log, 'restart to ready', result.readyTimes);
  log('');
  logChecks(log, report.results);
  for (const reason of report.reasons) log(`  ${reason}`);
  log('');
  if (application !== undefined) for (const line of [...applicationLines(application), '']) log(line);
  log(run);
  log(`report   ${pageFile}`);
  const details =
    application === undefined ? '' : ` (${application.summary}; ${clusterTexts[clusterVerdict]})`;
  log(`verdict  ${headlineOf(content)}${details}`);
}

function logSends(log: Log, { content, reasons }: RunResult): void {
  log('');
  if (content.analysis !== undefined) {
    const { acknowledged, refused, unknown, received } = content.analysis.totals;
    log(
      `${plural(acknowledged, 'message')} acknowledged, ${count(refused)} refused, ` +
        `${count(unknown)} of unknown outcome; ${count(received)} received`,
    );
  }
  const most = [...reasons].sort((a, b) => b[1] - a[1]).slice(0, shownReasons);
  if (most.length > 0) log('most frequent errors:');
  for (const [reason, times] of most) log(`  ${count(times)} x ${reason}`.slice(0, textMax));
}

function logFaults(log: Log, { impact, elections, sites }: HistoryAnalysis): void {
  const effective = impact.faults.filter((fault) => fault.effective).length;
  log('');
  log(
    `${effective} of ${plural(impact.faults.length, 'fault')} took effect, ${plural(electionsIn(elections), 'election')}`,
  );
  if (impact.faults.length === 0) return;
  log(
    `  ${'family'.padEnd(14)}${'took effect'.padStart(12)}${'pause, median'.padStart(15)}${'worst'.padStart(9)}`,
  );
  for (const family of families)
    logFamily(
      log,
      family,
      impact.kinds.filter((kind) => kind.family === family),
    );
  const ineffective = impact.kinds.filter((kind) => kind.effective === 0).map(({ name }) => name);
  if (ineffective.length > 0) log(`  never took effect: ${ineffective.join(', ')}`);
  for (const [value, label] of describeSites(sites)) log(`${label}: ${value}`);
}

function logFamily(log: Log, family: string, kinds: readonly FaultSummary[]): void {
  if (kinds.length === 0) return;
  const sum = (pick: 'effective' | 'injected'): number => kinds.reduce((all, kind) => all + kind[pick], 0);
  const pauses = kinds.flatMap(({ pausesMs }) => pausesMs).sort((a, b) => a - b);
  const [median, worst] = [0.5, 1]
    .map((part) => quantile(pauses, part))
    .map((ms) => (ms === undefined ? '' : seconds(ms)));
  const share = `${sum('effective')}/${sum('injected')}`;
  log(
    `  ${family.padEnd(14)}${share.padStart(12)}${(median ?? '').padStart(15)}${(worst ?? '').padStart(9)}`,
  );
}

function logTimes(log: Log, what: string, samples: readonly number[]): void {
  const sorted = samples.toSorted((a, b) => a - b);
  const [median, worst] = [quantile(sorted, 0.5), quantile(sorted, 1)];
  if (median === undefined || worst === undefined) return;
  log(`${what}: median ${seconds(median)}, worst ${seconds(worst)} of ${samples.length}`);
}

/** Prints details only for failed checks. The report has the counts for all of them. */
function logChecks(log: Log, results: readonly HistoryCheckResult[]): void {
  const broken = results.filter(({ found }) => found > 0);
  const idle = results.filter(isVacuous);
  const held = results.length - broken.length - idle.length;
  const rest = idle.length === 0 ? '' : `, ${idle.length} had nothing to check`;
  if (results.length > 0) log(`${plural(held, 'check')} held${rest}`);
  for (const { id, title, found, violations } of broken) {
    log(`${id.padEnd(4)}${title}: ${plural(found, 'VIOLATION', 'VIOLATIONS')}`);
    for (const { text } of violations.slice(0, shownViolations)) log(`      ${text}`);
  }
}
