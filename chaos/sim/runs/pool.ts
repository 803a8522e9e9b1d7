import { Worker } from 'node:worker_threads';
import type { Sabotage } from '../../../src/config/types.ts';
import type { WorkloadName } from '../plan.ts';
import type { SimResult } from '../simulation.ts';

export interface SeedJob {
  readonly seed: number;
  readonly sabotage: readonly Sabotage[];
  /** Whether to add the session workload. @default false */
  readonly sessions?: boolean;
  /** Runs only these workloads under the seed's faults. */
  readonly only?: readonly WorkloadName[] | undefined;
  /** Whether to add an archive if the seed's plan has none. @default false */
  readonly archive?: boolean;
  /** Whether to simulate a year instead of the seed's ordinary plan. @default false */
  readonly year?: boolean;
  /** Whether to run the seed a second time and compare the traces. */
  readonly twice: boolean;
}

export interface SeedReport {
  readonly seed: number;
  readonly result: SimResult;
  readonly again: SimResult | undefined;
}

/** Runs the jobs on several threads, and reports them in completion order. */
export async function runJobs(
  orders: Iterator<SeedJob>,
  threads: number,
  onReport: (report: SeedReport) => void,
): Promise<void> {
  const workers = Array.from(
    { length: threads },
    () => new Worker(new URL('./pool-worker.js', import.meta.url)),
  );
  try {
    await Promise.all(workers.map((worker) => serve(worker, orders, onReport)));
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

/** Sends jobs to the thread one at a time. Rejects if the thread fails. */
async function serve(
  worker: Worker,
  orders: Iterator<SeedJob>,
  onReport: (report: SeedReport) => void,
): Promise<void> {
  for (let next = orders.next(); next.done !== true; next = orders.next()) {
    onReport(await runOn(worker, next.value));
  }
}

function runOn(worker: Worker, job: SeedJob): Promise<SeedReport> {
  return new Promise((resolve, reject) => {
    worker.removeAllListeners();
    worker.once('message', resolve);
    worker.once('error', reject);
    worker.postMessage(job, []);
  });
}
