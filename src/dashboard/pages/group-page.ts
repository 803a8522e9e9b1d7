import { command } from '../../errors/command.ts';
import { formatDuration, formatPeriod } from '../../model/unit-syntax.ts';
import { count, span } from '../../model/util/figures.ts';
import {
  classicNotice,
  defaultDeadLetterRetentionMs,
  type GroupSettings,
  type Subscription,
} from '../../model/groups.ts';
import { retriesImmediately } from '../../model/jms.ts';
import { countsAsLag, isPerBrokerGroup } from '../../model/resource-key.ts';
import type { ConsumerGroupDetails, EarlierGroup, GroupQueuePicture } from '../model.ts';
import type { DiagnosedGroup } from '../read/group.ts';
import { diagnosisOf } from './diagnosis.ts';
import type { HistorySection } from './history.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { clientName, groupPath, ownNameOf } from './names.ts';
import { resetForm } from './reset-page.ts';
import { table, type Column } from './table.ts';
import { topicLink } from './topics-page.ts';
import { atLeast, factList, known, missing, missingPart } from './words.ts';

type Queue = Omit<GroupQueuePicture, 'waitsSinceMs'>;

const placeColumns: readonly Column<Queue>[] = [
  { header: 'Topic', value: ({ topic }) => topic, cell: ({ topic }) => topicLink(topic) },
  { header: 'Queue', value: ({ queueId }) => queueId, isPlain: true },
  { header: 'Lag', value: ({ lag }) => lag },
];
const offsetColumns: readonly Column<Queue>[] = [
  { header: 'Committed', value: ({ committedOffset }) => committedOffset, isPlain: true },
  { header: 'Next offset', value: ({ maxOffset }) => maxOffset, isPlain: true },
  { header: 'In flight', value: ({ leased }) => leased },
];
const lagTime: Column<GroupQueuePicture> = {
  header: 'Lag time',
  value: ({ lag, waitsSinceMs }) => (lag === 0 ? 'no lag' : waitsSinceMs),
  cell: ({ lag, waitsSinceMs = 0 }) => (lag === 0 ? '–' : span(Math.max(0, Date.now() - waitsSinceMs))),
};
const idOf = ({ topic, queueId }: Queue): string => `${topic}/${queueId}`;

/** Shows a consumer group's current state, followed by the last known state of any unavailable queues. */
export function groupPage(details: DiagnosedGroup, mayChange: boolean, history: HistorySection): Page {
  const { group, status, queues, earlier } = details;
  const topics = topicsOf(queues);
  const topic = topics[0] ?? 'TOPIC';
  return {
    title: ownNameOf(group, topics)?.name ?? group,
    commands: [
      command`flotilla group describe ${group}`,
      command`flotilla group reset ${group} --topic ${topic} --to 1h --dry-run`,
      history.command,
    ],
    isLive: true,
    isMiss: status === undefined,
    main: markup`<p class="path"><a href="/groups">Consumer groups</a></p>${headingOf(group, topics)}
${status === undefined ? silence(details) : statusOf(details, status, mayChange, history.charts)}
${status !== undefined && markup`<p><a href="/clients?group=${encodeURIComponent(group)}">Connected consumers</a></p>`}
${earlier && earlierSection(group, earlier)}
${status === undefined && history.charts}
${mayChange && queues.length > 0 && resetSection(group, topics)}`,
  };
}

function headingOf(group: string, topics: readonly string[]): Markup {
  const own = ownNameOf(group, topics);
  return own === undefined
    ? markup`<h1>${group}</h1>`
    : markup`<h1>${own.name}</h1><p class="next">${own.kind}. Commands and access rules use its consumer group, <code>${group}</code>.</p>`;
}

function actionsOf(group: string, { paused = false }: GroupSettings): Markup {
  const link = (action: string, text: string): Markup =>
    markup`<a href="${groupPath(group)}/${action}">${text}</a>`;
  return markup`<p class="actions">${paused ? link('resume', 'Resume') : link('pause', 'Pause')} ${link('purge', 'Purge messages')} ${link('delete', 'Delete the group')}</p>`;
}

/**
 * Returns the distinct topics of the queues. Retry and dead-letter topics come last, because the offset reset form selects the first topic
 * by default.
 */
function topicsOf(queues: readonly Queue[]): readonly string[] {
  const rank = (topic: string): number => Number(isPerBrokerGroup(topic));
  return [...new Set(queues.map(({ topic }) => topic))].toSorted((a, b) => rank(a) - rank(b));
}

/** Renders a warning and "unknown" values in place of the consumer group's state. Used when no leader has responded. */
function silence({ silent, earlier }: ConsumerGroupDetails): Markup {
  const question = earlier === undefined ? 'the existence of this consumer group' : 'its current progress';
  const terms = ['Lag', 'Dead letters', 'Connected clients'];
  return markup`${missing(silent, `${question} cannot be determined`)}
${factList(terms.map((term) => [term, known(undefined, String)]))}`;
}

