/** Accounts for everything in RocketMQ that a migration does not move. */
import { note } from '../shared/format.ts';
import { several } from '../shared/table.ts';
import { inParallel, listed, sum } from './lists.ts';
import type { Migration } from './migration.ts';
import type { Survey } from './survey.ts';

export interface Skipped {
  readonly reason: string;
  readonly names: readonly string[];
}

const internal = 'internal topics of RocketMQ';

export async function skippedBy(
  { source, options }: Migration,
  { inventory, topics, failed }: Survey,
): Promise<Skipped[]> {
  const moving = new Set([...topics, ...failed].map(({ name }) => name));
  const others = [...inventory.topics.values()].filter(({ name }) => !moving.has(name));
  const byReason = new Map([
    ['clusters that --from-cluster does not select', source.otherClusters],
    [
      'queues of the selected topics in other clusters',
      topics.flatMap(({ name, foreignBrokers }) => foreignBrokers.map((broker) => `${name} on ${broker}`)),
    ],
    ['consumer groups that --ignore-group names', listed(options.ignoreGroup)],
  ]);
  await inParallel(others, async ({ name, queues }) => {
    const isOwn = source.brokers.has(name) || source.clusters.includes(name);
    const reason = inventory.groupsByTopic.has(name)
      ? 'topics that --topic does not select'
      : reasonFor(name, isOwn);
    const stored =
      reason === internal ? 0 : sum(await source.withRanges(queues), ({ min, max }) => max - min);
    const label = stored === 0 ? name : `${name} (${several(stored, 'message')})`;
    byReason.set(reason, [...(byReason.get(reason) ?? []), label]);
  });
  return [...byReason.keys()]
    .toSorted()
    .map((reason) => ({ reason, names: byReason.get(reason)?.toSorted() ?? [] }))
    .filter(({ names }) => names.length > 0);
}

function reasonFor(name: string, isOwn: boolean): string {
  if (/^%(?:RETRY|DLQ)%/.test(name))
    return 'retries and dead letters of consumer groups that are ignored, have an invalid name or consume no selected topic';
  if (name === 'TRANS_CHECK_MAX_TIME_TOPIC')
    return 'transactions that RocketMQ has discarded because no producer resolved them';
  return isOwn || name === 'BenchmarkTest' || name.startsWith('%LMQ%')
    ? 'topics whose names RocketMQ reserves'
    : internal;
}

export function noteSkipped(skipped: readonly Skipped[]): void {
  for (const { reason, names } of skipped) note(`not migrated: ${reason}: ${names.join(', ')}`);
  note('not migrated: users, ACL rules, and offsets that consumers store themselves');
}
