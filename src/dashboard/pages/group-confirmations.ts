import { command } from '../../errors/command.ts';
import { backlogsOf, countPending, type CountedQueue } from '../../client/admin/purge.ts';
import type {
  PurgeGroup,
  RetryGroup,
  TopicBacklog,
  TopicRetries,
} from '../../client/admin/types/consumer-groups.ts';
import { positionOf } from '../../model/dead-letters.ts';
import { several } from '../../model/util/figures.ts';
import type { GroupStatus } from '../../model/groups.ts';
import type { Page } from './layout.ts';
import { markup, type Content, type Markup } from './markup.ts';
import { groupPath } from './names.ts';
import { table } from './table.ts';
import { topicLink } from './topics-page.ts';

function confirmation(group: string, title: string, line: string, content: Content): Page {
  return {
    title,
    commands: [line],
    isLive: false,
    main: markup`<p class="path"><a href="${groupPath(group)}">${group}</a></p><h1>${title}</h1>${content}`,
  };
}

function nameForm(group: string, button: string, fields?: Markup): Markup {
  return markup`<form method="post" class="line">${fields}<label>Type <code>${group}</code> to confirm <input name="name" required autocomplete="off" spellcheck="false"></label>
<button class="danger">${button}</button> <a href="${groupPath(group)}">Cancel</a></form>`;
}

function messagesIn(backlogs: readonly TopicBacklog[]): string {
  const total = backlogs.reduce((sum, { messages }) => sum + messages, 0);
  return several(total, 'message');
}

export function deleteGroupPage(status: GroupStatus): Page {
  const { group, subscriptions } = status;
  const backlogs = backlogsOf(status);
  const inUse = markup`<p class="fault">The group cannot be deleted while it has consumers. Stop <a href="/clients?group=${encodeURIComponent(group)}">its consumers</a> first. A consumer that stopped without closing counts for up to a minute.</p>`;
  const content = markup`<p class="effect">This permanently deletes the group’s settings and its progress on ${several(backlogs.length, 'topic')}, with a backlog of ${messagesIn(backlogs)}.</p>
<p class="next">Pending dead letters remain. A consumer that connects later creates the group again and starts at the oldest stored message.</p>
${subscriptions.length > 0 ? inUse : nameForm(group, 'Delete permanently')}`;
  return confirmation(group, `Delete ${group}`, command`flotilla group delete ${group}`, content);
}

export function purgePage({ group, topic: only = '' }: PurgeGroup, backlogs: readonly TopicBacklog[]): Page {
  const title = `Purge the backlog of ${group}`;
  const line = command`flotilla group purge ${group} ${{ topic: only }}`;
  if (backlogs.length === 0)
    return confirmation(group, title, line, markup`<p class="effect">There is no backlog to purge.</p>`);
  const narrow = (topic: string): Content =>
    backlogs.length > 1 &&
    markup` <small><a href="?topic=${encodeURIComponent(topic)}">Purge only this topic</a></small>`;
  const topics = table(backlogs, {
    id: ({ topic }) => topic,
    columns: [
      {
        header: 'Topic',
        value: ({ topic }) => topic,
        cell: ({ topic }) => [topicLink(topic), narrow(topic)],
      },
      { header: 'Backlog', value: ({ messages }) => messages },
    ],
  });
  const content = markup`<p class="effect">The group will skip ${messagesIn(backlogs)}, and any that arrive before you confirm.</p>
<p class="next">Other consumer groups, dead letters and delayed messages that are not due yet are unaffected.</p>
${topics}${nameForm(group, 'Purge the backlog')}`;
  return confirmation(group, title, line, content);
}

export function retryPage(request: RetryGroup, rows: readonly TopicRetries[]): Page {
  const { group, topic: only, id, deadLetter = false } = request;
  const title = `${deadLetter ? 'Dead-letter' : 'Retry'} the waiting messages of ${group}`;
  const line = command`flotilla group retry ${group} ${{ topic: only, id, 'dead-letter': deadLetter }}`;
  if (rows.length === 0)
    return confirmation(group, title, line, markup`<p class="effect">No message is waiting for a retry.</p>`);
  const effect = deadLetter
    ? `This moves ${messagesIn(rows)} to the dead-letter topic, from which you can redrive them.`
    : `This makes ${messagesIn(rows)} due now. Each redelivery uses a delivery attempt.`;
  const scope =
    id === undefined
      ? 'Messages that consumers hold, and the retries of classic consumers, are unaffected.'
      : markup`Only the message <code>${id}</code> is affected, even if a RocketMQ client has extended its lease and is still processing it.`;
  const topics = table(rows, {
    id: ({ topic }) => topic,
    columns: [
      { header: 'Topic', value: ({ topic }) => topic, cell: ({ topic }) => topicLink(topic) },
      { header: 'Waiting', value: ({ messages }) => messages },
      { header: 'Possibly running', value: ({ extended }) => extended },
    ],
  });
  const extended = rows.reduce((sum, row) => sum + row.extended, 0);
  const choice = markup`${extended > 0 && markup`<label><input type="checkbox" name="includeExtended"> Include ${several(extended, 'message')} that may still be running, because a RocketMQ client’s nack looks like a lease extension</label>`}`;
  const form = deadLetter
    ? nameForm(group, 'Dead-letter', choice)
    : markup`<form method="post" class="line">${choice}<button>Retry now</button> <a href="${groupPath(group)}">Cancel</a></form>`;
  return confirmation(
    group,
    title,
    line,
    markup`<p class="effect">${effect}</p><p class="next">${scope}</p>${topics}${form}`,
  );
}

export function discardPage(group: string, queues: readonly CountedQueue[]): Page {
  const counted = queues.map((queue) => `${positionOf({ ...queue, offset: queue.end })}=${queue.left}`);
  const content =
    queues.length === 0
      ? markup`<p class="effect">No dead letters are pending.</p>`
      : markup`<p class="effect">This discards ${several(countPending(queues), 'dead letter')} without a redrive.</p>
<p class="next">Dead letters that arrive after this preview stay pending.</p>
${nameForm(group, 'Discard permanently', markup`<input type="hidden" name="queues" value="${counted.join(' ')}">`)}`;
  const line = command`flotilla dlq discard ${group}`;
  return confirmation(group, `Discard the dead letters of ${group}`, line, content);
}

export function pausePage(status: GroupStatus, paused: boolean): Page {
  const { group } = status;
  const verb = paused ? 'Pause' : 'Resume';
  const effect = paused
    ? 'The group’s consumers stay connected, but receive no more messages until you resume it. New messages add to its backlog.'
    : `The group’s consumers receive messages again, starting with a backlog of ${messagesIn(backlogsOf(status))}.`;
  const content = markup`<p class="effect">${effect}</p>
<form method="post" class="line"><button>${verb}</button> <a href="${groupPath(group)}">Cancel</a></form>`;
  return confirmation(
    group,
    `${verb} ${group}`,
    command`flotilla group ${verb.toLowerCase()} ${group}`,
    content,
  );
}
