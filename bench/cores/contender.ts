import { addAbortListener } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ResourceStack } from '../../src/lifecycle/resource-stack.ts';
import type { LocalBroker, LocalCluster } from '../../src/local-cluster/local-cluster.ts';
import { limitCpu } from '../support/cpu-limit.ts';
import { highestMetric, readMetric, termMetric } from '../support/metrics.ts';
import { mainThreadMicros, ownCpuMicros, workerPids } from '../support/proc.ts';
import { queueCount } from '../support/rig.ts';
import type { Interval, Recording } from './figures.ts';
import type { Destination, Load, Run } from './load.ts';
import { leaderOf, type Setup } from './setup.ts';

export interface RunningSetup extends Setup {
  readonly cluster: LocalCluster;
}

/** One load on the leader of one cluster. */
export class Contender {
  readonly setup: RunningSetup;
  readonly run: Run;
  readonly #leader: LocalBroker;
  readonly #firstTerm: number;
  readonly #turns: Interval[] = [];
  #limited: Pick<Recording, 'limited'> = {};

  private constructor(setup: RunningSetup, run: Run, leader: LocalBroker, firstTerm: number) {
    this.setup = setup;
    this.run = run;
    this.#leader = leader;
    this.#firstTerm = firstTerm;
  }

  static async open(
    setup: RunningSetup,
    load: Load,
    { topic, measureMs }: Omit<Destination, 'broker'>,
    resources: ResourceStack,
  ): Promise<Contender> {
    const { cluster } = setup;
    await cluster.createTopic({ name: topic, queues: queueCount });
    const [broker, term] = [await leaderOf(cluster), await highestMetric(cluster, termMetric)];
    return new Contender(setup, await load.open({ broker, topic, measureMs }, resources), broker, term);
  }

  async turn(ms: number): Promise<void> {
    this.#turns.push(await this.#measure(this.run, ms));
  }

  /** Runs a turn in which every main thread of the cluster has this percentage of a core. */
  async limitedTurn(ms: number, quotaPercent: number, signal: AbortSignal): Promise<void> {
    await using limits = new ResourceStack();
    // An interrupted benchmark exits without waiting for the turn.
    limits.use(addAbortListener(signal, () => void limits[Symbol.asyncDispose]()));
    await limitCpu(this.setup.cluster, quotaPercent, limits, { scope: 'main thread' });
    this.#limited = { limited: { ...(await this.#measure(this.run, ms)), quotaPercent } };
  }

  /** Measures the idle cluster for `idleMs`, with the load's connections still open, and returns all measurements. */
  async finish(idleMs: number): Promise<Recording> {
    const { workers, cluster } = this.setup;
    const idle = await this.#measure((ms) => sleep(ms, { messages: 0, ms }), idleMs);
    const elections = (await highestMetric(cluster, termMetric)) - this.#firstTerm;
    return { workers, turns: this.#turns, idle, elections, ...this.#limited };
  }

  async #measure(run: Run, ms: number): Promise<Interval> {
    const { pid: leaderPid = 0, adminAddress } = this.#leader;
    const commitIndex = async (): Promise<number> =>
      (await readMetric(adminAddress, /^flotilla_raft_commit_index$/u)) ?? Number.NaN;
    const firstIndex = await commitIndex();
    const workers = workerPids(leaderPid).map(stopwatch);
    const followers = this.setup.cluster.brokers.flatMap(({ pid = 0 }) =>
      pid === leaderPid ? [] : [stopwatch(pid)],
    );
    const [core, startMicros] = [stopwatch(leaderPid), ownCpuMicros()];
    const turn = await run(ms);
    return {
      ...turn,
      core: core(),
      workers: workers.map((read) => read()),
      followers: followers.map((read) => read()),
      generatorMicros: ownCpuMicros() - startMicros,
      entries: (await commitIndex()) - firstIndex,
    };
  }
}

/** The returned function reports the CPU time that the process's main thread has used since this call. */
function stopwatch(pid: number): () => number {
  const startMicros = mainThreadMicros(pid);
  return () => mainThreadMicros(pid) - startMicros;
}
