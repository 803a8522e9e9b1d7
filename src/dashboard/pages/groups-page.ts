import { count, span } from '../../model/figures.ts';
import { overdueMs } from '../../model/groups.ts';
import type { ConsumerGroupList, ConsumerGroupPicture } from '../model.ts';
import { paged, sorted, type ListQuery, type SortKeys } from '../read/listing.ts';
import { deadLettersPath } from './dead-letters-page.ts';
import type { Download } from '../download.ts';
import type { Page } from './layout.ts';
import { markup } from './markup.ts';
import { exported, listTable, type Column } from './table.ts';
import { groupLink } from './topics-page.ts';
import { missingPart, rate } from './words.ts';

const nameOf = ({ group }: ConsumerGroupPicture): string => group;

const keys: SortKeys<ConsumerGroupPicture> = {
  name: nameOf,
  lag: ({ lag }) => lag,
  dead: ({ deadLetters }) => deadLetters,
  time: ({ lagMs }) => lagMs,
  out: ({ outRate }) => outRate,
  trend: ({ lagGrowth }) => lagGrowth,
  topics: ({ topics }) => topics,
};

/**
 * Returns the columns of the consumer group list.
 * @param silent broker groups whose leader did not respond
 */
function columnsOf(silent: readonly string[]): readonly Column<ConsumerGroupPicture>[] {
  const isLeast = (): boolean => silent.length > 0;
  return [
    {
      header: 'Consumer group',
      sort: 'name',
      value: nameOf,
      cell: ({ group }) => groupLink(group),
      wraps: true,
    },
    { header: 'Lag', sort: 'lag', value: ({ lag }) => lag, isLeast },
    {
      header: 'Dead letters',
      sort: 'dead',
      value: ({ deadLetters }) => deadLetters,
      cell: ({ group, deadLetters = 0 }) =>
        deadLetters === 0
          ? 0
          : markup`<a class="fault" href="${deadLettersPath(group)}">${count(deadLetters)}</a>`,
      isLeast,
    },
    { header: 'Lag time', sort: 'time', value: timeOf, isLeast },
    { header: 'Trend', sort: 'trend', value: (group) => (isLeast() ? undefined : trendOf(group)) },
    {
      header: 'Consumed per second',
      sort: 'out',
      value: ({ outRate }) => outRate,
      cell: ({ outRate }) => rate(outRate ?? 0),
      isLeast,
    },
    { header: 'Topics', sort: 'topics', value: ({ topics }) => topics, isLeast },
  ];
}

function timeOf({ lagMs }: ConsumerGroupPicture): string | undefined {
  return lagMs === undefined ? undefined : span(lagMs);
}

/** Describes how a consumer group's lag is changing. If the lag is shrinking, also estimates when it will reach zero. */
function trendOf(group: ConsumerGroupPicture): string | undefined {
  const { lag, lagGrowth, outRate } = group;
  if (lag === 0) return withoutBacklog(group);
  if (lag === undefined || lagGrowth === undefined || outRate === undefined) return undefined;
  // A backlog that the consumer group can consume within one second counts as keeping up.
  if (lag <= outRate) return withoutBacklog(group);
  if (Math.abs(lagGrowth) < 0.05) return 'steady';
  if (lagGrowth > 0) return `↑ growing by ${rate(lagGrowth)} per second`;
  return `↓ catches up in about ${span((lag / -lagGrowth) * 1000)}`;
}

/** Describes a consumer group that has no significant backlog. It only keeps up if it also processes every message. */
function withoutBacklog({ deadLetters, lagMs = 0, topics }: ConsumerGroupPicture): string | undefined {
  if (deadLetters === undefined) return undefined;
  if (deadLetters > 0) return 'has dead letters';
  if (topics === 0) return 'not started';
  return lagMs >= overdueMs ? 'has overdue messages' : 'keeping up';
}

export function groupsPage({ groups, silent }: ConsumerGroupList, query: ListQuery): Page {
  const rows = sorted(groups, query, { keys, name: nameOf });
  return {
    title: 'Consumer groups',
    commands: ['flotilla group ls', 'flotilla dlq ls'],
    isLive: true,
    main: markup`<h1>Consumer groups</h1>
${missingPart(silent, 'consumption in that part of the cluster is not shown')}
${listTable(paged(rows, query.page), {
  columns: columnsOf(silent),
  id: nameOf,
  query,
  noun: 'consumer group',
  isPartial: silent.length > 0,
})}`,
  };
}

export function groupsFile({ groups, silent }: ConsumerGroupList, query: ListQuery): Download {
  return exported(sorted(groups, query, { keys, name: nameOf }), columnsOf(silent), 'consumer-groups');
}
