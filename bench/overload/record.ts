import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { closedLoad } from '../support/load.ts';
import { highestMetric, termMetric } from '../support/metrics.ts';
import { ownCpuMicros, peakRssBytes } from '../support/proc.ts';
import { until } from '../support/until.ts';
import { done, type Client } from './client.ts';
import {
  lastAbnormalMs,
  normalMs,
  ratePerSecond,
  type Recording,
  type Result,
  type Step,
} from './figures.ts';
import type { Scene } from './loads.ts';
import { OpenLoop } from './open-loop.ts';

const quietPerSecond = 20;
/** The load after the last step, as a multiple of the capacity. */
const recoveryFactor = 0.5;
/** The service is back to normal when it has served all requests normally for this long. */
const stableMs = 2000;
const recoveryMsMax = 15_000;
const scrapeMs = 2000;

export interface Plan {
  readonly capacity: number;
  /** The offered loads, as multiples of the capacity. */
  readonly factors: readonly number[];
  readonly measureMs: number;
  /** The number of gateway workers per broker. */
  readonly workers: number;
}

/** Returns the successful requests per second in a closed loop, measured like a step, so that its start and its end do not count. */
export async function closedRate(client: Client, inFlight: number, ms: number): Promise<number> {
  const results: Result[] = [];
  const startMs = performance.now();
  await closedLoad(inFlight, ms, async () => {
    const outcome = await client.request();
    results.push({ endMs: performance.now(), outcome });
    return Number(outcome === done);
  });
  return ratePerSecond(results, { startMs, endMs: startMs + ms }, done);
}

/** The quiet topic uses a part of the brokers' resources, as it does in every step. */
export async function measureCapacity(
  { client, quiet }: Scene,
  inFlight: number,
  ms: number,
): Promise<number> {
  using quietLoad = new OpenLoop(quiet);
  quietLoad.setRate(quietPerSecond);
  return await closedRate(client, inFlight, ms);
}

/** Offers each load in turn, without a pause in which the brokers could catch up, and then drops the load. */
export async function record({ cluster, client, quiet }: Scene, plan: Plan): Promise<Recording> {
  const { capacity, factors, measureMs, workers } = plan;
  const firstTerm = await highestMetric(cluster, termMetric);
  using budget = new BudgetWatch(cluster);
  using load = new OpenLoop(client);
  using quietLoad = new OpenLoop(quiet);
  quietLoad.setRate(quietPerSecond);
  const steps: Step[] = [];
  for (const factor of factors) {
    const [startMs, startMicros] = [performance.now(), ownCpuMicros()];
    load.setRate(factor * capacity);
    await sleep(measureMs * (factor <= 1 ? 0.5 : factor === factors.at(-1) ? 1.5 : 0.75));
    const endMs = performance.now();
    const generatorCores = (ownCpuMicros() - startMicros) / 1000 / (endMs - startMs);
    steps.push({ factor, startMs, endMs, generatorCores });
  }
  load.setRate(recoveryFactor * capacity);
  const recoverySeconds = (await recoveryMs(load)) / 1000;
  for (const loop of [load, quietLoad]) loop[Symbol.dispose]();
  await until('the quiet sends', () => quietLoad.samples.every(({ outcome }) => outcome !== undefined), 50);
  return {
    capacity,
    workers,
    steps,
    load: load.samples,
    quiet: quietLoad.samples,
    recoverySeconds,
    disconnects: client.disconnects,
    elections: (await highestMetric(cluster, termMetric)) - firstTerm,
    budgetUsedMiB: budget.peakBytes / 2 ** 20,
    residentMiB: Math.max(...cluster.brokers.map(({ pid = 0 }) => peakRssBytes(pid))) / 2 ** 20,
  };
}

/** Returns at least `recoveryMsMax` if the service does not recover. */
async function recoveryMs({ samples }: OpenLoop): Promise<number> {
  const dropMs = performance.now();
  for (;;) {
    await sleep(250);
    const nowMs = performance.now();
    const abnormalMs = lastAbnormalMs(samples, dropMs, nowMs);
    if (nowMs - abnormalMs >= normalMs + stableMs || abnormalMs - dropMs >= recoveryMsMax)
      return abnormalMs - dropMs;
  }
}

/** Samples how much of its memory budget each broker uses. */
class BudgetWatch implements Disposable {
  /** NaN if a broker did not return the metric, so that the target is missed. */
  peakBytes = 0;
  readonly #timer: NodeJS.Timeout;

  constructor(cluster: LocalCluster) {
    this.#timer = setInterval(() => void this.#sample(cluster), scrapeMs);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  async #sample(cluster: LocalCluster): Promise<void> {
    const bytes = await highestMetric(cluster, /^flotilla_memory_used_bytes$/u).catch(() => Number.NaN);
    this.peakBytes = Math.max(this.peakBytes, bytes);
  }
}
