import { availableParallelism } from 'node:os';
import { toError } from '../../src/errors/flotilla-error.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { Contender, type RunningSetup } from '../cores/contender.ts';
import { summary } from '../cores/figures.ts';
import type { Load } from '../cores/load.ts';
import { loads } from '../cores/loads.ts';
import { setupsOf, startCluster, type Setup } from '../cores/setup.ts';
import { measureTlsConnects, tlsConnects } from '../cores/tls-connects.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { limitCpu } from '../support/cpu-limit.ts';
import { formatNumbers, target, type CaseResult, type Measurement } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';
import { settle } from '../support/servers.ts';

const warmUpTurns = 3;
const rounds = 5;
/** The share of the machine that the quotas may fill. The load generator and the brokers' other threads need the rest. */
const quotasShare = 0.5;
const quotaPercentMax = 50;

export const coresLoadNames: readonly string[] = [...Object.keys(loads), tlsConnects.key];

interface Plan {
  readonly setups: readonly RunningSetup[];
  readonly measureMs: number;
  /** Undefined if the host cannot set quotas. */
  readonly quotaPercent: number | undefined;
  readonly signal: AbortSignal;
}

/** Measurements by the name of their setup. */
type Rows = readonly (readonly [string, Measurement])[];

export const cores: BenchCase = {
  name: 'cores',
  title: 'CPU time per main thread, and rates with equal CPU quotas, with and without gateway workers',
  onDemand: true,
  skipsWarmUp: true,
  startsOwnBrokers: true,
  async run(rig, context) {
    const setups = setupsOf(context);
    const isChosen = (key: string): boolean => context.loads?.includes(key) !== false;
    const results: CaseResult[] = [];
    const chosen = Object.entries(loads).filter(([key]) => isChosen(key));
    if (chosen.length > 0) {
      await using resources = new ResourceStack();
      const plan = await prepare(setups, rig, context, resources);
      for (const [key, load] of chosen)
        results.push(...(await report({ key, ...load }, context, () => compare(key, load, plan))));
    }
    for (const setup of isChosen(tlsConnects.key) ? setups : []) {
      const measure = async (): Promise<Rows> => [
        [setup.name, await measureTlsConnects(setup, rig.cluster.dataDir, context)],
      ];
      results.push(...(await report(tlsConnects, context, measure)));
    }
    return results;
  },
};

/** Prints a load's results as soon as they are measured. A load that fails does not end the case. */
async function report(
  { key, title }: { readonly key: string; readonly title: string },
  { log, signal }: CaseContext,
  measure: () => Promise<Rows>,
): Promise<CaseResult[]> {
  signal.throwIfAborted();
  log(`  ${key}: ${title}`);
  try {
    const rows = await measure();
    for (const [setup, { numbers }] of rows) log(`    ${setup}: ${formatNumbers(numbers)}`);
    return rows.map(([setup, measurement]) => ({ name: `cores-${key}-${setup}`, title, ...measurement }));
  } catch (error) {
    log(`    failed: ${toError(error).message}`);
    return [{ name: `cores-${key}`, title, numbers: {}, targets: [target('run', 'completes', false)] }];
  }
}

/** Starts one cluster per setup, which all loads share. */
async function prepare(
  wanted: readonly Setup[],
  { cluster: shared, measureMs }: Rig,
  { brokerEnv: env, signal, log, quotaPercent = defaultQuotaPercent(wanted) }: CaseContext,
  resources: ResourceStack,
): Promise<Plan> {
  const options = { dataDir: shared.dataDir, env, signal, mqtt: true, amqp: true, stomp: true };
  const setups: RunningSetup[] = [];
  for (const setup of wanted)
    setups.push({ ...setup, cluster: await startCluster(setup, options, resources) });
  try {
    await using trial = new ResourceStack();
    await limitCpu(shared, quotaPercent, trial, { scope: 'main thread' });
  } catch (error) {
    log(`  Measuring without CPU quotas, which need root and cgroup v1 (${toError(error).message}).`);
    return { setups, measureMs, signal, quotaPercent: undefined };
  }
  log('  Ratios with quotas are extrapolations to a machine with a core for each main thread.');
  return { setups, measureMs, signal, quotaPercent };
}

/** The busy main threads are those of the three cores and of the leader's workers. */
function defaultQuotaPercent(setups: readonly Setup[]): number {
  const threads = 3 + Math.max(...setups.map(({ workers }) => workers));
  return Math.min(quotaPercentMax, Math.floor((100 * quotasShare * availableParallelism()) / threads));
}

/** The setups take turns, so that a change in the machine's speed affects all of them. */
async function compare(topic: string, load: Load, plan: Plan): Promise<Rows> {
  const { setups, measureMs, quotaPercent, signal } = plan;
  const brokers = setups.flatMap(({ cluster }) => cluster.brokers);
  await using resources = new ResourceStack();
  const contenders: Contender[] = [];
  async function inTurn(action: (contender: Contender) => Promise<unknown>): Promise<void> {
    for (const contender of contenders) {
      await action(contender);
      await settle(brokers);
    }
  }
  for (const setup of setups)
    contenders.push(await Contender.open(setup, load, { topic, measureMs }, resources));
  await inTurn(async ({ run }) => {
    for (let turn = 0; turn < warmUpTurns; turn++) await run(measureMs / 2);
  });
  for (let round = 0; round < rounds; round++)
    await inTurn((contender) => contender.turn(measureMs / rounds));
  if (quotaPercent !== undefined && load.staysInCore !== true)
    await inTurn((contender) => contender.limitedTurn(measureMs, quotaPercent, signal));
  const finished = await Promise.all(
    contenders.map(
      async (contender) => [contender.setup.name, await contender.finish(measureMs / 4)] as const,
    ),
  );
  return finished.map(([name, own]) => [name, summary(load, own, finished[0]?.[1] ?? own)]);
}
