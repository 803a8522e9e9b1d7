import { asFlotillaError, FlotillaError } from '../errors/flotilla-error.ts';
import { delayedPage } from './pages/delayed-page.ts';
import type { Page } from './pages/layout.ts';
import { messagePage } from './pages/message-page.ts';
import { messagesPage } from './pages/messages-page.ts';
import { sendPage } from './pages/send-page.ts';
import { tailMessages } from './read/message-tail.ts';
import { messageQuery, readDelayed, readMessage, searchMessages } from './read/messages.ts';
import { copyOf, draftOf, sendDraft, topicTypeOf } from './read/test-message.ts';
import { textOf, type Section, type Visit } from './visit.ts';

/** The maximum number of topic names that the message search form suggests. The limit keeps the page small. */
const suggestionsMax = 1000;

/** Shows one message if the query has an id, and otherwise the search form with its results. */
async function showMessages({ query, link, visitor: { mayChange } }: Visit): Promise<Page> {
  const id = textOf(query, 'id');
  const message =
    id === '' ? undefined : await readMessage(link, id, query.get('in') ?? undefined).catch(asFlotillaError);
  if (message !== undefined && !(message instanceof FlotillaError)) return messagePage(message, mayChange);
  const wanted = messageQuery(query);
  const common = { id, fault: message, mayChange };
  if (wanted.isLive)
    return messagesPage(wanted, { ...common, topics: [], ...(await tailMessages(link, wanted, query)) });
  const [known, found] = await Promise.all([
    link.status().catch(() => undefined),
    wanted.topic === '' ? undefined : searchMessages(link, wanted).catch(asFlotillaError),
  ]);
  const names = new Set(known?.groups.flatMap((group) => [...group.topics.keys()]));
  const topics = [...names].slice(0, suggestionsMax);
  return messagesPage(wanted, {
    ...common,
    topics,
    ...(found instanceof FlotillaError ? { problem: found } : { found }),
  });
}

async function showSendForm({ query, link }: Visit, topic: string): Promise<Page> {
  const copied = textOf(query, 'copy');
  const [type, draft] = await Promise.all([
    topicTypeOf(link, topic),
    copied === '' ? draftOf(new URLSearchParams({ topic })) : copyOf(link, topic, copied),
  ]);
  return sendPage(draft, { type });
}

export const messages: Section = {
  async show(visit) {
    const {
      path: [action, ...rest],
      query,
      link,
      visitor: { mayChange },
    } = visit;
    if (action === undefined) return showMessages(visit);
    const topic = textOf(query, 'topic');
    if (rest.length > 0 || (action !== 'delayed' && (action !== 'send' || !mayChange))) return undefined;
    if (topic === '') return showMessages(visit);
    if (action === 'send') return showSendForm(visit, topic);
    const after = textOf(query, 'after');
    return delayedPage({ topic, after }, await readDelayed(link, topic, after), mayChange);
  },

  // A search that continues from a cursor may scan for several seconds.
  waitsForCluster: ({ path: [action], query }) =>
    action === 'send' || (action === undefined && textOf(query, 'after') !== ''),

  async change({ path: [action, ...rest], link }, form) {
    if (action !== 'send' || rest.length > 0) return undefined;
    const draft = draftOf(form);
    const [type, outcome] = await Promise.all([
      topicTypeOf(link, draft.topic),
      sendDraft(link, draft).catch(asFlotillaError),
    ]);
    return sendPage(draft, { type, outcome });
  },
};
