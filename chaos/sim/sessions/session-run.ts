import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../../src/errors/flotilla-error.ts';
import type { ReplicatedState } from '../../../src/store/state.ts';
import { workloadNames, type SimPlan, type WorkloadName } from '../plan.ts';
import type { SimCluster } from '../world/cluster.ts';
import { sessionTopic as topic } from './calls.ts';
import { SimCrashingWorkers } from './crashing-workers.ts';
import { SimGrowingTopic } from './growing-topic.ts';
import { SimHeldMessages } from './held-messages.ts';
import { SimLimitedWorkers } from './limited-workers.ts';
import { SimTransfers } from './transfers.ts';
import { SimMessageGroups } from './message-groups.ts';
import { SimWaitingRetries } from './waiting-retries.ts';
import { SimRedrives } from './redrives.ts';
import { SimMixedFilters } from './mixed-filters.ts';
import { SimMqttSessions } from './mqtt-sessions.ts';
import type { Workload } from './workloads.ts';

const factories: Record<WorkloadName, (cluster: SimCluster, seed: number) => Workload> = {
  redrives: (cluster) => new SimRedrives(cluster),
  'waiting-retries': (cluster) => new SimWaitingRetries(cluster),
  'message-groups': (cluster) => new SimMessageGroups(cluster),
  'growing-topic': (cluster) => new SimGrowingTopic(cluster),
  'held-messages': (cluster) => new SimHeldMessages(cluster),
  'crashing-workers': (cluster) => new SimCrashingWorkers(cluster),
  'mixed-filters': (cluster, seed) => new SimMixedFilters(cluster, seed % 4 === 0 ? 'FIFO' : 'NORMAL'),
  'limited-workers': (cluster) => new SimLimitedWorkers(cluster),
  transfers: (cluster) => new SimTransfers(cluster),
  'mqtt-sessions': (cluster) => new SimMqttSessions(cluster),
};

/** Runs the optional workloads of a plan. */
export class SessionRun {
  /** Whether the work that `begin` or `finish` started has ended. */
  isIdle = true;
  readonly #cluster: SimCluster;
  readonly #workloads: readonly Workload[];
  #load: Promise<unknown> = Promise.resolve();

  constructor(cluster: SimCluster, { seed, workloads = [] }: SimPlan) {
    this.#cluster = cluster;
    const names = workloadNames.filter((name) => workloads.includes(name));
    this.#workloads = names.map((name) => factories[name](cluster, seed));
  }

  get progress(): number {
    return this.#workloads.reduce((sum, { progress = 0 }) => sum + progress, 0);
  }

  /** Prepares the workloads and then starts them. The traces of saved plans depend on both orders. */
  begin(): void {
    this.#start(async () => {
      for (const workload of this.#workloads.toReversed()) await workload.prepare?.();
      const runs = this.#workloads.map((workload) => workload.run());
      this.#load = Promise.all(runs).catch((error: unknown) => this.#cluster.fail(error));
    });
  }

  /** Stops the workloads, waits for their remaining work, and runs their final checks. */
  finish(): void {
    // A removed broker holds each request until its deadline, so clients that kept drawing it would appear stalled.
    this.#cluster.omitsRemoved = true;
    for (const workload of this.#workloads) workload.stop();
    this.#start(async () => {
      await this.#load;
      for (const workload of this.#workloads) await workload.check?.();
    });
  }

  /** Replicas that have applied the same entries hold the same rows, whether they replayed, loaded a checkpoint or were seeded. */
  compareReplicas(): void {
    const byIndex = new Map<number, unknown>();
    for (const { id, replica } of this.#cluster.members) {
      if (replica === undefined) continue;
      const { state } = replica.store;
      const rows = rowsOf(state);
      const others = byIndex.get(state.appliedIndex) ?? rows;
      assert(isDeepStrictEqual(rows, others), `${id} has different sessions or retained messages (C19)`);
      byIndex.set(state.appliedIndex, rows);
    }
  }

  #start(work: () => Promise<void>): void {
    this.isIdle = false;
    work().then(
      () => (this.isIdle = true),
      (error: unknown) => this.#cluster.fail(error),
    );
  }
}

function rowsOf({ sessions, retained }: ReplicatedState): unknown {
  const views = [...sessions.of(topic)].map(([name, row]) => [name, sessions.view(row)] as const);
  return [new Map(views), retained.of(topic), sessions.bytes, retained.bytes];
}
