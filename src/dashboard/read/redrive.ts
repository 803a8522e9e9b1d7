import type { Redriven } from '../../client/admin/admin.ts';
import type { ClusterLink } from './cluster-link.ts';

const timeoutMs = 5000;
/**
 * The time limit for one redrive, which keeps the browser from waiting too long for the response. If dead letters remain, the
 * visitor can submit the form again.
 */
const budgetMs = 15_000;

/**
 * Redrives a consumer group's dead letters to their original topics.
 * @param dryRun whether to count the dead letters without redriving them
 */
export function redrive(link: ClusterLink, group: string, dryRun: boolean): Promise<Redriven> {
  return link.admin.redrive({ group, dryRun }, { timeoutMs, signal: AbortSignal.timeout(budgetMs) });
}
