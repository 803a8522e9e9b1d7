import { count } from '../../src/cli/shared/table.ts';
import { isVacuous, type HistoryCheckResult } from '../checks/check.ts';
import { applicationLines } from './application.ts';
import { escapeXml } from './escape.ts';
import type { FaultSummary } from './impact.ts';
import type { ReportContent, SkippedFault } from './report-content.ts';

const reasonsShown = 20;

interface Case {
  readonly name: string;
  readonly seconds?: number;
  /** The summary message and detail lines. Absent if the case passed. */
  readonly end?: {
    readonly kind: 'failure' | 'skipped';
    /** @default violation */
    readonly type?: 'test';
    readonly message: string;
    readonly lines: readonly string[];
  };
}

/**
 * Renders a JUnit XML report with one test case for the whole run, one per check and one per fault kind. A case fails if and only
 * if the run is not valid. A fault kind that was left out or never took effect, and a check with nothing to check, count as skipped.
 * Case names are the same in every run of a profile, so that CI can track them. Run-specific values are in the properties.
 */
export function junitOf(content: ReportContent): string {
  const { settings, results, analysis, endedAt } = content;
  const cases = [
    ...applicationCases(content),
    runCase(content),
    ...results.map(checkCase),
    ...(analysis?.impact.kinds ?? []).map(faultCase),
    ...content.skippedFaults.map(skippedCase),
  ];
  const counted = (kind: 'failure' | 'skipped'): number =>
    cases.filter(({ end }) => end?.kind === kind).length;
  const suite = `chaos.${settings['profile'] ?? 'run'}`;
  const time = (endedAt / 1e9).toFixed(3);
  const numbers = `tests="${cases.length}" failures="${counted('failure')}" errors="0" skipped="${counted('skipped')}" time="${time}"`;
  const properties = Object.entries(settings).map(
    ([name, value]) => `<property name="${escapeXml(name)}" value="${escapeXml(String(value))}"/>`,
  );
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites name="chaos" ${numbers}>`,
    `<testsuite name="${escapeXml(suite)}" ${numbers}>`,
    ...(properties.length === 0 ? [] : [`<properties>${properties.join('')}</properties>`]),
    ...cases.map((one) => caseXml(suite, one)),
    ...applicationOutput(content),
    '</testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

/** Returns the case for problems that no check covers. It accounts for the whole duration of the run. */
function runCase({ verdict, reasons, endedAt }: ReportContent): Case {
  const common = { name: 'run: faults take effect and the cluster recovers', seconds: endedAt / 1e9 };
  if (verdict !== 'invalid run' && reasons.length === 0) return common;
  const message = `${verdict}: ${reasons[0] ?? 'the run is inconclusive'}`;
  return { ...common, end: { kind: 'failure', message, lines: reasons } };
}

function checkCase(result: HistoryCheckResult): Case {
  const { id, title, found, violations } = result;
  const name = `${id} ${title}`;
  if (isVacuous(result))
    return { name, end: { kind: 'skipped', message: 'the run had nothing to check', lines: [] } };
  if (found === 0) return { name };
  const lines = violations.map(({ text, events }) => {
    const shown = events.slice(0, reasonsShown).join(', ');
    return `${text} [lines ${shown}${events.length > reasonsShown ? ', ...' : ''}]`;
  });
  const message = found === 1 ? (violations[0]?.text ?? '') : `${count(found)} violations`;
  return { name, end: { kind: 'failure', message, lines } };
}

function faultCase({ name, family, injected, effective, whyNot }: FaultSummary): Case {
  const common = { name: `fault: ${name} (${family})` };
  if (effective > 0) return common;
  const message = `injected ${injected} times, never took effect`;
  return { ...common, end: { kind: 'skipped', message, lines: whyNot === undefined ? [] : [whyNot] } };
}

function skippedCase({ name, reason }: SkippedFault): Case {
  return { name: `fault: ${name}`, end: { kind: 'skipped', message: reason, lines: [] } };
}

function applicationCases({ application }: ReportContent): readonly Case[] {
  if (application === undefined) return [];
  const { outcome, summary: message, output } = application;
  const name = 'application: the test command passes';
  if (outcome === 'passed') return [{ name }];
  const lines = [...applicationLines(application), '', ...output];
  return [
    { name, end: { kind: outcome === 'failed' ? 'failure' : 'skipped', type: 'test', message, lines } },
  ];
}

function applicationOutput({ application }: ReportContent): readonly string[] {
  if (application === undefined) return [];
  return [`<system-out>${escapeXml(applicationLines(application).join('\n'))}</system-out>`];
}

function caseXml(suite: string, { name, seconds = 0, end }: Case): string {
  const open = `<testcase classname="${escapeXml(suite)}" name="${escapeXml(name)}" time="${seconds.toFixed(3)}"`;
  if (end === undefined) return `${open}/>`;
  const type = end.kind === 'failure' ? ` type="${end.type ?? 'violation'}"` : '';
  const text = escapeXml(end.lines.join('\n'));
  return `${open}><${end.kind}${type} message="${escapeXml(end.message)}">${text}</${end.kind}></testcase>`;
}
