import { existsSync, mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { waitFor } from '../../chaos/host/wait.ts';
import type { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { LocalCluster, type LocalBroker } from '../../src/local-cluster/local-cluster.ts';
import type { LocalClusterOptions } from '../../src/local-cluster/options.ts';
import type { CaseContext } from '../support/case.ts';
import { killOnAbort } from '../support/child.ts';
import { readMetric } from '../support/metrics.ts';
import { workersVariable } from '../support/workers.ts';

const defaultWorkers = [0, 4];
const workersStartMs = 60_000;

/** The build and the number of workers of one cluster. */
export interface Setup {
  readonly name: string;
  readonly workers: number;
  /** The entry point of another build. */
  readonly program?: string;
}

/** The first setup is the baseline. */
export function setupsOf({
  workers = defaultWorkers,
  baselineDir,
}: Pick<CaseContext, 'workers' | 'baselineDir'>): Setup[] {
  const setupOf = (count: number): Setup => ({ name: `w${count}`, workers: count });
  if (baselineDir === undefined) return [...new Set([0, ...workers])].map(setupOf);
  const program = resolve(baselineDir, 'dist/src/cli/main.js');
  if (!existsSync(program))
    throw new Error(`${program} does not exist; run "npm run build" in ${baselineDir}`);
  return [{ name: 'base', workers: 0, program }, ...workers.map(setupOf)];
}

/** Starts three brokers in a new subdirectory of `options.dataDir`, and waits for their workers. */
export async function startCluster(
  { workers, program }: Setup,
  options: Omit<LocalClusterOptions, 'brokers'> & { readonly dataDir: string; readonly signal: AbortSignal },
  resources: ResourceStack,
): Promise<LocalCluster> {
  const dataDir = mkdtempSync(join(options.dataDir, 'cores-'));
  resources.defer(() => rm(dataDir, { recursive: true, force: true }));
  // Brokers skip an empty variable, so this also suits a build that does not have the key.
  const env = { ...options.env, [workersVariable]: workers === 0 ? '' : String(workers) };
  const cluster = resources.use(
    await LocalCluster.start({ ...options, brokers: 3, logLevel: 'warn', dataDir, env, program }),
  );
  resources.use(killOnAbort(cluster, options.signal));
  for (const { name, adminAddress } of cluster.brokers) {
    const hasWorkers = async (): Promise<boolean> =>
      ((await readMetric(adminAddress, /^flotilla_gateway_workers$/u)) ?? 0) === workers;
    await waitFor(`the workers of ${name}`, hasWorkers, { timeoutMs: workersStartMs, everyMs: 200 });
  }
  return cluster;
}

export async function leaderOf(cluster: LocalCluster): Promise<LocalBroker> {
  const leaderName = await cluster.leader();
  const leader = cluster.brokers.find(({ name }) => name === leaderName);
  if (leader === undefined) throw new Error(`the leader ${leaderName} is not one of the brokers`);
  return leader;
}
