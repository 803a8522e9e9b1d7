import { workloadNames, type SimPlan, type WorkloadName } from '../plan.ts';
import { blockedPerQueue } from './held-messages.ts';

/** Clients that use their own topics and check what they receive. */
export interface Workload {
  /** Counts completed steps, each of which restarts the liveness timeout. It must be bounded after `stop`, or a stall goes unnoticed. */
  readonly progress?: number;
  /** Runs before the faults begin. */
  prepare?(): Promise<void>;
  /** Resolves after `stop`, once the remaining work is done. */
  run(): Promise<void>;
  stop(): void;
  /** Runs after all workloads have finished. */
  check?(): Promise<void>;
}

/** Adds the workloads of `--sessions` to a plan. The expensive ones run in only some of the seeds. */
export function withSessions(plan: SimPlan): SimPlan {
  const isDrawn: Partial<Record<WorkloadName, boolean>> = {
    'mixed-filters': plan.seed % 3 === 2,
    'limited-workers': plan.seed % 4 === 3,
    'waiting-retries': plan.seed % 3 === 0,
    'held-messages': plan.seed % 5 === 0,
  };
  return withWorkloads(
    plan,
    workloadNames.filter((name) => isDrawn[name] ?? true),
  );
}

/**
 * Returns a plan with the same faults in which the given workloads cause most of the traffic. One slow producer and one consumer
 * remain, because the liveness checks observe them. The run uses the newest data format, which most workloads require.
 */
export function withOnly(plan: SimPlan, workloads: readonly WorkloadName[]): SimPlan {
  const options = { ...plan.options, producers: 1, consumers: 1, pauseMs: 400, upgradeAtMs: undefined };
  return withWorkloads(
    { seed: plan.seed, options, faults: plan.faults, slowDisks: plan.slowDisks, readers: false },
    workloads,
  );
}

/** Only the first broker group is kept, because sessions and commits never span broker groups. */
function withWorkloads(plan: SimPlan, workloads: readonly WorkloadName[]): SimPlan {
  const limits = workloads.includes('held-messages') ? { blockedPerQueue } : {};
  return { ...plan, further: [], workloads, options: { ...plan.options, ...limits } };
}