function statusOf(
  details: DiagnosedGroup,
  { settings, subscriptions }: NonNullable<ConsumerGroupDetails['status']>,
  mayChange: boolean,
  charts: Markup,
): Markup {
  const { group, silent, diagnosis } = details;
  const queues = details.queues.filter(({ topic }) => countsAsLag(topic, group));
  const change =
    mayChange && markup`<p><a href="/groups/${encodeURIComponent(group)}/change">Change the settings</a></p>`;
  const notice = classicNotice(subscriptions);
  return markup`${missingPart(silent, 'consumption in that part of the cluster is not shown')}
${figureOf({ silent, queues })}
${mayChange && actionsOf(group, settings)}
${diagnosis && diagnosisOf(diagnosis, { group, mayChange, isWhole: silent.length === 0 })}
${charts}
<section id="settings"><h2>Settings</h2>${settingsOf(group, settings, queues)}${change}</section>
<section><h2>Connected clients</h2>${notice !== undefined && markup`<p>${notice}</p>`}${clientsOf(subscriptions, silent)}</section>
<section><h2>Progress</h2>${progressOf(queues, silent)}</section>`;
}

function figureOf({ silent, queues }: Pick<ConsumerGroupDetails, 'silent' | 'queues'>): Markup {
  const isLowerBound = silent.length > 0;
  const total = queues.reduce((sum, queue) => sum + queue.lag, 0);
  const leased = queues.reduce((sum, queue) => sum + queue.leased, 0);
  return markup`<p class="figure">Lag: <strong>${atLeast(count(total), isLowerBound)}</strong> ${total === 1 ? 'message' : 'messages'}, ${atLeast(count(leased), isLowerBound)} of them in flight</p>`;
}

function clientsOf(subscriptions: readonly Subscription[], silent: readonly string[]): Content {
  if (subscriptions.length === 0)
    return silent.length > 0
      ? known(undefined, String)
      : markup`<p class="empty">No consumer is connected.</p>`;
  const filters = table(subscriptions, {
    id: ({ topic, clientId }) => `${topic} ${clientId}`,
    columns: [
      { header: 'Topic', value: ({ topic }) => topic, cell: ({ topic }) => topicLink(topic) },
      { header: 'Filter', value: ({ filter }) => filter, wraps: true },
      { header: 'Client', value: ({ clientId }) => clientId, cell: ({ clientId }) => clientName(clientId) },
    ],
  });
  return markup`${filters}<p class="next">One client is shown for each filter. A client that stopped without closing is shown for up to a minute.</p>`;
}

function progressOf(queues: readonly GroupQueuePicture[], silent: readonly string[]): Content {
  if (queues.length > 0)
    return table(queues, { id: idOf, columns: [...placeColumns, lagTime, ...offsetColumns] });
  return silent.length > 0
    ? known(undefined, String)
    : markup`<p class="empty">This consumer group has not consumed any messages yet.</p>`;
}

/**
 * Renders the consumer group's last known state. The text uses the past tense, so that visitors do not mistake it for the current
 * state.
 */
function earlierSection(group: string, { ageMs, lag, settings, queues }: EarlierGroup): Markup {
  return markup`<section><h2>Last known state, ${span(ageMs)} ago</h2>
<p class="figure">The lag was <strong>${count(lag)}</strong> ${lag === 1 ? 'message' : 'messages'}</p>
${settings && settingsOf(group, settings, queues)}
${queues.length > 0 && table(queues, { id: (queue) => `earlier ${idOf(queue)}`, columns: [...placeColumns, ...offsetColumns] })}</section>`;
}

function resetSection(group: string, topics: readonly string[]): Markup {
  const choice = markup`<select name="topic">${topics.map((topic) => markup`<option>${topic}</option>`)}</select>`;
  return markup`<section id="reset"><h2>Reset offsets</h2>${resetForm(group, choice)}</section>`;
}

function settingsOf(group: string, settings: GroupSettings, queues: readonly Queue[]): Markup {
  const { maxAttempts, retry, consumeFrom, deadLetterRetentionMs, idleExpiryMs } = settings;
  const retries =
    retry.kind === 'list'
      ? retry.delaysMs.map(formatDuration).join(', ')
      : `${formatDuration(retry.initialMs)}, multiplied by ${retry.multiplier} for each retry, up to ${formatDuration(retry.maxMs)}`;
  return factList([
    ['Delivery attempts', `up to ${count(maxAttempts)}, then dead-lettered`],
    [
      'Retry delays',
      retriesImmediately(group, retry, queues)
        ? `none at first (consumerGroups.immediateRedeliveries), then ${retries}`
        : retries,
    ],
    ['Start position on a new topic', `the ${consumeFrom} message`],
    ['Dead-letter retention', formatPeriod(deadLetterRetentionMs ?? defaultDeadLetterRetentionMs)],
    ['Idle expiry', formatPeriod(idleExpiryMs, 'never')],
    ['Max deliveries per second', limitText(settings.maxDeliveryRate)],
    ['Max messages in flight', limitText(settings.maxInFlight)],
  ]);
}

function limitText(limit = 0): string {
  return limit === 0 ? 'unlimited' : count(limit);
}
