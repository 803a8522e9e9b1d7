import { AdminClient } from '../../client/admin/admin-client.ts';
import { BrokerGroupClient } from '../../client/admin/broker-group.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { clusterAddresses, clusterDialer, withAdmin } from '../shared/cluster-client.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { didYouMean } from '../../errors/nearest.ts';

export interface BrokerGroupOptions extends ClusterOptions {
  /** The name of the broker group to operate on (--group). It may be omitted if the cluster has only one broker group. */
  readonly group?: string | undefined;
}

/**
 * Opens a client for the selected broker group.
 * @throws FlotillaError USAGE if the cluster has several broker groups and none was specified
 */
export async function openBrokerGroup(options: BrokerGroupOptions): Promise<BrokerGroupClient> {
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  return brokerGroupClient(options, groupName(groups, options.group));
}

/**
 * Creates a client for a broker group that is known to exist.
 * @param preferred the brokers to ask for the leader before the cluster's addresses
 */
export function brokerGroupClient(
  options: ClusterOptions,
  name: string,
  preferred: readonly string[] = [],
): BrokerGroupClient {
  const timeoutMs = options.timeout;
  const dialer = clusterDialer(options);
  const addresses = clusterAddresses(options);
  const open = (address?: string): AdminClient =>
    new AdminClient({
      ...(address === undefined
        ? { addresses: [...preferred, ...addresses] }
        : { addresses: [address], relays: addresses }),
      dialer,
      timeoutMs,
    });
  return new BrokerGroupClient({ name, open, timeoutMs });
}

/**
 * Resolves the `--group` option to a broker group name.
 * @throws FlotillaError USAGE if the broker group does not exist, or if there are several and none was specified
 * @throws FlotillaError NO_LEADER if the cluster reports no broker groups
 */
export function groupName(groups: readonly BrokerGroupInfo[], wanted: string | undefined): string {
  const names = groups.map(({ name }) => name);
  const [first, ...others] = names;
  if (first === undefined) throw new FlotillaError('NO_LEADER', 'no broker group is known');
  if (wanted !== undefined) {
    if (names.includes(wanted)) return wanted;
    const known = `; known groups: ${names.join(', ')}`;
    throw new FlotillaError(
      'USAGE',
      `there is no broker group "${wanted}"${didYouMean(wanted, names) || known}`,
    );
  }
  if (others.length > 0)
    throw new FlotillaError(
      'USAGE',
      `the cluster has several broker groups; choose one with --group: ${names.join(', ')}`,
    );
  return first;
}
