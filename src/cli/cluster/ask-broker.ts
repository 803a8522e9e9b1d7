import { AdminClient } from '../../client/admin/admin-client.ts';
import type { QueryBroker } from '../../client/admin/facts.ts';
import { clusterAddresses, clusterDialer } from '../shared/cluster-client.ts';
import type { ClusterOptions } from '../shared/options.ts';

const QUERY_TIMEOUT_MS = 2000;

/** Creates a function that sends a query to one broker. The function returns undefined if the query fails or takes longer than 2 s. */
export function askerOf(options: ClusterOptions): QueryBroker {
  const clientOptions = {
    timeoutMs: Math.min(options.timeout, QUERY_TIMEOUT_MS),
    dialer: clusterDialer(options),
    relays: clusterAddresses(options),
  };
  return async (address, query) => {
    using broker = new AdminClient({ addresses: [address], ...clientOptions });
    return await query(broker).catch(() => undefined);
  };
}
