import { countsAsLag } from '../../../../model/resource-key.ts';
import { runsOf, takesSlot, type LeaseRun } from '../../../consumers/lease.ts';
import type { QueueProgress } from '../../../consumers/progress.ts';
import type { TopicState } from '../../../topics/topics.ts';
import type { ReplicatedState } from '../../../state.ts';
import type { ClientLiveness } from '../../leases/clients.ts';

export interface CountingParts {
  readonly state: ReplicatedState;
  readonly clients: ClientLiveness;
  readonly clock: () => number;
}

/** Counts the messages that a consumer group's consumers hold, or that the leader is leasing to them. */
export class HeldCounts {
  total = 0;
  readonly byClient = new Map<string, number>();
  readonly #byTopic = new Map<string, number>();

  ofClient(clientId: string): number {
    return this.byClient.get(clientId) ?? 0;
  }

  ofTopic(topic: string): number {
    return this.#byTopic.get(topic) ?? 0;
  }

  add(topic: string, clientId: string, count: number): void {
    this.total += count;
    this.byClient.set(clientId, this.ofClient(clientId) + count);
    this.#byTopic.set(topic, this.ofTopic(topic) + count);
  }
}

/** Caches each queue's held runs until its leases change. */
const heldRuns = new WeakMap<QueueProgress, { changes: number; runs: readonly LeaseRun[] }>();

/** Counts from the replicated leases, so a new leader gets the same result. Waiting retries and expired leases do not count. */
export function countHeld({ state, clients, clock }: CountingParts, group: string): HeldCounts {
  const [counts, nowMs] = [new HeldCounts(), clock()];
  for (const progress of state.topics.topicsOf(group).flatMap((topic) => leasedQueues(topic, group)))
    for (const { lease, count } of runsHeldIn(progress))
      if (clients.leaseEnd(lease) > nowMs) counts.add(progress.ref.topic, lease.clientId, count);
  return counts;
}

function leasedQueues({ config, groups }: TopicState, group: string): QueueProgress[] {
  if (!countsAsLag(config.name, group)) return [];
  const queues = groups.get(group)?.filter((progress) => progress !== undefined) ?? [];
  return queues.filter(({ leases }) => leases.active.size > 0);
}

function runsHeldIn(progress: QueueProgress): readonly LeaseRun[] {
  const { active, changes } = progress.leases;
  const known = heldRuns.get(progress);
  if (known?.changes === changes) return known.runs;
  const runs = runsOf(active).filter(({ lease }) => takesSlot(lease));
  heldRuns.set(progress, { changes, runs });
  return runs;
}
