import type { ClientList } from '../../client/admin/types/inventory.ts';
import { consumedText, type ClientFilter, type ConnectedClient } from '../../model/clients.ts';
import { count } from '../../model/figures.ts';
import { paged, sorted, type ListQuery, type SortKeys } from '../read/listing.ts';
import type { Download } from '../download.ts';
import type { Page } from './layout.ts';
import { markup, type Content } from './markup.ts';
import { missingServers } from './missing-parts.ts';
import { command } from './shell.ts';
import { exported, listTable, type Column } from './table.ts';
import { groupLink, topicLink } from './topics-page.ts';
import { moment } from './words.ts';

/** The number of topics or connections in one cell. The CSV export has all of them. */
const shownMax = 5;

const libraryOf = ({ library, version }: ConnectedClient): string | undefined =>
  `${library} ${version}`.trim() || undefined;
const sinceOf = ({ connections }: ConnectedClient): number => connections[0]?.sinceMs ?? 0;
const connectionsOf = ({ connections }: ConnectedClient): readonly string[] =>
  connections.map(({ address, server }) => `${address} to ${server}`);

const keys: SortKeys<ConnectedClient> = {
  name: ({ id }) => id,
  protocol: ({ protocol }) => protocol,
  library: libraryOf,
  user: ({ user }) => user,
  since: sinceOf,
};

function lines<T>(items: readonly T[], show: (item: T) => Content, hasMore = false): Content {
  if (items.length === 0) return markup`<span class="unknown">${hasMore ? 'unknown' : 'none'}</span>`;
  const hidden = items.length - shownMax;
  const more = hasMore ? 'and more' : hidden > 0 && `and ${count(hidden)} more`;
  return markup`<ul class="lines">${items.slice(0, shownMax).map((item) => markup`<li>${show(item)}</li>`)}${more !== false && markup`<li><small>${more}</small></li>`}</ul>`;
}

function columnsOf(clients: readonly ConnectedClient[]): readonly Column<ConnectedClient>[] {
  const hasUsers = clients.some(({ user }) => user !== '');
  return [
    { header: 'Client', sort: 'name', value: ({ id }) => id, wraps: true },
    { header: 'Protocol', sort: 'protocol', value: ({ protocol }) => protocol },
    { header: 'Library', sort: 'library', value: libraryOf },
    ...(hasUsers ? [{ header: 'User', sort: 'user', value: ({ user }: ConnectedClient) => user }] : []),
    {
      header: 'Produces',
      value: ({ produces }) => produces.join(', '),
      cell: ({ produces, producesMore }) => lines(produces, topicLink, producesMore),
    },
    {
      header: 'Consumes',
      value: ({ consumes }) => consumes.map(consumedText).join(', '),
      cell: ({ consumes, consumesMore }) =>
        lines(
          consumes,
          ({ topic, group }) =>
            markup`${topicLink(topic)}${group !== '' && markup` <small>as ${groupLink(group)}</small>`}`,
          consumesMore,
        ),
    },
    {
      header: 'Connections',
      value: (client) => connectionsOf(client).join(', '),
      cell: ({ connections }) =>
        lines(connections, ({ address, server }) => markup`${address} <small>to ${server}</small>`),
    },
    {
      header: 'Since',
      sort: 'since',
      value: (client) => new Date(sinceOf(client)).toISOString(),
      cell: (client) => moment(sinceOf(client)),
    },
  ];
}

/** Returns the text that the search field matches. */
function searchText(client: ConnectedClient): string {
  const { id, protocol, user, produces, consumes } = client;
  const topics = [...produces, ...consumes.map(consumedText)];
  return [id, protocol, libraryOf(client), user, ...connectionsOf(client), ...topics].join('\n');
}

export function clientsPage({ clients, missing }: ClientList, filter: ClientFilter, query: ListQuery): Page {
  const { topic, group } = filter;
  const flags = [
    topic === undefined ? '' : command` --topic ${topic}`,
    group === undefined ? '' : command` --consumer-group ${group}`,
  ];
  const scope = [
    topic !== undefined && markup` of topic ${topicLink(topic)}`,
    group !== undefined && markup` in consumer group ${groupLink(group)}`,
  ];
  return {
    title: 'Clients',
    commands: [`flotilla cluster clients${flags.join('')}`],
    isLive: true,
    main: markup`<h1>Clients</h1>
${(topic ?? group) !== undefined && markup`<p>Only clients${scope} are listed. <a href="/clients">Show all clients</a></p>`}
${missingServers(missing, 'Clients may be missing')}
${listTable(paged(sorted(clients, query, { keys, name: searchText }), query.page), {
  columns: columnsOf(clients),
  id: ({ id, protocol, user }) => encodeURIComponent(`${protocol} ${user} ${id}`),
  query,
  noun: 'client',
  searched: 'Any column',
  isPartial: missing.length > 0,
})}`,
  };
}

export function clientsFile({ clients }: ClientList, query: ListQuery): Download {
  return exported(sorted(clients, query, { keys, name: searchText }), columnsOf(clients), 'clients');
}
