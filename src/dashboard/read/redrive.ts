import type { Redriven, DeadLetter, RedriveOne } from '../../client/admin/types/dead-letters.ts';
import { readDeadLetter, redriveOne } from '../../client/admin/dead-letters.ts';
import type { ClusterLink } from './cluster-link.ts';

const timeoutMs = 5000;
/**
 * The time limit for one redrive, which keeps the browser from waiting too long for the response. If dead letters remain, the
 * visitor can submit the form again.
 */
const budgetMs = 15_000;

export interface TimedRedrive extends Redriven {
  /** Whether the time limit ended the redrive, so that the counts may not cover all dead letters. */
  readonly isCutShort: boolean;
}

/**
 * Redrives a consumer group's dead letters to their original topics.
 * @param dryRun whether to count the dead letters without redriving them
 */
export async function redrive(link: ClusterLink, group: string, dryRun: boolean): Promise<TimedRedrive> {
  const signal = AbortSignal.timeout(budgetMs);
  return {
    ...(await link.admin.redrive({ group, dryRun }, { timeoutMs, signal })),
    isCutShort: signal.aborted,
  };
}

/** Returns one dead letter, after checking that the visitor can redrive it. */
export async function planRedriveOne(
  link: ClusterLink,
  { group, position }: RedriveOne,
): Promise<DeadLetter> {
  await redriveOne(link.cluster, { group, position, dryRun: true }, { timeoutMs });
  return readDeadLetter(link.cluster, group, position);
}
