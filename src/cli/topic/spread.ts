import { setTimeout } from 'node:timers/promises';
import type { AdminClient } from '../../client/admin/admin-client.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { shareOf, versionOf, type Placement } from '../../model/placement.ts';
import type { TopicConfig } from '../../model/topics.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { formatOf, note, printList, printObject, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';

interface SpreadOptions extends ClusterOptions, OutputOptions {
  readonly spread: readonly string[];
  readonly dryRun: boolean;
  readonly force?: boolean;
}

const pollMs = 200;

/**
 * Changes the broker groups that a topic is spread across, and prints each group's share of new messages. Then waits until all of
 * those groups have applied the new placement.
 */
export async function spreadTopic(name: string, options: SpreadOptions): Promise<void> {
  const { spread, dryRun, timeout } = options;
  const mode = options.force === true ? 'force' : undefined;
  const config = await withAdmin(options, (admin) => admin.spreadTopic(name, spread, dryRun, mode));
  const { placement } = config;
  if (placement === undefined || placement.formerOwners.length === 0)
    note(`topic "${name}" is already spread across these broker groups`);
  else
    note(
      dryRun
        ? `would redistribute new messages for topic "${name}"`
        : `redistributing new messages for topic "${name}"`,
    );
  printShares(name, config, options);
  if (!dryRun && placement !== undefined)
    await withAdmin(options, (admin) => waitForPlacement(admin, config, performance.now() + timeout));
}

function printShares(name: string, config: TopicConfig, options: SpreadOptions): void {
  const format = formatOf(options);
  if (format === 'json' || format === 'yaml' || format === 'name')
    return printObject(options, { ...config }, name);
  const { placement } = config;
  // A placement still names broker groups that have left the cluster. To hide them, list only the broker groups that have a share
  // of the messages before or after the change.
  const hasShare = (part: number): boolean =>
    [placement, before(placement)].some((each) => each !== undefined && shareOf(each, part) > 0);
  const rows = (placement?.groups ?? []).flatMap((group, part) => (hasShare(part) ? [{ group, part }] : []));
  return printList(options, {
    rows,
    columns: [
      { header: 'broker group', cell: ({ group }) => group },
      { header: 'before', cell: ({ part }) => percent(before(placement), part), align: 'right' },
      { header: 'after', cell: ({ part }) => percent(placement, part), align: 'right' },
    ],
    name: ({ group }) => group,
  });
}

function before(placement: Placement | undefined): Placement | undefined {
  if (placement === undefined || placement.formerOwners.length === 0) return placement;
  return { ...placement, owners: placement.formerOwners };
}

function percent(placement: Placement | undefined, part: number): string {
  return placement === undefined ? '' : `${Math.round(shareOf(placement, part) * 100)} %`;
}

/**
 * Waits until every broker group of the topic has applied the new placement. If the wait times out, the cluster still completes
 * the change.
 */
export async function waitForPlacement(
  admin: AdminClient,
  config: TopicConfig,
  deadlineMs: number,
): Promise<void> {
  const { name, placement } = config;
  for (;;) {
    const { groups } = await admin.clusterStatus();
    // Check only existing broker groups, because a placement still lists broker groups that have left the cluster.
    const missing = groups
      .filter((group) => placement?.groups.includes(group.name) === true)
      .filter(({ topics }) => versionOf(topics.get(name) ?? {}) < versionOf(config))
      .map((group) => group.name);
    if (missing.length === 0) return;
    if (performance.now() > deadlineMs) {
      const text = `${missing.join(', ')} did not apply the new placement in time; the change continues in the background`;
      throw new FlotillaError('CHANGE_PENDING', text);
    }
    await setTimeout(pollMs);
  }
}
