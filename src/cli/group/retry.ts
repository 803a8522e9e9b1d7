import type { AdminClient } from '../../client/admin/admin-client.ts';
import { retryGroup } from '../../client/admin/retry-group.ts';
import type { TopicRetries } from '../../client/admin/types/consumer-groups.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { groupOfRetries } from '../../model/resource-key.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { confirm } from '../shared/confirm.ts';
import { note, printList, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { count, several, span } from '../shared/table.ts';

interface RetryOptions extends ClusterOptions, OutputOptions {
  readonly topic?: string | undefined;
  readonly id?: string | undefined;
  readonly deadLetter: boolean;
  readonly includeExtended: boolean;
  readonly yes: boolean;
  readonly dryRun: boolean;
}

const progressMs = 1000;

export async function retryMessages(group: string, options: RetryOptions): Promise<void> {
  const { topic, id, deadLetter, includeExtended, dryRun } = options;
  const verb = deadLetter ? 'dead-letter' : 'retry';
  const past = deadLetter ? 'dead-lettered' : 'made due';
  const run = (isPreview: boolean): Promise<readonly TopicRetries[]> => {
    const request = { group, topic, id, deadLetter, includeExtended, dryRun: isPreview };
    const onProgress = progressNotes(isPreview ? 'counted' : past);
    return withAdmin(options, (admin) => retryGroup(admin, { ...request, onProgress }));
  };
  const extent = (rows: readonly TopicRetries[]): string =>
    `${several(sum(rows, 'messages'), 'message')} of consumer group "${group}"`;
  if ((deadLetter || includeExtended) && !dryRun)
    await confirm(options, `${verb} ${options.yes ? 'the messages' : extent(await run(true))}`, group);
  const rows = await run(dryRun);
  printList(options, {
    rows,
    columns: [
      { header: 'topic', cell: (row) => row.topic },
      { header: 'messages', cell: ({ messages }) => String(messages), align: 'right' },
      { header: 'possibly running', cell: ({ extended }) => String(extended), align: 'right' },
    ],
    name: (row) => row.topic,
  });
  if (sum(rows, 'messages') > 0)
    note(`${dryRun ? `would ${verb}` : past}${dryRun ? '' : ':'} ${extent(rows)}`);
  else note(`consumer group "${group}" has no waiting retry${id === undefined ? '' : ` with the id ${id}`}`);
  await withAdmin(options, (admin) => noteOmissions(admin, group, rows));
}

function sum(rows: readonly TopicRetries[], key: 'messages' | 'extended' | 'unreadable'): number {
  return rows.reduce((total, row) => total + row[key], 0);
}

function progressNotes(past: string): (messages: number) => void {
  let reportedAtMs = performance.now();
  return (messages) => {
    if (performance.now() - reportedAtMs < progressMs) return;
    reportedAtMs = performance.now();
    note(`${count(messages)} ${past} so far`);
  };
}

/** @throws FlotillaError OUTCOME_UNKNOWN if some messages could not be dead-lettered */
async function noteOmissions(
  admin: AdminClient,
  group: string,
  rows: readonly TopicRetries[],
): Promise<void> {
  const { queues } = await admin.describeGroup(group, () => undefined);
  if (queues.some(({ topic }) => groupOfRetries(topic) === group))
    note('the retries of classic consumers are delayed messages, which this command does not change');
  if (sum(rows, 'extended') > 0)
    note(
      `left ${several(sum(rows, 'extended'), 'message')} unchanged that may still be running, because a RocketMQ client's nack ` +
        'looks like a lease extension; select one with --id, or all with --include-extended',
    );
  for (const { topic, extendedLeases } of rows)
    for (const { queueId, offset, attempt, remainingMs } of extendedLeases) {
      // The administrator of a consumer group may lack the right to read the topic.
      const [stored] = await admin.readQueue(topic, queueId, { offset, maxMessages: 1 }).catch(() => []);
      const place = `${topic}, queue ${queueId}, offset ${offset}`;
      note(
        `  ${stored?.messageId ?? 'unknown id'}  ${place}, attempt ${attempt}, due in ${span(remainingMs)}`,
      );
    }
  if (sum(rows, 'unreadable') > 0)
    throw new FlotillaError(
      'OUTCOME_UNKNOWN',
      `${several(sum(rows, 'unreadable'), 'message')} could not be read for dead-lettering; check flotilla cluster health, and try again`,
    );
}
