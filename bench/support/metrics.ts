import type { LocalCluster } from '../../src/local-cluster/local-cluster.ts';

export const termMetric: RegExp = /^flotilla_raft_term$/u;
/** Prometheus's default timeout. */
const scrapeMs = 10_000;

/** Returns the sum of all samples whose metric name matches, or undefined if the process exposes none. */
export async function readMetric(adminAddress: string, name: RegExp): Promise<number | undefined> {
  const response = await fetch(`http://${adminAddress}/metrics`, { signal: AbortSignal.timeout(scrapeMs) });
  let sum: number | undefined;
  for (const line of (await response.text()).split('\n')) {
    const [sample = '', value] = line.split(' ');
    if (line.startsWith('#') || value === undefined || !name.test(sample.replace(/\{.*/u, ''))) continue;
    sum = (sum ?? 0) + Number(value);
  }
  return sum;
}

/** Returns the highest value among the brokers, or NaN if one of them does not expose the metric. */
export async function highestMetric({ brokers }: LocalCluster, name: RegExp): Promise<number> {
  const values = await Promise.all(brokers.map(({ adminAddress }) => readMetric(adminAddress, name)));
  return Math.max(...values.map((value) => value ?? Number.NaN));
}
