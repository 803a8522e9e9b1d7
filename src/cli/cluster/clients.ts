import { listClients } from '../../client/admin/connected-clients.ts';
import { consumedText, type ConnectedClient } from '../../model/clients.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { formatOf, printList, type OutputOptions } from '../shared/format.ts';
import { requireComplete } from '../shared/missing-parts.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { askerOf } from './ask-broker.ts';

interface FilterOptions {
  readonly topic?: string | undefined;
  readonly consumerGroup?: string | undefined;
  readonly oldSecret: boolean;
}

/** The number of names in a cell of the table. The other output formats list all names. */
const shownMax = 3;

const subjectColumn = { header: 'subject', cell: ({ subject }: ConnectedClient) => subject || '-' };
const secretColumn = {
  header: 'secret',
  cell: ({ usesOldSecret }: ConnectedClient) => (usesOldSecret ? 'old' : '-'),
};

export async function clusterClients(options: ClusterOptions & OutputOptions & FilterOptions): Promise<void> {
  const most = formatOf(options) === 'table' ? shownMax : Infinity;
  const list = (names: readonly string[], hasMore = false): string => {
    const hidden = Math.max(0, names.length - most);
    const more = hasMore ? ' and more' : hidden > 0 ? ` and ${hidden} more` : '';
    return names.length === 0 ? (hasMore ? 'unknown' : '-') : `${names.slice(0, most).join(', ')}${more}`;
  };
  const ofConnections = (field: 'server' | 'address') => (client: ConnectedClient) =>
    list([...new Set(client.connections.map((connection) => connection[field]))]);
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  const { clients, missing } = await listClients(groups, askerOf(options), {
    topic: options.topic,
    group: options.consumerGroup,
    usesOldSecret: options.oldSecret,
  });
  printList(options, {
    rows: clients,
    columns: [
      { header: 'client', cell: ({ id }) => id },
      { header: 'protocol', cell: ({ protocol }) => protocol },
      { header: 'library', cell: ({ library }) => library || '-' },
      { header: 'version', cell: ({ version }) => version || '-' },
      { header: 'user', cell: ({ user }) => user || '-' },
      ...(clients.some(({ subject }) => subject !== '') ? [subjectColumn] : []),
      ...(clients.some(({ usesOldSecret }) => usesOldSecret) ? [secretColumn] : []),
      { header: 'address', cell: ofConnections('address') },
      { header: 'servers', cell: ofConnections('server') },
      { header: 'produces', cell: (client) => list(client.produces, client.producesMore) },
      { header: 'consumes', cell: (client) => list(client.consumes.map(consumedText), client.consumesMore) },
    ],
    name: ({ id }) => id,
  });
  requireComplete(missing);
}
