import type { Redrive, Redriven, DeadLetter, RedriveOne } from '../../client/admin/types/dead-letters.ts';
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

export type PlannedDeadLetter = DeadLetter & { readonly warning: string | undefined };

/** Redrives a consumer group's dead letters within the time limit. */
export async function redrive(link: ClusterLink, request: Redrive): Promise<TimedRedrive> {
  const signal = AbortSignal.timeout(budgetMs);
  return {
    ...(await link.admin.redrive(request, { timeoutMs, signal })),
    isCutShort: signal.aborted,
  };
}

/** Returns one dead letter, after checking that the visitor can redrive it. */
export async function planRedriveOne(
  link: ClusterLink,
  { group, position }: RedriveOne,
): Promise<PlannedDeadLetter> {
  const warning = await redriveOne(link.cluster, { group, position, dryRun: true }, { timeoutMs });
  return { ...(await readDeadLetter(link.cluster, group, position)), warning };
}
