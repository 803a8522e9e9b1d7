import type { ClusterLink } from './cluster-link.ts';

export interface DeadLetterCounts {
  /** The number of pending dead letters of each consumer group that has any. */
  readonly byGroup: ReadonlyMap<string, number>;
  /** Whether every leader responded. Otherwise the counts are lower bounds. */
  readonly isComplete: boolean;
}

/** Counts the dead letters of the consumer groups that the visitor may see. Never throws. */
export async function countDeadLetters(link: ClusterLink): Promise<DeadLetterCounts> {
  const missing: string[] = [];
  const queues = await link.cluster
    .listDeadLetters((names) => void missing.push(...names))
    .catch(() => undefined);
  const byGroup = new Map<string, number>();
  for (const { group, left } of queues ?? [])
    if (left > 0) byGroup.set(group, left + (byGroup.get(group) ?? 0));
  return { byGroup, isComplete: queues !== undefined && missing.length === 0 };
}

/** Returns a consumer group's count, or undefined if none was reported and a silent leader may hold some. */
export function deadLettersOf({ byGroup, isComplete }: DeadLetterCounts, group: string): number | undefined {
  return byGroup.get(group) ?? (isComplete ? 0 : undefined);
}
