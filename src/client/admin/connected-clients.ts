import {
  consumedText,
  type ClientConnection,
  type ClientFilter,
  type ClientRecord,
  type ConnectedClient,
} from '../../model/clients.ts';
import type { BrokerGroupInfo, BrokerInfo } from '../../model/cluster.ts';
import { groupBy } from '../../model/util/group-by.ts';
import type { QueryBroker } from './facts.ts';
import { requireGroups, Survey } from './survey.ts';
import type { ClientList, MissingPart } from './types/inventory.ts';

type ServerRecord = ClientRecord & Pick<ClientConnection, 'server'>;

const unresponsiveWorker = {
  code: 'UNREACHABLE',
  reason: 'has a gateway worker that did not respond',
} as const;
const fullRegistry = {
  code: 'LIMIT_EXCEEDED',
  reason: 'has more clients, or a client with more topics, than it records',
} as const;

/** Queries every broker and NameServer for its clients, and merges the records of each client. */
export async function listClients(
  groups: readonly BrokerGroupInfo[],
  ask: QueryBroker,
  { topic, group, usesOldSecret = false }: ClientFilter,
): Promise<ClientList> {
  requireGroups(groups);
  const survey = new Survey(ask);
  const nameServers = new Set<string>();
  const truncated: MissingPart[] = [];
  const recordsOf = async (broker: BrokerInfo, nameServer?: string): Promise<readonly ServerRecord[]> => {
    const name = nameServer ?? broker.name;
    const response = await survey.of({ ...broker, name }, (client) =>
      client.call('ListClients', { topic, group, nameServer }),
    );
    if (response === undefined) return [];
    if (response.isTruncated)
      truncated.push({ name, ...(response.hasUnresponsiveWorker ? unresponsiveWorker : fullRegistry) });
    // The first broker that names a NameServer also fetches that NameServer's clients.
    const discovered = response.nameServers.filter((address) => !nameServers.has(address));
    for (const address of discovered) nameServers.add(address);
    const others = await Promise.all(discovered.map((address) => recordsOf(broker, address)));
    return [...response.records.map((record) => ({ ...record, server: name })), ...others.flat()];
  };
  const brokers = groups.flatMap((one) => survey.brokersOf(one));
  const records = await Promise.all(brokers.map((broker) => recordsOf(broker)));
  const clients = merged(records.flat()).filter((client) => !usesOldSecret || client.usesOldSecret);
  return { clients, missing: [...survey.missing, ...truncated] };
}

function merged(records: readonly ServerRecord[]): readonly ConnectedClient[] {
  const byClient = groupBy(
    records.toSorted((a, b) => a.sinceMs - b.sinceMs),
    ({ id, protocol, user, subject }) => `${id}\n${protocol}\n${user}\n${subject}`,
  );
  return [...byClient]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, same]) => {
      const [{ id, protocol, library, version, user, subject }] = same;
      const connections = same.map(({ server, address, sinceMs }) => ({ server, address, sinceMs }));
      const consumes = same.flatMap((record) => record.consumes);
      return {
        id,
        protocol,
        library,
        version,
        user,
        subject,
        usesOldSecret: same.some((record) => record.usesOldSecret),
        connections: distinct(connections, ({ server, address }) => `${server} ${address}`),
        produces: [...new Set(same.flatMap((record) => record.produces))].toSorted(),
        consumes: distinct(consumes, consumedText).toSorted((a, b) => (a.topic < b.topic ? -1 : 1)),
        producesMore: same.some((record) => record.producesMore),
        consumesMore: same.some((record) => record.consumesMore),
      };
    });
}

/** Keeps the first item for each key. */
function distinct<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  return [...groupBy(items, keyOf).values()].map(([first]) => first);
}
