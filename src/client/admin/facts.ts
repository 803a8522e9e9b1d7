import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import type { GroupMembers } from '../../model/members.ts';
import type { AdminClient } from './admin-client.ts';
import type { BrokerGroupFacts } from './findings.ts';

/** Queries the broker at a client address. Resolves to undefined if the broker does not respond. */
export type QueryBroker = <T>(
  clientAddress: string,
  query: (broker: AdminClient) => Promise<T>,
) => Promise<T | undefined>;

/**
 * Queries each broker of a broker group for its status, and queries the leader for the membership.
 * @param onStatus receives each status as soon as it arrives
 */
export async function factsOf(
  group: BrokerGroupInfo,
  ask: QueryBroker,
  onStatus?: (status: BrokerStatus) => void,
): Promise<BrokerGroupFacts> {
  const errors = new Map<string, FlotillaError>();
  const responses = await Promise.all(
    group.brokers.map(async ({ name, clientAddress }) => {
      const status = await ask(clientAddress, (broker) =>
        broker.brokerStatus().catch((error: unknown) => {
          if (FlotillaError.is(error)) errors.set(name, error);
          return undefined;
        }),
      );
      if (status !== undefined) onStatus?.(status);
      return status;
    }),
  );
  const statuses = responses.filter((status) => status !== undefined);
  // Trust the brokers' own reports of who leads, because the NameServer's view may be stale.
  const leading = statuses.filter(({ role }) => role === 'leader').toSorted((a, b) => b.term - a.term)[0];
  const place = group.brokers.find(({ name }) => name === (leading?.name ?? group.leader));
  const members = place && (await ask(place.clientAddress, (leader) => leader.groupMembers(group.name)));
  return { group, statuses: statuses.map((status) => withRemoval(status, members)), members, errors };
}

/**
 * Corrects a broker's status to `removed` if the leader no longer lists the broker as a member. The correction is needed because
 * the broker itself may learn of its removal several seconds later.
 */
export function withRemoval(status: BrokerStatus, members: GroupMembers | undefined): BrokerStatus {
  const { name, membership } = status;
  const isMember = membership === 'voter' || membership === 'learner';
  if (!isMember || members === undefined || members.members.some((member) => member.name === name))
    return status;
  return { ...status, membership: 'removed', ready: false };
}
