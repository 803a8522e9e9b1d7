import { readBrokerConfigs } from '../client/admin/broker-configs.ts';
import { listClients } from '../client/admin/connected-clients.ts';
import type { ConnectionName } from '../model/clients.ts';
import { clientsFile, clientsPage, disconnectPage } from './pages/clients-page.ts';
import { brokerConfigPage, configsPage } from './pages/config-page.ts';
import type { Page } from './pages/layout.ts';
import { listQuery } from './read/listing.ts';
import { textOf, type Section, type Visit } from './visit.ts';

function connectionIn(query: URLSearchParams): ConnectionName {
  return { server: textOf(query, 'server'), address: textOf(query, 'address') };
}

export const clients: Section = {
  async show({ path, query, view, link, visitor }) {
    const mayClose = visitor.mayChange && visitor.isAdministrator;
    if (mayClose && path.join('/') === 'disconnect') return disconnectPage(connectionIn(query));
    if (path.length > 0) return undefined;
    const filter = { topic: textOf(query, 'topic') || undefined, group: textOf(query, 'group') || undefined };
    const list = await listClients(view.groups, link.ask, filter);
    const wanted = listQuery(query, 'name', ['topic', 'group']);
    return query.get('as') === 'csv'
      ? clientsFile(list, wanted)
      : clientsPage(list, filter, wanted, mayClose);
  },

  async change({ path, query, link }) {
    if (path.join('/') !== 'disconnect') return undefined;
    await link.admin.disconnect(connectionIn(query));
    return '/clients';
  },
};

/** Shows `/cluster/config` and `/cluster/config/BROKER`. */
export async function showConfig({
  path: [, broker, ...rest],
  view,
  link,
}: Visit): Promise<Page | undefined> {
  if (rest.length > 0) return undefined;
  const configs = await readBrokerConfigs(view.groups, link.ask);
  return broker === undefined ? configsPage(configs) : brokerConfigPage(configs, broker);
}
