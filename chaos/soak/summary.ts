import { count } from '../../src/cli/shared/table.ts';
import { exitCodes } from '../cli/execute-run.ts';
import type { Outcome, RunSource, Verdict } from './outcome.ts';

const exitInterrupted = 130;
const verdicts: readonly Verdict[] = ['passed', 'failed', 'inconclusive', 'interrupted'];
const kindNames = { sim: 'simulation', chaos: 'chaos' } as const;

/** The verdict of a whole soak. An interrupt hides neither a failure nor an inconclusive run. */
export function verdictOf(outcomes: readonly Outcome[], isInterrupted: boolean): Verdict {
  if (outcomes.some(({ verdict }) => verdict === 'failed')) return 'failed';
  if (outcomes.some(({ verdict }) => verdict === 'inconclusive')) return 'inconclusive';
  return isInterrupted ? 'interrupted' : 'passed';
}

export const soakExitCodes: Readonly<Record<Verdict, number>> = {
  passed: exitCodes.valid,
  failed: exitCodes.violated,
  inconclusive: exitCodes['invalid run'],
  interrupted: exitInterrupted,
};

export function needsAttention({ verdict }: Outcome): boolean {
  return verdict === 'failed' || verdict === 'inconclusive';
}

/** One line for a run that passed; otherwise also what went wrong, the replay command and the evidence. */
export function outcomeLines(outcome: Outcome): readonly string[] {
  const { label, verdict, details, replay, evidence } = outcome;
  if (!needsAttention(outcome)) return [`${verdict}: ${label}`];
  return [
    `${verdict.toUpperCase()}: ${label}`,
    ...details.map((detail) => `  ${detail}`),
    `  replay    ${replay}`,
    `  evidence  ${evidence}`,
  ];
}

/** The totals and seeds of each source, followed by every run that failed or was inconclusive. */
export function summaryLines(sources: readonly RunSource[], outcomes: readonly Outcome[]): readonly string[] {
  const sections = sources.flatMap((source) => {
    const own = outcomes.filter(({ kind }) => kind === source.kind);
    // Simulation seeds are consecutive, so their range says more than a line per batch.
    const runs = source.kind === 'sim' ? [] : own.map(({ verdict, label }) => `${verdict}: ${label}`);
    return [
      `${kindNames[source.kind]}: ${totalsOf(own)}`,
      ...[...runs, ...source.coverage()].map((line) => `  ${line}`),
    ];
  });
  return [
    ...sections,
    ...outcomes.filter(needsAttention).flatMap((outcome) => ['', ...outcomeLines(outcome)]),
  ];
}

function totalsOf(outcomes: readonly Outcome[]): string {
  const runsWith = (wanted: Verdict): number =>
    outcomes.reduce((sum, { verdict, runs }) => sum + (verdict === wanted ? runs : 0), 0);
  return verdicts.map((verdict) => `${count(runsWith(verdict))} ${verdict}`).join(', ');
}
