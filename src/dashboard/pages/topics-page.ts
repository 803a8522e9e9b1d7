import { formatPeriod } from '../../config/units.ts';
import type { TopicRetention } from '../../model/topics.ts';
import { bytes, count, several } from '../../model/figures.ts';
import type { QueuePicture, TopicDetails, TopicList, TopicPicture } from '../model.ts';
import { paged, sorted, type ListQuery, type SortKeys } from '../read/listing.ts';
import { isMoving } from '../read/placements.ts';
import { sumOf } from '../read/traffic.ts';
import type { Download } from '../download.ts';
import type { HistorySection } from './history.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { messageLinks } from './message-links.ts';
import { placementSection } from './placement.ts';
import { command } from './shell.ts';
import { changeForm, createForm } from './topic-forms.ts';
import { exported, listTable, table, type Column } from './table.ts';
import { atLeast, factList, known, missingPart, moment, rate } from './words.ts';

const nameOf = ({ config }: TopicPicture): string => config.name;
const isLeast = ({ silent }: TopicPicture): boolean => silent.length > 0;
const placeOf = ({ brokerGroups }: TopicPicture): string => brokerGroups.join(', ');

/** Returns the consumption rate summed over all consumer groups of the topic. */
function outRateOf({ traffic }: TopicPicture): number | undefined {
  return traffic && sumOf(traffic.groups.map(({ outRate }) => outRate));
}

/**
 * Returns the largest lag among the topic's consumer groups, or 0 if the topic has no consumer groups. Returns undefined if the
 * lag is unknown, because a leader did not respond and the other leaders reported no consumer group.
 */
function largestLagOf(topic: TopicPicture): number | undefined {
  const none = isLeast(topic) ? undefined : 0;
  return topic.traffic && (topic.traffic.groups[0]?.lag ?? none);
}

const keys: SortKeys<TopicPicture> = {
  name: nameOf,
  type: ({ config }) => config.type,
  queues: ({ config }) => config.queues,
  in: ({ traffic }) => traffic?.inRate,
  out: outRateOf,
  stored: ({ traffic }) => traffic?.stored,
  size: ({ size }) => size?.bytes,
  lag: largestLagOf,
  place: placeOf,
};

const columns: readonly Column<TopicPicture>[] = [
  {
    header: 'Topic',
    sort: 'name',
    value: nameOf,
    cell: ({ config }) =>
      markup`${topicLink(config.name)}${isMoving(config.placement) && markup` <span class="badge">moving</span>`}`,
    wraps: true,
  },
  { header: 'Type', sort: 'type', value: ({ config }) => config.type },
  { header: 'Queues', sort: 'queues', value: ({ config }) => config.queues },
  {
    header: 'Sent per second',
    sort: 'in',
    value: ({ traffic }) => traffic?.inRate,
    cell: ({ traffic }) => rate(traffic?.inRate ?? 0),
    isLeast,
  },
  {
    header: 'Consumed per second',
    sort: 'out',
    value: outRateOf,
    cell: (topic) => rate(outRateOf(topic) ?? 0),
    isLeast,
  },
  { header: 'Stored', sort: 'stored', value: ({ traffic }) => traffic?.stored, isLeast },
  {
    header: 'Size',
    sort: 'size',
    value: ({ size }) => size?.bytes,
    cell: ({ size }) => bytes(size?.bytes ?? 0),
    isLeast: ({ size }) => size?.isLeast === true,
  },
  {
    header: 'Largest lag',
    sort: 'lag',
    value: largestLagOf,
    cell: ({ traffic }) => worstGroup(traffic?.groups[0]),
    isLeast,
  },
  { header: 'Broker group', sort: 'place', value: placeOf },
];

export function topicLink(name: string): Markup {
  return markup`<a href="/topics/${encodeURIComponent(name)}">${name}</a>`;
}

export function groupLink(name: string): Markup {
  return markup`<a href="/groups/${encodeURIComponent(name)}">${name}</a>`;
}

function worstGroup(worst: { readonly group: string; readonly lag: number } | undefined): Content {
  if (worst === undefined) return markup`<span class="unknown">no consumer group</span>`;
  return markup`${count(worst.lag)} <small>${groupLink(worst.group)}</small>`;
}

export function topicsPage({ topics, silent }: TopicList, query: ListQuery, mayChange: boolean): Page {
  const rows = sorted(topics, query, { keys, name: nameOf });
  return {
    title: 'Topics',
    commands: ['flotilla topic ls', 'flotilla topic sizes'],
    isLive: true,
    main: markup`<h1>Topics</h1>
${silent.length > 0 ? missingPart(silent, 'topics may be missing') : missingPart([...new Set(topics.flatMap((topic) => topic.silent))], 'the figures for these topics are incomplete')}
${listTable(paged(rows, query.page), {
  columns,
  id: nameOf,
  query,
  noun: 'topic',
  isPartial: silent.length > 0,
})}${mayChange && createForm()}`,
  };
}

export function topicsFile({ topics }: TopicList, query: ListQuery): Download {
  return exported(sorted(topics, query, { keys, name: nameOf }), columns, 'topics');
}

