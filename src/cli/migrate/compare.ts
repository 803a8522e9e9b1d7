import { FlotillaError } from '../../errors/flotilla-error.ts';
import { printList, type OutputOptions } from '../shared/format.ts';
import { count } from '../shared/table.ts';
import { sum } from './lists.ts';
import type { Migration } from './migration.ts';
import type { TopicPosition } from './positions.ts';
import { copyRange } from './shift.ts';
import { queueName } from './source.ts';

/** One value in both clusters. */
interface Pair {
  readonly rocketmq: number;
  readonly flotilla: number | undefined;
}

/** Compares the ends of a topic's queues, or, if `group` is set, a consumer group's offsets on them. */
export interface Comparison {
  readonly topic: string;
  readonly group: string | undefined;
  readonly matches: boolean;
  /** The number of stored messages in Flotilla, or the consumer group's backlog. */
  readonly messages: number;
  readonly queues: readonly (Pair & {
    readonly brokerName: string;
    readonly queueId: number;
    readonly targetId: number;
    /** The amount by which the queue's offsets are higher in Flotilla. It is already subtracted from `flotilla`. */
    readonly shift: number;
  })[];
}

/** Reads a topic's queue ends and consumer offsets back from Flotilla, and compares them with those of RocketMQ. */
export async function compare(
  { admin }: Migration,
  topic: string,
  position: TopicPosition,
): Promise<Comparison[]> {
  const { queues: copies } = await admin.describeTopic(topic);
  const row = (
    group: string | undefined,
    here: ReadonlyMap<number, number>,
    messages: number,
  ): Comparison => {
    const queues = position.queues.map((queue) => {
      const { brokerName, queueId, targetId, max, offsets } = queue;
      const [offset, { shift }] = [here.get(targetId), copyRange(copies, queue)];
      const rocketmq = group === undefined ? max : (offsets.get(group) ?? 0);
      return {
        brokerName,
        queueId,
        targetId,
        shift,
        rocketmq,
        flotilla: offset === undefined ? undefined : offset - shift,
      };
    });
    return {
      topic,
      group,
      matches: queues.every(({ rocketmq, flotilla }) => rocketmq === flotilla),
      messages,
      queues,
    };
  };
  const ends = new Map(copies.map(({ queueId, maxOffset }) => [queueId, maxOffset]));
  const rows = [
    row(
      undefined,
      ends,
      sum(copies, ({ minOffset, maxOffset }) => maxOffset - minOffset),
    ),
  ];
  for (const group of position.groups) {
    const status = await admin.describeGroup(group).catch((error: unknown) => {
      if (FlotillaError.is(error, 'GROUP_NOT_FOUND')) return undefined;
      throw error;
    });
    const own = status?.queues.filter((queue) => queue.topic === topic) ?? [];
    const offsets = new Map(own.map(({ queueId, committedOffset }) => [queueId, committedOffset]));
    rows.push(
      row(
        group,
        offsets,
        sum(own, ({ lag }) => lag),
      ),
    );
  }
  return rows;
}

export function printComparison(options: OutputOptions, rows: readonly Comparison[]): void {
  printList(options, {
    rows,
    columns: [
      { header: 'topic', cell: ({ topic }) => topic },
      { header: 'offsets of', cell: ({ group }) => group ?? '(queue ends)' },
      {
        header: 'rocketmq',
        cell: ({ queues }) => count(sum(queues, ({ rocketmq }) => rocketmq)),
        align: 'right',
      },
      {
        header: 'flotilla',
        cell: ({ queues }) => count(sum(queues, ({ flotilla }) => flotilla ?? 0)),
        align: 'right',
      },
      { header: 'messages', cell: ({ messages }) => count(messages), align: 'right' },
      { header: 'match', cell: ({ matches }) => (matches ? 'yes' : 'NO') },
    ],
    name: ({ topic, group }) => group ?? topic,
  });
}

/** @throws FlotillaError CHECK_FAILED, naming the first difference */
export function refuseDifferences(rows: readonly Comparison[]): void {
  for (const { topic, group, queues } of rows) {
    const queue = queues.find(({ rocketmq, flotilla }) => rocketmq !== flotilla);
    if (queue === undefined) continue;
    const what = group === undefined ? 'the end of' : `the offset of consumer group ${group} on`;
    throw new FlotillaError(
      'CHECK_FAILED',
      `${what} ${queueName({ ...queue, topic })} is ${queue.rocketmq} in RocketMQ, but ${queue.flotilla ?? 'missing'} in Flotilla`,
    );
  }
}
