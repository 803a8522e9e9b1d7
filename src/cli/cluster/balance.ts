import type { BalancedTopic } from '../../client/admin/types/topics.ts';
import { balance, waiting } from '../../client/admin/balance.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { note, printList, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { several } from '../shared/table.ts';

/** Minimum interval between progress reports. */
const reportIntervalMs = 2000;

/** Rebalances topics across broker groups and prints the result. Throws CHANGE_PENDING if some topics cannot move yet. */
export async function balanceTopics(
  options: ClusterOptions & OutputOptions & { readonly dryRun: boolean },
): Promise<void> {
  const { dryRun } = options;
  const topics = await withAdmin(options, (admin) => balance(admin, { dryRun, onTopic: progress() }));
  const shared = topics.filter(({ refusal }) => refusal === undefined).length;
  const done = dryRun ? 'would rebalance' : 'rebalanced';
  note(topics.length === 0 ? 'no topics need rebalancing' : `${done} ${several(shared, 'topic')}`);
  printList<BalancedTopic>(options, {
    rows: topics,
    columns: [
      { header: 'topic', cell: ({ topic }) => topic },
      { header: 'before', cell: ({ before }) => before.join(', ') },
      { header: 'after', cell: ({ after }) => after.join(', ') },
      { header: 'why it stays', isProse: true, cell: ({ refusal }) => refusal?.message ?? '' },
    ],
    name: ({ topic }) => topic,
  });
  const pending = waiting(topics).length;
  if (pending > 0)
    throw new FlotillaError(
      'CHANGE_PENDING',
      `${several(pending, 'topic')} cannot be rebalanced yet: run the command again later`,
    );
}

function progress(): () => void {
  let topics = 0;
  let reportedAtMs = performance.now();
  return () => {
    topics += 1;
    if (performance.now() - reportedAtMs < reportIntervalMs) return;
    reportedAtMs = performance.now();
    note(`  ${several(topics, 'topic')} so far`);
  };
}
