import { count, several } from '../../model/util/figures.ts';
import type { Diagnosis, ShownCause } from '../read/diagnosis.ts';
import { deadLettersPath, errorOf } from './dead-letters-page.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { messageLink } from './message-links.ts';
import { atLeast, moment, prose } from './words.ts';

const headings: Readonly<Record<ShownCause['kind'], string>> = {
  paused: 'Paused',
  noConsumer: 'No consumer',
  limit: 'Limit reached',
  throttled: 'Limited by its settings',
  blocked: 'Blocked message group',
  retries: 'Failing handler',
  overdue: 'Overdue messages',
  archive: 'Unreadable messages',
  moving: 'Moving topic',
  slow: 'Slow consumers',
};

interface Context {
  readonly group: string;
  readonly mayChange: boolean;
  /** Whether every leader reported the consumer group's state. */
  readonly isWhole: boolean;
}

/** Renders the reasons why a consumer group is behind or has dead letters, each with its remedy. */
export function diagnosisOf(diagnosis: Diagnosis, context: Context): Content {
  const { causes, omitted, deadLetters } = diagnosis;
  const hasDeadLetters = deadLetters !== undefined && deadLetters > 0;
  if (causes.length === 0 && !hasDeadLetters) return withoutProblems(diagnosis, context);
  const kinds = new Set(causes.map(({ kind }) => headings[kind].toLowerCase()));
  const behind = kinds.size > 0 ? `Behind: ${[...kinds].join(', ')}.` : undefined;
  const failed = hasDeadLetters ? `${several(deadLetters, 'message')} could not be processed.` : undefined;
  const items = [
    causes.map((cause) => causeItem(cause, context)),
    omitted > 0 && markup`<li>${several(omitted, 'more cause')} on topics with a smaller backlog.</li>`,
    hasDeadLetters && deadLetterItem(diagnosis, context),
  ];
  return box('warning', behind ?? failed, markup`<ul>${items}</ul>`);
}

function withoutProblems(
  { deadLetters, hasRates, hasConsumers, isPaused }: Diagnosis,
  { isWhole }: Context,
): Content {
  if (isPaused) return box('warning', 'Paused: consumers receive no messages until the group is resumed.');
  if (deadLetters === undefined) return box('unknown', 'The number of dead letters is unknown.');
  if (!isWhole) return undefined;
  if (!hasConsumers) return box('unknown', 'No consumers, no backlog and no dead letters.');
  return hasRates
    ? box('good', 'Keeping up, with no dead letters.')
    : box('unknown', 'No failures are reported. The consumption rate is not known yet.');
}

function box(level: 'good' | 'warning' | 'unknown', sentence: Content, details?: Markup): Markup {
  return markup`<section class="health ${level}" id="diagnosis"><p>${sentence}</p>${details}</section>`;
}

function causeItem(cause: ShownCause, context: Context): Markup {
  const { kind, topic, what, next, stall, message } = cause;
  const facts = [
    message?.messageGroup !== undefined && markup`<p>Message group: <code>${message.messageGroup}</code></p>`,
    stall !== undefined &&
      stall.error !== '' &&
      markup`<p>Latest error on this queue: <code>${stall.error}</code></p>`,
  ];
  const links = [
    message && messageLink({ id: message.id, topic }, 'Show the message'),
    ' ',
    remedyLink(cause, context),
  ];
  return markup`<li><p><strong>${headings[kind]}.</strong> ${what}</p>${facts}<p class="next">Next: ${prose(next)}. ${links}</p></li>`;
}

function retryLinks({ topic, stall, message }: ShownCause, name: string): Content {
  const retry = (query: Readonly<Record<string, string>>, text: string): Markup =>
    markup`<a href="/groups/${name}/retry?${new URLSearchParams({ topic, ...query }).toString()}">${text}</a> `;
  return (
    stall !== undefined &&
    stall.retrying > 0 && [
      retry({}, 'Retry now'),
      retry({ deadLetter: 'true' }, 'Dead-letter the retries'),
      message !== undefined &&
        stall.retryInMs !== undefined &&
        retry({ id: message.id, deadLetter: 'true' }, 'Dead-letter this message'),
    ]
  );
}

function remedyLink(cause: ShownCause, { group, mayChange }: Context): Content {
  const { kind, topic } = cause;
  const name = encodeURIComponent(group);
  if (kind === 'slow' || kind === 'overdue' || kind === 'limit')
    return markup`<a href="/clients?group=${name}">Show the consumers</a>`;
  if (!mayChange || kind === 'archive') return undefined;
  if (kind === 'throttled') return markup`<a href="/groups/${name}/change">Change the limits</a>`;
  if (kind === 'paused') return markup`<a href="/groups/${name}/resume">Resume</a>`;
  return kind === 'noConsumer'
    ? markup`<a href="#reset">Reset offsets</a> <a href="/groups/${name}/purge?topic=${encodeURIComponent(topic)}">Purge messages</a>`
    : markup`${retryLinks(cause, name)}<a href="/groups/${name}/change">Change the retry settings</a>`;
}

function deadLetterItem({ deadLetters = 0, isCountComplete, newest }: Diagnosis, context: Context): Markup {
  const { group, mayChange } = context;
  return markup`<li><p><strong>Dead letters: ${atLeast(count(deadLetters), !isCountComplete)}.</strong> They are not delivered again unless you redrive them.</p>
${newest && markup`<p>Newest, from ${moment(newest.storedAt.getTime())}: <code>${errorOf(newest)}</code></p>`}
<p class="next">Next: fix the cause, and then redrive them. <a href="${deadLettersPath(group)}">List the dead letters</a> ${
    mayChange &&
    markup`<a href="/groups/${encodeURIComponent(group)}/redrive">Redrive all</a> <a href="/groups/${encodeURIComponent(group)}/discard">Discard all</a>`
  }</p></li>`;
}
