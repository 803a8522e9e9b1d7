import { readTopicSizes } from '../../client/admin/topic-sizes.ts';
import type { TopicSize } from '../../client/admin/types/inventory.ts';
import { askerOf } from '../cluster/ask-broker.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { printList, type OutputOptions } from '../shared/format.ts';
import { demandComplete } from '../shared/missing-parts.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { bytes, count } from '../shared/table.ts';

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
    ],
    name: ({ name }) => name,
  });
  demandComplete(sizes.missing);
}

function sumText(
  sum: number | null,
  { missing }: Pick<TopicSize, 'missing'>,
  format: (sum: number) => string,
): string {
  return sum === null ? 'unknown' : `${missing.length > 0 ? '≥ ' : ''}${format(sum)}`;
}
