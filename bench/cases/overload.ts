import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { toError } from '../../src/errors/flotilla-error.ts';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import { done } from '../overload/client.ts';
import { budgetMiB, dueIn, stepNumbers, summary, type Recording } from '../overload/figures.ts';
import { loads, type Load, type Scene } from '../overload/loads.ts';
import type { Sample } from '../overload/open-loop.ts';
import { closedRate, measureCapacity, record } from '../overload/record.ts';
import type { BenchCase, CaseContext } from '../support/case.ts';
import { killOnAbort } from '../support/child.ts';
import { limitCpu } from '../support/cpu-limit.ts';
import { formatNumbers, target, type CaseResult } from '../support/result.ts';
import type { Rig } from '../support/rig.ts';

/** With this multiple of a load's requests in flight, limited disks cause refusals. */
const overloadFactor = 16;
/** The length of the warm-up under overload for each gateway worker, as a multiple of `--seconds`. */
const workerWarmUp = 2;

export const overload: BenchCase = {
  name: 'overload',
  title: 'sends and connects in an open loop, below and above the capacity of limited brokers',
  onDemand: true,
  skipsWarmUp: true,
  startsOwnBrokers: true,
  async run(rig, context) {
    const results: CaseResult[] = [];
    for (const [key, load] of Object.entries(loads)) {
      if (context.loads?.includes(key) === false || context.signal.aborted) continue;
      const [name, { title }] = [`overload-${key}`, load];
      context.log(`  ${key}: ${title}`);
      try {
        const recording = await measure(load, rig, context);
        logOutcomes(recording, context);
        const measurement = summary(recording);
        context.log(`    ${formatNumbers(measurement.numbers)}`);
        results.push({ name, title, ...measurement });
        for (const step of recording.steps) {
          const numbers = stepNumbers(recording, step);
          results.push({ name: `${name}-${step.factor}x`, title, numbers, targets: [] });
        }
      } catch (error) {
        context.log(`    failed: ${toError(error).message}`);
        results.push({ name, title, numbers: {}, targets: [target('run', 'completes', false)] });
      }
    }
    return results;
  },
};

async function measure(load: Load, rig: Rig, context: CaseContext): Promise<Recording> {
  const { brokerEnv: env, factors, signal } = context;
  await using resources = new ResourceStack();
  const dataDir = join(rig.cluster.dataDir, 'overload');
  resources.defer(() => rm(dataDir, { recursive: true, force: true }));
  const sets = [`memory.budgetBytes=${budgetMiB}MiB`];
  const scene = await load.start({ brokers: 3, dataDir, env, sets, logLevel: 'warn', signal }, resources);
  resources.use(killOnAbort(scene.cluster, signal));
  const [workers = 0] = context.workers ?? [];
  await warmUp(scene, load, rig.measureMs, workers);
  const { cpuPercent, cpuScope: scope } = load;
  // With a whole limit each, the workers would serve more than the load generator can exceed.
  if (cpuPercent !== undefined)
    await limitCpu(scene.cluster, cpuPercent, resources, {
      scope,
      workerPercent: cpuPercent / Math.max(1, workers),
    });
  const measureMs = rig.measureMs * (load.stretch ?? 1);
  const capacity = await measureCapacity(scene, load.inFlight, 0.75 * measureMs);
  if (capacity === 0) throw new Error('no request succeeded in the closed loop');
  const recording = await record(scene, { capacity, factors, measureMs, workers });
  // A graceful stop would first store the brokers' backlog.
  await Promise.all(scene.cluster.brokers.map(({ name }) => scene.cluster.kill(name)));
  return load.closesConnections === true ? { ...recording, disconnects: undefined } : recording;
}

async function warmUp(scene: Scene, load: Load, measureMs: number, workers: number): Promise<void> {
  const run = (inFlight: number, ms: number): Promise<unknown> =>
    Promise.all([
      closedRate(scene.warmUpClient ?? scene.client, inFlight, ms),
      closedRate(scene.quiet, 3, ms),
    ]);
  // With few requests in flight, V8 also compiles the code that runs once per turn or per log entry.
  for (const inFlight of [3, load.inFlight]) await run(inFlight, (measureMs * (load.warmUp ?? 0.125)) / 2);
  // Every worker compiles the code for refusals separately, which would take all of a small host's CPU time during the steps.
  if (workers > 0 && load.cpuPercent === undefined)
    await run(overloadFactor * load.inFlight, workerWarmUp * workers * measureMs);
}

/** Shows how the requests of each step ended, which helps to explain a missed target. */
function logOutcomes({ steps, load, quiet }: Recording, { log }: CaseContext): void {
  for (const step of steps) log(`    ${step.factor}x: ${countOutcomes(dueIn(load, step))}`);
  const failed = quiet.filter(({ outcome }) => outcome !== done);
  if (failed.length > 0) log(`    quiet topic: ${countOutcomes(failed)}`);
}

function countOutcomes(samples: readonly Sample[]): string {
  const counts: Record<string, number> = {};
  for (const { outcome = 'in flight' } of samples) counts[`${outcome}:`] = (counts[`${outcome}:`] ?? 0) + 1;
  return formatNumbers(counts);
}
