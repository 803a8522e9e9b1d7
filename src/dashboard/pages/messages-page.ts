import type { FoundMessage, FoundMessages } from '../../client/admin/messages.ts';
import type { Consumption, TraceStep } from '../../model/message-trace.ts';
import { bytes } from '../../model/figures.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { MessageDetails, MessageQuery } from '../model.ts';
import { bodyOf } from './body.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { noResponse, problemBox } from './problem-page.ts';
import { command } from './shell.ts';
import { table, type Column } from './table.ts';
import { groupLink, topicLink } from './topics-page.ts';
import { known, moment } from './words.ts';

interface SearchResponse {
  /** The topic names that the search form suggests. */
  readonly topics: readonly string[];
  /** The results, the error if the search failed, or undefined if no search was requested. */
  readonly found: FoundMessages | FlotillaError | undefined;
  /** The message id that the visitor entered, or an empty string if the visitor entered none. */
  readonly id: string;
  /** The error that occurred when the dashboard looked up the entered message id. Undefined if no lookup failed. */
  readonly fault: FlotillaError | undefined;
}

/** Shows the message search forms and their results. */
export function messagesPage(query: MessageQuery, { topics, found, id, fault }: SearchResponse): Page {
  const { topic, key } = query;
  return {
    title: 'Messages',
    commands: [
      command`flotilla message get ${id === '' ? 'ID' : id}`,
      command`flotilla message search ${topic === '' ? 'TOPIC' : topic} --key ${key === '' ? 'KEY' : key}`,
    ],
    isLive: fault?.isPassing === true,
    isMiss: fault?.isPassing === true,
    ...(fault?.isPassing === true && { interruption: interruption(fault) }),
    main: markup`<h1>Messages</h1>
<form class="line" action="/messages"><label>Message id <input name="id" value="${id}" required spellcheck="false" size="36"></label><button>Show</button></form>
${fault && noMessage(id, fault)}
${searchForm(query, topics)}
${found instanceof FlotillaError ? problemBox(found) : found && results(found, query)}`,
  };
}

function noMessage(id: string, fault: FlotillaError): Markup {
  if (fault.code !== 'MESSAGE_NOT_FOUND') return noResponse(fault, 'The message cannot be looked up');
  const mistake = mistakeIn(id);
  return markup`<p class="fault" role="alert">No stored message has this id${mistake !== undefined && `: ${mistake}`}.</p>`;
}

const idDigits = 34;

/** Explains how a message id differs from the format that clients generate. Returns undefined if the id has that format. */
function mistakeIn(id: string): string | undefined {
  if (!/^[\da-f]+$/i.test(id)) return 'client-generated ids contain only the characters 0 to 9 and A to F';
  if (id.length !== idDigits) return `it has ${id.length} digits, but client-generated ids have ${idDigits}`;
  return id === id.toUpperCase() ? undefined : 'client-generated ids are upper case';
}

function interruption(fault: FlotillaError): Markup {
  return markup`${problemBox(fault)}<p class="next">Below is the last known state of the message.</p>`;
}

function searchForm({ topic, key, tag, from, to }: MessageQuery, topics: readonly string[]): Markup {
  const field = (name: string, label: string, value: string, hint: string): Markup =>
    markup`<label>${label} <input name="${name}" value="${value}" placeholder="${hint}" size="14" spellcheck="false"></label>`;
  return markup`<form class="line" action="/messages"><label>Topic <input name="topic" value="${topic}" list="topics" required spellcheck="false"></label>
<datalist id="topics">${topics.map((name) => markup`<option value="${name}">`)}</datalist>
${field('key', 'Key', key, 'any')}${field('tag', 'Tag', tag, 'any')}${field('from', 'From', from, '1h')}${field('to', 'Until', to, 'now')}
<button>Search</button></form>
<p class="next">From and Until accept a timestamp such as 2026-01-31T08:00Z or an age such as 1h. A search by key is fast. A search by time or tag alone scans the log.</p>`;
}

const columns: readonly Column<FoundMessage>[] = [
  {
    header: 'Stored',
    value: ({ storedAt }) => storedAt.toISOString(),
    cell: ({ storedAt }) => moment(storedAt.getTime()),
  },
  { header: 'Message id', value: ({ id }) => id, cell: messageLink },
  { header: 'Queue', value: ({ place }) => place?.queueId ?? 'pending', isPlain: true },
  { header: 'Offset', value: ({ place }) => place?.offset ?? 'pending', isPlain: true },
  { header: 'Tag', value: ({ tag }) => tag ?? '' },
  { header: 'Keys', value: ({ keys }) => keys.join(' ') },
  { header: 'Body', value: ({ body }) => bodyOf(body).preview, wraps: true },
];

function messageLink({ id, topic }: FoundMessage): Markup {
  return markup`<a href="/messages?${new URLSearchParams({ id, in: topic }).toString()}"><code>${id}</code></a>`;
}

