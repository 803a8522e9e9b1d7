import type { HistoryCheckResult } from '../checks/check.ts';
import type { Election, Facts } from '../checks/facts.ts';
import type { Judgement } from '../checks/run-checks.ts';
import type { HistoryError, HistoryEvent } from '../history/events.ts';
import type { ApplicationReport, ApplicationResults } from './application.ts';
import { showViolations, type ShownViolation } from './excerpt.ts';
import { featuresIn } from './feature-pairs.ts';
import { impactOf, type Impact } from './impact.ts';
import { siteFiguresOf, type SiteFigures } from './site-figures.ts';
import { timelineOf, type RunTimeline } from './timeline.ts';

/** A run's settings, in display order. */
export type RunSettings = Readonly<Record<string, string | number>>;

/** A fault of the profile that the run left out. */
export interface SkippedFault {
  readonly name: string;
  readonly reason: string;
}

/** Everything that a report needs. */
export interface JudgedRun {
  readonly events: readonly HistoryEvent[];
  readonly facts: Facts | HistoryError;
  readonly report: Judgement & ApplicationResults;
  readonly skippedFaults?: readonly SkippedFault[];
  readonly settings: RunSettings;
}

/** The part of a report that requires a well-formed history. */
export interface HistoryAnalysis {
  /** Message counts by send outcome, and the number of deliveries. */
  readonly totals: {
    readonly acknowledged: number;
    readonly refused: number;
    readonly unknown: number;
    readonly received: number;
  };
  readonly timeline: RunTimeline;
  readonly impact: Impact;
  readonly sites: SiteFigures;
  readonly elections: readonly Election[];
  /** Start time of each run phase, in ns. */
  readonly phases: ReadonlyMap<string, number>;
  readonly violations: readonly ShownViolation[];
}

/** The complete content of a report. */
export interface ReportContent extends ApplicationResults {
  readonly settings: RunSettings;
  readonly verdict: Judgement['verdict'];
  readonly reasons: readonly string[];
  readonly skippedFaults: readonly SkippedFault[];
  readonly results: readonly HistoryCheckResult[];
  /** Undefined if the history is malformed, in which case `reasons` has the error. */
  readonly analysis: HistoryAnalysis | undefined;
  /** The features that have run together. Only `everything` has any. */
  readonly features: readonly string[];
  /** Time of the last event, in ns. */
  readonly endedAt: number;
}

/** Counts the terms that had a leader, except the first. */
export function electionsIn(elections: readonly Election[]): number {
  const led = elections.filter(({ leader }) => leader !== undefined);
  return Math.max(0, new Set(led.map(({ term }) => term)).size - 1);
}

/** Builds a report's content from a run's history and verdict. */
export function reportContentOf({
  events,
  facts,
  report,
  settings,
  skippedFaults = [],
}: JudgedRun): ReportContent {
  const analysis = facts instanceof Error ? undefined : analyze(events, facts, report);
  return {
    settings,
    skippedFaults: [...skippedFaults, ...unreachedFaults(report.application, analysis)],
    ...report,
    analysis,
    features: featuresIn(events),
    endedAt: events.at(-1)?.t ?? 0,
  };
}

function unreachedFaults(
  application?: ApplicationReport,
  analysis?: HistoryAnalysis,
): readonly SkippedFault[] {
  if (application === undefined || analysis === undefined) return [];
  return application.plannedFaults
    .filter((name) => !analysis.impact.kinds.some((kind) => kind.name === name))
    .map((name) => ({ name, reason: 'the test command ended first' }));
}

function analyze(events: readonly HistoryEvent[], facts: Facts, report: Judgement): HistoryAnalysis {
  const timeline = timelineOf(events, facts);
  const received = facts.receipts.length + facts.mqtt.deliveries.length;
  const totals = { acknowledged: 0, refused: 0, unknown: 0, received };
  for (const step of timeline.steps) {
    totals.acknowledged += step.acknowledged;
    totals.refused += step.refused;
    totals.unknown += step.unknown;
  }
  return {
    totals,
    timeline,
    impact: impactOf(facts),
    sites: siteFiguresOf(facts),
    elections: facts.elections,
    phases: facts.phaseStart,
    violations: showViolations(events, facts, report.results),
  };
}
