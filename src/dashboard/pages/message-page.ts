import { command } from '../../errors/command.ts';
import type { Consumption, TraceStep } from '../../model/message/message-trace.ts';
import { bytes } from '../../model/util/figures.ts';
import type { MessageDetails } from '../model.ts';
import { isCopyable } from '../read/test-message.ts';
import { bodyOf } from './body.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { messagesHref } from './message-links.ts';
import { bodyBlock } from './message-table.ts';
import { table } from './table.ts';
import { groupLink } from './names.ts';
import { topicLink } from './topics-page.ts';
import { factList, known, moment } from './words.ts';

export function messagePage({ message, trace }: MessageDetails, mayChange: boolean): Page {
  const { id, topic, place, waitsFor, storedAt, bornAt, tag, keys, messageGroup, priority, body } = message;
  const facts: readonly (readonly [string, Content])[] = [
    ['Topic', topicLink(topic)],
    [
      'Queue and offset',
      place === undefined ? `none yet, waiting for its ${waitsFor}` : `${place.queueId}, ${place.offset}`,
    ],
    ['Sent by producer', moment(bornAt.getTime())],
    ['Stored', moment(storedAt.getTime())],
    ...(message.deliverAt === undefined
      ? []
      : [['Delivery time', moment(message.deliverAt.getTime())] as const]),
    ['Keys', keys.join(' ') || 'none'],
    ['Tag', tag ?? 'none'],
    ...(messageGroup === undefined ? [] : [['Message group', messageGroup] as const]),
    ...(priority === undefined ? [] : [['Priority', priority] as const]),
  ];
  const properties = Object.entries(message.properties);
  const shown = bodyOf(body);
  return {
    title: `Message ${id}`,
    commands: [command`flotilla message get ${id}`, command`flotilla message trace ${id}`],
    isLive: true,
    main: markup`<p class="path"><a href="${messagesHref({ topic })}">Messages</a></p><h1><code>${id}</code></h1>
${mayChange && isCopyable(body) && markup`<p class="actions"><a href="${messagesHref({ topic, copy: id }, 'send')}">Edit and send a copy</a></p>`}
${factList(facts)}
<section><h2>Trace</h2>${known(
      trace,
      ({ steps, consumption, gaps }) => markup`<ol class="trace">${steps.map(stepLine)}</ol>
${consumption.length > 0 && consumptionTable(consumption)}
${gaps.map((gap) => markup`<p class="unknown">${gap}</p>`)}`,
    )}</section>
${properties.length > 0 && markup`<section><h2>Properties</h2>${propertyTable(properties)}</section>`}
<section><h2>Body <small>${bytes(body.length)}, ${shown.kind}</small></h2>${message.bodyError !== undefined && markup`<p class="fault">The stored bytes are shown, because ${message.bodyError}.</p>`}${bodyBlock(shown)}</section>`,
  };
}

const stepTexts: Readonly<Record<TraceStep['step'], string>> = {
  stored: 'stored',
  delayed: 'stored, waiting for its delivery time',
  half: 'stored, waiting for its transaction to end',
  synced: 'synced to a majority (estimated time)',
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
      {
        header: 'Consumer group',
        value: ({ group }) => group,
        cell: ({ group, topic }) => groupLink(group, [topic]),
      },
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
