import { asFlotillaError, FlotillaError } from '../../errors/flotilla-error.ts';
import type { ConnectionName } from '../../model/clients.ts';
import type { BrokerGroupInfo, BrokerInfo } from '../../model/cluster.ts';
import type { QueryBroker } from './facts.ts';
import { requireGroups } from './survey.ts';

/** Closes a client's connection, and returns whether it existed. A broker passes the request on if the server is a NameServer. */
export async function disconnect(
  groups: readonly BrokerGroupInfo[],
  ask: QueryBroker,
  { server, address }: ConnectionName,
): Promise<boolean> {
  requireGroups(groups);
  const send = async ({ name, clientAddress }: BrokerInfo, nameServer = ''): Promise<boolean> => {
    const response = await ask(clientAddress, (client) =>
      client.call('Disconnect', { address, nameServer }).catch(asFlotillaError),
    );
    if (response === undefined)
      throw new FlotillaError('OUTCOME_UNKNOWN', `${name} did not respond; retry the request`);
    if (response instanceof FlotillaError) throw response;
    return response.existed;
  };
  const brokers = groups.flatMap((group) => group.brokers);
  // Brokers of different broker groups may have the same name.
  const named = brokers.filter(({ name }) => name === server);
  if (named.length > 0) return (await Promise.all(named.map((broker) => send(broker)))).includes(true);
  const relay = brokers.find(({ live }) => live);
  if (relay !== undefined && server.includes(':')) return send(relay, server);
  throw new FlotillaError(
    'MEMBER_NOT_FOUND',
    `server "${server}" is unknown; use a server that the list of clients names`,
  );
}
