// Derives the figures and the verdicts from what a run has recorded.
import { workerBytes } from '../../src/config/gateway-workers.ts';
import { target, type Measurement, type Numbers } from '../support/result.ts';
import { done, heldBack } from './client.ts';
import type { Sample } from './open-loop.ts';

/** A request is served normally if it succeeds within this time. */
export const normalMs = 1000;
export const budgetMiB = 128;
/** The memory that the manual recommends for this budget. */
const coreMiBMax = 4 * budgetMiB;
const goodputMin = 0.8;
const recoverySecondsMax = 5;
const lagMsMax = 100;
const generatorCoresMax = 0.8;

/** A period with a constant offered load. */
export interface Step {
  /** The offered load as a multiple of the capacity. */
  readonly factor: number;
  readonly startMs: number;
  readonly endMs: number;
  readonly generatorCores: number;
}

export type Result = Pick<Sample, 'endMs' | 'outcome'>;

export interface Recording {
  /** Requests per second in a closed loop. */
  readonly capacity: number;
  readonly steps: readonly Step[];
  readonly load: readonly Sample[];
  readonly quiet: readonly Sample[];
  readonly recoverySeconds: number;
  readonly disconnects: number | undefined;
  readonly elections: number;
  readonly budgetUsedMiB: number;
  readonly residentMiB: number;
  /** The number of gateway workers per broker. */
  readonly workers: number;
}

function p99(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(0.99 * values.length) - 1] ?? Number.NaN;
}

export function dueIn(samples: readonly Sample[], { startMs, endMs }: Step): Sample[] {
  return samples.filter(({ dueMs }) => dueMs >= startMs && dueMs < endMs);
}

/** Omits the first third of the step, in which the queues are still short. */
export function ratePerSecond(
  samples: readonly Result[],
  step: Pick<Step, 'startMs' | 'endMs'>,
  outcome: string,
): number {
  const fromMs = step.startMs + (step.endMs - step.startMs) / 3;
  const ended = samples.filter(({ endMs }) => endMs >= fromMs && endMs < step.endMs);
  return (1000 * ended.filter((sample) => sample.outcome === outcome).length) / (step.endMs - fromMs);
}

/** Returns when the last request was due that was not served normally, and at least `sinceMs`. */
export function lastAbnormalMs(samples: readonly Sample[], sinceMs: number, nowMs: number): number {
  const last = samples.findLast(
    ({ dueMs, endMs, outcome = done }) => outcome !== done || Math.min(endMs, nowMs) - dueMs > normalMs,
  );
  return Math.max(sinceMs, last?.dueMs ?? sinceMs);
}

function quietFigures(samples: readonly Sample[]): { failed: number; p99Ms: number } {
  return {
    failed: samples.filter(({ outcome }) => outcome !== done).length,
    p99Ms: p99(samples.map(({ dueMs, endMs }) => endMs - dueMs)),
  };
}

/** The peak is the highest rate of the closed loop and of all steps. */
function peakOf({ capacity, steps, load }: Recording): number {
  return Math.max(capacity, ...steps.map((step) => ratePerSecond(load, step, done)));
}

export function stepNumbers(recording: Recording, step: Step): Numbers {
  const goodput = ratePerSecond(recording.load, step, done);
  const quiet = quietFigures(dueIn(recording.quiet, step));
  return {
    'offered factor': step.factor,
    'goodput/s': goodput,
    'of peak %': (100 * goodput) / peakOf(recording),
    'held back/s': ratePerSecond(recording.load, step, heldBack),
    'quiet failed': quiet.failed,
    'quiet p99 ms': quiet.p99Ms,
    'generator lag p99 ms': p99(dueIn(recording.load, step).map(({ lagMs }) => lagMs)),
    'generator cores': step.generatorCores,
  };
}

/** Judges the rate and the latency at the last step, and everything else over the whole run. */
export function summary(recording: Recording): Measurement {
  const { capacity, steps, recoverySeconds, disconnects, elections, budgetUsedMiB, residentMiB } = recording;
  const residentMiBMax = coreMiBMax + (recording.workers * workerBytes) / 2 ** 20;
  const all = steps.map((step) => stepNumbers(recording, step));
  const last = (name: string): number => all.at(-1)?.[name] ?? Number.NaN;
  const highest = (name: string): number => Math.max(...all.map((numbers) => numbers[name] ?? Number.NaN));
  const { failed } = quietFigures(recording.quiet);
  const [lagMs, cores] = [highest('generator lag p99 ms'), highest('generator cores')];
  return {
    numbers: {
      'capacity/s': capacity,
      'peak/s': peakOf(recording),
      'of peak %': last('of peak %'),
      'quiet failed': failed,
      'quiet p99 ms': last('quiet p99 ms'),
      elections,
      'budget used MiB': budgetUsedMiB,
      'resident MiB': residentMiB,
      'recovery s': recoverySeconds,
      ...(disconnects === undefined ? {} : { disconnects }),
      'generator lag p99 ms': lagMs,
      'generator cores': cores,
    },
    targets: [
      target('goodput', `>= ${100 * goodputMin} % of the peak`, last('of peak %') >= 100 * goodputMin),
      target('quiet sends', 'none fails', failed === 0),
      target('quiet latency', `p99 < ${normalMs} ms`, last('quiet p99 ms') < normalMs),
      target('elections', 'none', elections === 0),
      target(
        'memory',
        `used <= ${budgetMiB} MiB, RSS <= ${residentMiBMax} MiB`,
        budgetUsedMiB <= budgetMiB && residentMiB <= residentMiBMax,
      ),
      target('recovery', `<= ${recoverySecondsMax} s`, recoverySeconds <= recoverySecondsMax),
      ...(disconnects === undefined ? [] : [target('connections', 'none is closed', disconnects === 0)]),
      // Otherwise, the factors overstate the load.
      target('capacity', `>= ${100 * goodputMin} % of the peak`, capacity >= goodputMin * peakOf(recording)),
      target(
        'generator',
        `lag p99 <= ${lagMsMax} ms, <= ${generatorCoresMax} cores`,
        lagMs <= lagMsMax && cores <= generatorCoresMax,
      ),
    ],
  };
}
