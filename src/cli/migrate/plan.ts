import { getProducerConnections } from '../../classic-client/requests/admin.ts';
import { orUndefined } from '../../classic-client/request.ts';
import { responseCodes } from '../../proto/remoting/codes.ts';
import { note, printList } from '../shared/format.ts';
import { count, several } from '../shared/table.ts';
import type { MigrateOptions } from './options.ts';
import { failedQueues } from './forwarder.ts';
import type { Inventory } from './inventory.ts';
import { queueCount } from './layout.ts';
import { inParallel, sum } from './lists.ts';
import { withMigration, type Migration } from './migration.ts';
import { positionOf, startOf } from './positions.ts';
import type { SourceCluster } from './source.ts';
import { noteFindings, refuseProblems, survey, type MovingTopic } from './survey.ts';

interface GroupPlan {
  readonly group: string;
  /** Undefined if the consumer group stores no offsets in RocketMQ. */
  readonly backlog: number | undefined;
  readonly retries: number;
  readonly deadLetters: number;
  readonly consumers: readonly string[];
}

interface TopicPlan extends Pick<MovingTopic, 'state' | 'layout' | 'queues' | 'problems' | 'warnings'> {
  readonly topic: string;
  readonly toCopy: number;
  readonly groups: readonly GroupPlan[];
}

/** Prints what a migration would move. It changes neither cluster. */
export function plan(options: MigrateOptions): Promise<void> {
  return withMigration(options, async (migration) => {
    const { source } = migration;
    const { inventory, topics } = await survey(migration);
    const rows = await inParallel(topics, (topic) => planTopic(migration, inventory, topic));
    note(`RocketMQ brokers: ${source.brokerNames.join(', ')}`);
    printList(options, {
      rows,
      columns: [
        { header: 'topic', cell: ({ topic }) => topic },
        { header: 'state', cell: ({ state }) => state },
        { header: 'queues', cell: ({ queues, layout }) => `${queues.length} -> ${queueCount(layout)}` },
        { header: 'broker groups', cell: ({ layout }) => layout.groups.join() || 'one' },
        { header: 'to copy', cell: ({ toCopy }) => count(toCopy), align: 'right' },
        {
          header: 'consumer groups',
          cell: ({ groups }) => groups.map(({ group }) => group).join() || '-',
          isProse: true,
        },
      ],
      name: ({ topic }) => topic,
    });
    for (const { topic, groups } of rows) for (const group of groups) note(groupLine(topic, group));
    note(`connected producer groups: ${await producersOf(source)}`);
    note('not migrated: users and ACL rules, open transactions, and offsets that consumers store themselves');
    noteFindings(topics, 'warning', ({ warnings }) => warnings);
    refuseProblems(topics, ({ problems, blockers }) => [...problems, ...blockers]);
  });
}

async function planTopic(
  { source, admin, options }: Migration,
  inventory: Inventory,
  topic: MovingTopic,
): Promise<TopicPlan> {
  const { name, state, layout, queues, warnings } = topic;
  const position = await positionOf(source, topic);
  const here = state === 'copying' ? (await admin.describeTopic(name)).queues : [];
  const toCopy = sum(state === 'switched' ? [] : position.queues, (queue) => {
    const copied = here.find(
      ({ queueId, minOffset, maxOffset }) => queueId === queue.targetId && minOffset < maxOffset,
    );
    return Math.max(0, queue.max - (copied?.maxOffset ?? startOf(queue, options.all)));
  });
  const groups = await inParallel(topic.groups, async (group): Promise<GroupPlan> => {
    const waiting = async (prefix: '%RETRY%' | '%DLQ%'): Promise<number> =>
      sum(await failedQueues(source, inventory, group, prefix), ({ start, max }) => max - start);
    const backlog = sum(position.queues, ({ max, offsets }) => max - (offsets.get(group) ?? max));
    return {
      group,
      backlog: position.groups.includes(group) ? backlog : undefined,
      retries: await waiting('%RETRY%'),
      deadLetters: await waiting('%DLQ%'),
      consumers: await source.consumersOf(group),
    };
  });
  return {
    topic: name,
    state,
    layout,
    toCopy,
    groups,
    queues,
    warnings,
    problems: [...topic.problems, ...topic.blockers],
  };
}

function groupLine(topic: string, { group, backlog, retries, deadLetters, consumers }: GroupPlan): string {
  const facts = [
    backlog === undefined ? 'no stored offsets' : `backlog ${count(backlog)}`,
    `${several(retries, 'retry', 'retries')} due`,
    several(deadLetters, 'dead letter'),
    `${several(consumers.length, 'consumer')} connected`,
  ];
  return `consumer group ${group} on ${topic}: ${facts.join(', ')}`;
}

async function producersOf(source: SourceCluster): Promise<string> {
  const request = orUndefined(responseCodes.requestCodeNotSupported, getProducerConnections());
  const tables = await inParallel(source.brokerNames, (broker) => source.call(broker, request));
  if (tables.includes(undefined)) return 'unknown, because this RocketMQ release does not list them';
  const groups = new Set(tables.flatMap((table) => Array.from(table?.keys() ?? [])));
  groups.delete('CLIENT_INNER_PRODUCER');
  return [...groups].toSorted().join(', ') || 'none';
}
