// Derives the figures and the verdicts of one load from the measured intervals.
import { median } from '../support/median.ts';
import { target, type Measurement, type Numbers, type TargetVerdict } from '../support/result.ts';
import type { Load, Turn } from './load.ts';

/** The number of workers for which the loads state their goals. */
const goalWorkers = 4;
const quotaUsedPercentMin = 90;
/** Allows for noise in the comparison of two builds without workers. */
const unchangedRatioMin = 0.95;

/** The CPU time of the main threads, in microseconds. */
export interface MainThreads {
  /** The leader's core and its workers. */
  readonly core: number;
  readonly workers: readonly number[];
  /** The followers' cores. */
  readonly followers: readonly number[];
}

export interface Interval extends Turn, MainThreads {
  /** The number of Raft entries committed. */
  readonly entries: number;
  readonly generatorMicros: number;
}

/** What one setup did under one load. */
export interface Recording {
  readonly workers: number;
  /** The turns without a quota. */
  readonly turns: readonly Interval[];
  readonly idle: Interval;
  readonly limited?: Interval & { readonly quotaPercent: number };
  readonly elections: number;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const rateOf = ({ messages, ms }: Turn): number => (1000 * messages) / ms;

/** Returns the CPU time per message, less what the same threads use in the same time while idle. */
function cost(turns: readonly Interval[], idle: Interval, micros: (threads: MainThreads) => number): number {
  const idleMicros = (micros(idle) / idle.ms) * sum(turns.map(({ ms }) => ms));
  return (sum(turns.map(micros)) - idleMicros) / sum(turns.map(({ messages }) => messages));
}

function unlimitedNumbers({ workers, turns, idle }: Recording): Numbers {
  const coreCost = cost(turns, idle, ({ core }) => core);
  const workerCost = cost(turns, idle, (threads) => sum(threads.workers));
  return {
    'msg/s': median(turns.map(rateOf)),
    'core us/msg': coreCost,
    ...(workers === 0 ? {} : { 'workers us/msg': workerCost }),
    'msg/entry': sum(turns.map(({ messages }) => messages)) / sum(turns.map(({ entries }) => entries)),
    'extrapolated core limit msg/s': 1e6 / coreCost,
  };
}

function limitedNumbers({ workers, limited, idle }: Recording): Numbers {
  if (limited === undefined) return {};
  const used = (...micros: number[]): number =>
    (10 * Math.max(...micros)) / limited.ms / limited.quotaPercent;
  const workerUse = {
    'busiest worker % of quota': used(...limited.workers),
    'idlest worker % of quota': used(Math.min(...limited.workers)),
  };
  return {
    'quota %': limited.quotaPercent,
    'quota msg/s': rateOf(limited),
    'quota core us/msg': cost([limited], idle, ({ core }) => core),
    'quota msg/entry': limited.messages / limited.entries,
    'limiting thread % of quota': used(limited.core, ...limited.workers, ...limited.followers),
    'core % of quota': used(limited.core),
    ...(workers === 0 ? {} : workerUse),
    'generator cores': limited.generatorMicros / 1000 / limited.ms,
  };
}

function ratios(own: Recording, baseline: Recording): Numbers {
  const coreCost = ({ turns, idle }: Recording): number => cost(turns, idle, ({ core }) => core);
  const baselineRates = baseline.turns.map(rateOf);
  return {
    'x baseline': median(own.turns.map((turn, round) => rateOf(turn) / (baselineRates[round] ?? Number.NaN))),
    'core time x baseline': coreCost(own) / coreCost(baseline),
    ...(own.limited === undefined || baseline.limited === undefined
      ? {}
      : { 'quota x baseline': rateOf(own.limited) / rateOf(baseline.limited) }),
  };
}

function goals(
  { goal, coreGoal, staysInCore }: Omit<Load, 'open'>,
  workers: number,
  numbers: Numbers,
): TargetVerdict[] {
  const ratio = numbers[staysInCore === true ? 'x baseline' : 'quota x baseline'];
  const coreRatio = numbers['core time x baseline'];
  const ratioMin = workers === 0 ? unchangedRatioMin : workers === goalWorkers ? goal : undefined;
  const verdicts: TargetVerdict[] = [];
  if (ratio !== undefined && ratioMin !== undefined)
    verdicts.push(target('rate', `>= ${ratioMin} x the baseline`, ratio >= ratioMin));
  if (coreRatio !== undefined && coreGoal !== undefined && workers === goalWorkers)
    verdicts.push(target('core time', `<= ${coreGoal} x the baseline`, coreRatio <= coreGoal));
  return verdicts;
}

export function summary(load: Omit<Load, 'open'>, own: Recording, baseline: Recording): Measurement {
  const { workers, turns, limited, elections } = own;
  const failed = sum([...turns, limited].map((turn) => turn?.failed ?? 0));
  const numbers: Numbers = {
    ...unlimitedNumbers(own),
    ...limitedNumbers(own),
    ...(own === baseline ? {} : ratios(own, baseline)),
    failed,
    elections,
  };
  const used = numbers['limiting thread % of quota'];
  const targets = [
    ...goals(load, workers, numbers),
    target('valid run', 'no failure and no election', failed === 0 && elections === 0),
  ];
  // Otherwise, something other than the quota limited the rate.
  if (used !== undefined)
    targets.push(target('quota', `a thread uses >= ${quotaUsedPercentMin} %`, used >= quotaUsedPercentMin));
  return { numbers, targets };
}
