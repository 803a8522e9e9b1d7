import { markup, type Content, type Markup } from './markup.ts';

/** Returns the URL of a message page. Parameters with an empty value are omitted. */
export function messagesHref(
  parameters: Readonly<Record<string, string>>,
  page?: 'delayed' | 'send',
): string {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== ''));
  return `/messages${page === undefined ? '' : `/${page}`}?${query.toString()}`;
}

/** Renders a link to a message's page. Without a topic, the page traces the message through all topics. */
export function messageLink(
  { id, topic = '' }: { readonly id: string; readonly topic?: string },
  text: Content = markup`<code>${id}</code>`,
): Markup {
  return markup`<a href="${messagesHref({ id, in: topic })}">${text}</a>`;
}

/** Renders the links to a topic's message pages. @param current the page that shows the links */
export function messageLinks(
  topic: string,
  mayChange: boolean,
  current?: 'list' | 'tail' | 'delayed' | 'send',
): Markup {
  const link = (page: typeof current, href: string, text: string): Content =>
    markup`<a href="${href}"${page === current && markup` aria-current="page"`}>${text}</a>`;
  return markup`<p class="actions">${[
    link('list', messagesHref({ topic }), 'Newest messages'),
    link('tail', messagesHref({ topic, live: '1' }), 'Live tail'),
    link('delayed', messagesHref({ topic }, 'delayed'), 'Delayed messages'),
    mayChange && link('send', messagesHref({ topic }, 'send'), 'Send a test message'),
  ]}</p>`;
}