function results({ messages, next, missing }: FoundMessages, query: MessageQuery): Markup {
  const rest = Object.entries(query).filter(([, value]) => value !== '');
  return markup`<section>${
    missing.length > 0 &&
    markup`<p class="fault">Broker group ${missing.join(', ')} has not responded, so its messages are not shown.</p>`
  }${
    messages.length === 0
      ? markup`<p class="empty">${next === undefined ? 'No messages match.' : 'Nothing found so far.'}</p>`
      : table(messages, { id: ({ id, place }) => `${id} ${place?.queueId} ${place?.offset}`, columns })
  }${
    next !== undefined &&
    markup`<p class="pages"><a href="?${new URLSearchParams([...rest.filter(([name]) => name !== 'after'), ['after', next]]).toString()}">Continue searching</a></p>`
  }</section>`;
}

export function messagePage({ message, trace }: MessageDetails): Page {
  const { id, topic, place, waitsFor, storedAt, bornAt, tag, keys, messageGroup, priority, body } = message;
  const facts: readonly (readonly [string, Content])[] = [
    ['Topic', topicLink(topic)],
    [
      'Queue and offset',
      place === undefined ? `none yet, waiting for its ${waitsFor}` : `${place.queueId}, ${place.offset}`,
    ],
    ['Sent by producer', moment(bornAt.getTime())],
    ['Stored', moment(storedAt.getTime())],
    ['Keys', keys.join(' ') || 'none'],
    ['Tag', tag ?? 'none'],
    ...(messageGroup === undefined ? [] : [['Message group', messageGroup] as const]),
    ...(priority === undefined ? [] : [['Priority', priority] as const]),
  ];
  const properties = Object.entries(message.properties);
  return {
    title: `Message ${id}`,
    commands: [command`flotilla message get ${id}`, command`flotilla message trace ${id}`],
    isLive: true,
    main: markup`<p class="path"><a href="/messages?${new URLSearchParams({ topic }).toString()}">Messages</a></p><h1><code>${id}</code></h1>
<dl class="facts">${facts.map(([term, fact]) => markup`<div><dt>${term}</dt><dd>${fact}</dd></div>`)}</dl>
<section><h2>Trace</h2>${known(
      trace,
      ({ steps, consumption, gaps }) => markup`<ol class="trace">${steps.map(stepLine)}</ol>
${consumption.length > 0 && consumptionTable(consumption)}
${gaps.map((gap) => markup`<p class="unknown">${gap}</p>`)}`,
    )}</section>
${properties.length > 0 && markup`<section><h2>Properties</h2>${propertyTable(properties)}</section>`}
<section><h2>Body <small>${bytes(body.length)}, ${bodyOf(body).kind}</small></h2><pre class="body" tabindex="0">${bodyOf(body).text}</pre></section>`,
  };
}

const stepTexts: Readonly<Record<TraceStep['step'], string>> = {
  stored: 'stored',
  delayed: 'stored, waiting for its delivery time',
  half: 'stored, waiting for its transaction to end',
  synced: 'synced to a majority by this time',
  delivered: 'delivered',
  acknowledged: 'acknowledged',
  givenBack: 'given back (nacked)',
  doubted: 'possibly not received',
  filtered: 'filtered out',
  reset: 'skipped or rewound in an offset reset',
  deadLettered: 'dead-lettered',
  redriven: 'redriven from the dead-letter topic',
  recalled: 'recalled by its producer',
  checked: 'transaction check sent to the producer',
  rolledBack: 'rolled back',
  expired: 'expired without a commit or rollback',
};

function stepLine({
  step,
  atMs,
  group,
  clientId,
  attempt,
  untilMs,
  broker,
  term,
  topic,
  queueId,
  queueOffset,
}: TraceStep): Markup {
  const isTrouble = ['doubted', 'deadLettered', 'rolledBack', 'expired'].includes(step);
  return markup`<li class="${isTrouble && 'trouble'}">${known(atMs, moment)}<div><b>${stepTexts[step]}</b>${
    group !== '' && markup`${step === 'delivered' ? ' to' : ' by'} consumer group ${groupLink(group)}`
  }${clientId !== '' && markup`, client ${clientId}`}${attempt > 1 && markup`, attempt ${attempt}`}${
    step === 'stored' && markup` in ${topicLink(topic)}, queue ${queueId}, offset ${queueOffset}`
  }${untilMs !== undefined && markup`, until ${moment(untilMs)}`}${
    broker !== '' && markup` <small>${broker}, term ${term}</small>`
  }</div></li>`;
}

const stateTexts: Readonly<Record<Consumption['state'], string>> = {
  notDelivered: 'not delivered yet',
  inHand: 'in flight',
  waits: 'waiting for redelivery',
  done: 'done',
};

function consumptionTable(consumption: readonly Consumption[]): Markup {
  return table(consumption, {
    id: ({ group, topic, queueOffset }) => `${group} ${topic} ${queueOffset}`,
    columns: [
      { header: 'Consumer group', value: ({ group }) => group, cell: ({ group }) => groupLink(group) },
      { header: 'Topic', value: ({ topic }) => topic, cell: ({ topic }) => topicLink(topic) },
      { header: 'Current state', value: ({ state }) => stateTexts[state] },
      { header: 'Deliveries', value: ({ attempts, state }) => (state === 'done' ? '' : attempts) },
    ],
  });
}

function propertyTable(properties: readonly (readonly [string, string])[]): Markup {
  return table(properties, {
    id: ([name]) => `property-${name}`,
    columns: [
      { header: 'Name', value: ([name]) => name },
      { header: 'Value', value: ([, value]) => value },
    ],
  });
}
