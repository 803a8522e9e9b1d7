import { FlotillaError } from '../../errors/flotilla-error.ts';
import { didYouMean } from '../../errors/nearest.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import type { CallOptions } from '../arguments/options.ts';
import type { Admin } from './admin.ts';
import { brokersOf, findingsOf, isForbidden, type BrokerGroupFacts } from './findings.ts';
import type { HealthOptions, Finding } from './types/cluster.ts';
import type { AdminClient } from './admin-client.ts';
import { factsOf, type QueryBroker } from './facts.ts';
import { findingsWithout } from './without.ts';

/** The timeout for a status request to one broker. */
const statusTimeoutMs = 2000;

/**
 * Queries the brokers and returns the current problems of the broker groups. If `without` names a broker, the result instead
 * lists the problems that would arise if that broker stopped.
 * @throws FlotillaError MEMBER_NOT_FOUND or INVALID_ARGUMENT if `without` does not identify exactly one broker
 */
export async function clusterFindings(
  groups: readonly BrokerGroupInfo[],
  ask: QueryBroker,
  { without }: { readonly without?: string | undefined } = {},
): Promise<readonly Finding[]> {
  return findingsIn(await Promise.all(groups.map((group) => factsOf(group, ask))), without);
}

/**
 * Returns the problems that the collected broker group states (`facts`) reveal. If `without` names a broker, the result instead
 * lists the problems that would arise if that broker stopped.
 * @throws FlotillaError FORBIDDEN if `without` is set and the user is not an administrator; MEMBER_NOT_FOUND or INVALID_ARGUMENT
 * if `without` does not identify exactly one broker
 */
export function findingsIn(
  facts: readonly BrokerGroupFacts[],
  without: string | undefined,
): readonly Finding[] {
  if (without === undefined) return facts.flatMap(findingsOf);
  if (facts.some(isForbidden))
    throw new FlotillaError(
      'FORBIDDEN',
      'not permitted: only administrators can check whether a broker may stop',
    );
  return findingsWithout(homeOf(facts, without), without);
}

export interface BrokerSource extends Pick<Admin, 'cluster'> {
  open(addresses: readonly string[]): Promise<AdminClient>;
  release(client: AdminClient): void;
}

/** Implements `admin.health`. */
export async function healthOf(
  admin: BrokerSource,
  { without, brokerGroup, ...limits }: HealthOptions,
): Promise<readonly Finding[]> {
  const { groups } = await admin.cluster(limits);
  const wanted = groups.filter(({ name }) => brokerGroup === undefined || name === brokerGroup);
  if (wanted.length === 0) throw new FlotillaError('NO_LEADER', 'no such broker group is known');
  return clusterFindings(wanted, askerOf(admin, limits), { without });
}

/** Creates a function that sends a query to one broker, with a timeout of at most 2 s. */
export function askerOf(admin: BrokerSource, limits: CallOptions): QueryBroker {
  const timeoutMs = Math.min(limits.timeoutMs ?? statusTimeoutMs, statusTimeoutMs);
  return async (address, query) => {
    const client = await admin.open([address]);
    const response = query(client.within({ ...limits, timeoutMs }));
    return response.catch(() => undefined).finally(() => admin.release(client));
  };
}

/**
 * Finds the broker group to which the named broker belongs, and returns that broker group's collected state.
 * @throws FlotillaError MEMBER_NOT_FOUND, or INVALID_ARGUMENT if several broker groups have a broker with this name
 */
export function homeOf(facts: readonly BrokerGroupFacts[], broker: string): BrokerGroupFacts {
  const homes = facts.filter((known) => brokersOf(known).includes(broker));
  const [home, ...others] = homes;
  if (home !== undefined && others.length === 0) return home;
  if (home !== undefined) {
    const names = homes.map(({ group }) => group.name).join(', ');
    throw new FlotillaError(
      'INVALID_ARGUMENT',
      `several broker groups have a broker named "${broker}"; specify one of these groups: ${names}`,
    );
  }
  const group = facts.find(({ group: { name } }) => name === broker);
  if (group === undefined) {
    const hint = didYouMean(broker, facts.flatMap(brokersOf));
    throw new FlotillaError('MEMBER_NOT_FOUND', `no broker "${broker}" is known${hint}`);
  }
  const text = `"${broker}" is a broker group; name one of its brokers: ${brokersOf(group).join(', ')}`;
  throw new FlotillaError('MEMBER_NOT_FOUND', text);
}
