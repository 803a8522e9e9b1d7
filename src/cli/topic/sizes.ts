import { readTopicSizes } from '../../client/admin/topic-sizes.ts';
import type { TopicSize } from '../../client/admin/types/inventory.ts';
import { holderText, type TopicHolding } from '../../model/disk-usage.ts';
import { askerOf } from '../cluster/ask-broker.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { printList, type OutputOptions } from '../shared/format.ts';
import { requireComplete } from '../shared/missing-parts.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { bytes, count, type Column } from '../shared/table.ts';

const archivedColumn: Column<Pick<TopicSize, 'archivedBytes'>> = {
  header: 'archived',
  align: 'right',
  cell: ({ archivedBytes }) => (archivedBytes === undefined ? '-' : bytes(archivedBytes)),
};

export async function topicSizes(
  topic: string | undefined,
  options: ClusterOptions & OutputOptions,
): Promise<void> {
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  const sizes = await readTopicSizes(groups, askerOf(options), { topic, waitMs: options.timeout });
  printList(options, {
    rows: sizes.topics
      .toSorted((a, b) => (b.bytes ?? -1) - (a.bytes ?? -1))
      .map((size) => ({ ...size, messages: size.messages ?? null, bytes: size.bytes ?? null })),
    columns: [
      { header: 'topic', cell: ({ name }) => name },
      { header: 'messages', align: 'right', cell: (size) => sumText(size.messages, size, count) },
      { header: 'size', align: 'right', cell: (size) => sumText(size.bytes, size, bytes) },
      ...(sizes.topics.some((size) => size.archivedBytes !== undefined) ? [archivedColumn] : []),
      { header: 'held', align: 'right', cell: ({ held }) => (held === undefined ? '-' : bytes(held.bytes)) },
      { header: 'held for', cell: ({ held }) => (held === undefined ? '-' : heldText(held)) },
    ],
    name: ({ name }) => name,
  });
  requireComplete(sizes.missing);
}

function heldText(held: TopicHolding): string {
  return `${holderText(held)}${held.isRefused ? ' (sends are refused)' : ''}`;
}

function sumText(
  sum: number | null,
  { missing }: Pick<TopicSize, 'missing'>,
  format: (sum: number) => string,
): string {
  return sum === null ? 'unknown' : `${missing.length > 0 ? '≥ ' : ''}${format(sum)}`;
}
