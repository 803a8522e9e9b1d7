import type { GroupSummary } from '../../model/groups.ts';
import { historyStepMs, seriesOf, type History } from '../../model/history.ts';
import type { Visit } from '../visit.ts';
import { topicsByGroup } from './groups.ts';
import { mapRows, sortRows } from './rows.ts';

/** The lag must rise in two consecutive intervals of this length, so that a single burst is not reported. */
const intervalMs = 20_000;
/** A growing backlog is reported from this lag time on. Below it, the lag may only consist of messages in flight. */
const growingLagMs = 10_000;
/** From this lag time on, any backlog that is not known to shrink is reported. The history lists only the largest backlogs. */
const stalledLagMs = 300_000;

export interface LaggingGroup extends GroupSummary {
  readonly topicNames: readonly string[];
}

export function isFallingBehind({ group, lag, lagMs = 0 }: GroupSummary, history: History): boolean {
  if (lagMs < growingLagMs) return false;
  const values = seriesOf(history, 'lag', group)?.values ?? [];
  const [recent, earlier] = [1, 2].map((intervals) =>
    values.at(-1 - (intervals * intervalMs) / historyStepMs),
  );
  if (lagMs >= stalledLagMs) return lag >= (earlier ?? 0);
  return recent !== undefined && earlier !== undefined && earlier < recent && recent < lag;
}

/** Lists the visitor's consumer groups that keep falling behind, with the longest lag time first. */
export async function readLaggingGroups(
  { link, view }: Pick<Visit, 'link' | 'view'>,
  pendingHistory: Promise<History>,
): Promise<readonly LaggingGroup[]> {
  const [summaries, history] = await Promise.all([
    link.cluster.listGroups(() => undefined).catch(() => []),
    pendingHistory,
  ]);
  const lagging = await mapRows(summaries, (summary) =>
    isFallingBehind(summary, history) ? summary : undefined,
  );
  if (lagging.length === 0) return [];
  const topics = await topicsByGroup((await link.traffic(view.groups)).topics);
  const rows = await mapRows(lagging, (summary) => ({
    topicNames: topics.get(summary.group) ?? [],
    ...summary,
  }));
  return sortRows(rows, (a, b) => (b.lagMs ?? 0) - (a.lagMs ?? 0));
}
