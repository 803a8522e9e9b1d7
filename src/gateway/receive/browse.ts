import type { FilterExpression } from '../../model/filter/message-filter.ts';
import { firstQueueOf } from '../../model/placement.ts';
import type { TopicConfig } from '../../model/topics.ts';
import type { QueuePosition } from '../../proto/read-wire.ts';
import type { ReadMessagesResult } from '../../store/api.ts';
import type { ClusterView } from '../../model/cluster.ts';

export interface BrowseOptions {
  readonly filter: FilterExpression;
  /** The `positions` of the previous page. @default the start of every queue */
  readonly positions?: readonly QueuePosition[] | undefined;
  readonly maxMessages: number;
  /** The approximate size limit of the page. */
  readonly maxBytes: number;
}

export interface BrowsePage {
  /** Single message records. A page can be empty before the end, because the leader limits how far one request scans. */
  readonly records: readonly Buffer[];
  readonly positions: readonly QueuePosition[];
  /** Whether every queue was already at its end, in which case the page is empty. */
  readonly isEnd: boolean;
}

export function firstPositions(
  { name, queues, placement }: TopicConfig,
  { groups }: ClusterView,
): QueuePosition[] {
  return (placement?.groups ?? ['']).flatMap((host, part) => {
    const length = groups.find((group) => group.name === host)?.topics.get(name)?.readQueues ?? queues;
    return Array.from({ length }, (_, at) => ({ queueId: firstQueueOf(part) + at, queueOffset: 0 }));
  });
}

export function pageOf(
  { records, positions }: ReadMessagesResult,
  from: readonly QueuePosition[],
): BrowsePage {
  const isEnd = positions.every(({ queueOffset }, at) => queueOffset === from[at]?.queueOffset);
  return { records, positions, isEnd };
}
