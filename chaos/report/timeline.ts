import { getOrInsert } from '../history/get-or-insert.ts';
import type { Facts } from '../checks/facts.ts';
import type { SendOp } from '../checks/send-op.ts';
import type { HistoryEvent } from '../history/events.ts';

const stepsMax = 400;
const niceStepsMs = [200, 500, 1_000, 2_000, 3_000, 5_000, 10_000, 30_000, 60_000, 300_000] as const;

/** The statistics for one time step. */
interface Step {
  /** Message counts by send outcome, assigned to the step in which the send ended. */
  readonly acknowledged: number;
  readonly refused: number;
  readonly unknown: number;
  /** Latency of acknowledged sends in ms, or undefined if there were none. */
  readonly medianMs: number | undefined;
  readonly worstMs: number | undefined;
}

/** A run's time series, from the start of the load to the last event. */
export interface RunTimeline {
  readonly startNs: number;
  readonly stepMs: number;
  readonly steps: readonly Step[];
  /** Each consumer group's backlog of acknowledged messages at the end of each step. */
  readonly lag: ReadonlyMap<string, readonly number[]>;
}

/** Computes the statistics for each time step. */
export function timelineOf(events: readonly HistoryEvent[], facts: Facts): RunTimeline {
  const startNs = facts.phaseStart.get('load') ?? 0;
  const lengthMs = Math.max(0, (events.at(-1)?.t ?? 0) - startNs) / 1e6;
  const stepMs = niceStepsMs.find((ms) => lengthMs / ms <= stepsMax) ?? Math.ceil(lengthMs / stepsMax);
  const count = Math.floor(lengthMs / stepMs) + 1;
  const at = (ns: number): number =>
    Math.max(0, Math.min(count - 1, Math.floor((ns - startNs) / 1e6 / stepMs)));
  return {
    startNs,
    stepMs,
    steps: countSteps(events, facts, { count, at }),
    lag: lagOf(facts, { count, at }),
  };
}

interface Grid {
  readonly count: number;
  readonly at: (ns: number) => number;
}

function countSteps(events: readonly HistoryEvent[], facts: Facts, { count, at }: Grid): Step[] {
  const latencies = Array.from({ length: count }, (): number[] => []);
  const steps = latencies.map(() => ({ acknowledged: 0, refused: 0, unknown: 0 }));
  for (const op of facts.sends) {
    const endStep = at(events[op.events.at(-1) ?? 0]?.t ?? 0);
    const step = steps[endStep];
    if (step !== undefined) step[outcomeName(op)] += op.values.length;
    if (op.outcome === 'ok') latencies[endStep]?.push((op.endedAt - op.invokedAt) / 1e6);
  }
  return steps.map((step, i) => {
    const sorted = latencies[i]?.sort((a, b) => a - b) ?? [];
    return { ...step, medianMs: sorted[Math.floor(sorted.length / 2)], worstMs: sorted.at(-1) };
  });
}

function outcomeName({ outcome }: SendOp): 'acknowledged' | 'refused' | 'unknown' {
  if (outcome === 'ok') return 'acknowledged';
  return outcome === 'fail' ? 'refused' : 'unknown';
}

function lagOf(facts: Facts, { count, at }: Grid): Map<string, number[]> {
  const firstSeen = new Map<string, Map<string, number>>();
  for (const { group, value, time } of facts.receipts) {
    const seen = getOrInsert(firstSeen, group, () => new Map<string, number>());
    if (!seen.has(value)) seen.set(value, time);
  }
  const lag = new Map<string, number[]>();
  for (const [group, seen] of firstSeen) {
    const change = Array.from({ length: count }, () => 0);
    const add = (ns: number, by: number): void => {
      const step = at(ns);
      change[step] = (change[step] ?? 0) + by;
    };
    for (const { value, time, op } of facts.acknowledged()) {
      if (!facts.isWanted(group, op)) continue;
      const deliverableAt = Math.max(time, op.due ?? 0);
      add(deliverableAt, 1);
      const seenAt = seen.get(value);
      if (seenAt !== undefined) add(Math.max(seenAt, deliverableAt), -1);
    }
    let sum = 0;
    lag.set(
      group,
      change.map((by) => (sum += by)),
    );
  }
  return lag;
}