export function topicPage(topic: TopicDetails, mayChange: boolean, history: HistorySection): Page {
  const denial = topic.isOldestForbidden === true ? 'not permitted' : undefined;
  const { config, settings, placement, brokerGroups, silent, traffic, queues, pending } = topic;
  const { name, type, permission } = settings ?? config;
  const facts: readonly (readonly [string, Content])[] = [
    ['Type', type],
    ['Permission', permission],
    [brokerGroups.length > 1 ? 'Broker groups' : 'Broker group', placeOf(topic)],
    ['Sent per second', known(traffic?.inRate, (sent) => atLeast(rate(sent), isLeast(topic)))],
    ['Stored', known(traffic?.stored, (stored) => atLeast(count(stored), isLeast(topic)))],
    ['Size', known(topic.size, (size) => atLeast(bytes(size.bytes), size.isLeast))],
    ['Pending messages', known(pending, (waiting) => atLeast(count(waiting), isLeast(topic)))],
    ['Retention', known(settings, ({ retentionMs }) => formatPeriod(retentionMs))],
    ['Backlog limit', known(settings, backlogLimit)],
    [
      'Unconsumed messages',
      known(settings, ({ unconsumed }) => (unconsumed === 'drop' ? 'deleted by retention' : 'kept')),
    ],
    [
      'Send quota',
      known(settings, ({ maxSendRate = 0, maxSendBytes = 0 }) => quota(maxSendRate, maxSendBytes)),
    ],
    [
      'Message index',
      known(settings, ({ index }) => (index === 'off' ? 'off (searches scan the log)' : 'on')),
    ],
  ];
  return {
    title: name,
    commands: [
      command`flotilla topic describe ${name}`,
      command`flotilla topic sizes ${name}`,
      history.command,
    ],
    isLive: true,
    main: markup`<p class="path"><a href="/topics">Topics</a></p><h1>${name}</h1>
${messageLinks(name, mayChange)}
${missingPart(silent, 'the figures for this topic are incomplete')}
${factList(facts)}
<p><a href="/clients?topic=${encodeURIComponent(name)}">Connected producers and consumers</a></p>
${history.charts}
${placement && placementSection(placement, type)}
<section><h2>Consumer groups</h2>${known(
      largestLagOf(topic) === undefined ? undefined : traffic,
      ({ groups }) =>
        groups.length === 0
          ? markup`<p class="empty">No consumer group has consumed from this topic.</p>`
          : table(groups, {
              id: ({ group }) => group,
              columns: [
                {
                  header: 'Consumer group',
                  value: ({ group }) => group,
                  cell: ({ group }) => groupLink(group),
                },
                { header: 'Lag', value: ({ lag }) => lag, isLeast: () => isLeast(topic) },
                {
                  header: 'Consumed per second',
                  value: ({ outRate }) => outRate,
                  cell: ({ outRate }) => rate(outRate ?? 0),
                  isLeast: () => isLeast(topic),
                },
              ],
            }),
    )}</section>
<section><h2>Queues</h2>${known(queues, (all) =>
      table(all, {
        id: ({ queueId }) => `queue-${queueId}`,
        columns: [
          ...(brokerGroups.length > 1
            ? [{ header: 'Broker group', value: ({ brokerGroup }: QueuePicture) => brokerGroup }]
            : []),
          { header: 'Queue', value: ({ queueId }) => queueId, isPlain: true },
          { header: 'First offset', value: ({ minOffset }) => minOffset, isPlain: true },
          { header: 'Next offset', value: ({ maxOffset }) => maxOffset, isPlain: true },
          { header: 'Stored', value: ({ minOffset, maxOffset }) => maxOffset - minOffset },
          {
            header: 'Oldest message',
            value: ({ oldestAtMs, minOffset, maxOffset }) =>
              minOffset === maxOffset ? 'none' : (oldestAtMs ?? denial),
            cell: ({ oldestAtMs, minOffset, maxOffset }) =>
              oldestAtMs === undefined ? (minOffset === maxOffset ? 'none' : denial) : moment(oldestAtMs),
          },
        ],
      }),
    )}</section>${mayChange && changeForm(topic)}`,
  };
}

function quota(perSecond: number, bytesPerSecond: number): string {
  const parts = [
    ...(perSecond > 0 ? [`${count(perSecond)} messages per second`] : []),
    ...(bytesPerSecond > 0 ? [`${count(bytesPerSecond)} bytes per second`] : []),
  ];
  return parts.length === 0 ? 'none' : parts.join(', ');
}

function backlogLimit({ maxBacklogBytes, maxBacklogMessages, backlogPolicy }: TopicRetention): string {
  const limits = [
    ...(maxBacklogBytes === undefined ? [] : [bytes(maxBacklogBytes)]),
    ...(maxBacklogMessages === undefined ? [] : [several(maxBacklogMessages, 'message')]),
  ];
  const effect = backlogPolicy === 'drop-oldest' ? 'the oldest messages are dropped' : 'sends are refused';
  return limits.length === 0 ? 'none' : `${limits.join(' or ')}, then ${effect}`;
}
