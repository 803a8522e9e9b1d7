import type { ClientFilter, ConnectionName } from '../../model/clients.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { expect, flag, named, optional, shape } from '../arguments/expect.ts';
import type { CallOptions } from '../arguments/options.ts';
import { defaultTimeoutMs } from '../wire/retry.ts';
import type { Inventory } from './types/inventory.ts';
import { askerOf, type BrokerSource } from './cluster-findings.ts';
import type { QueryBroker } from './facts.ts';
import { readBrokerConfigs } from './broker-configs.ts';
import { listClients } from './connected-clients.ts';
import { disconnect } from './disconnect.ts';
import { readTopicSizes } from './topic-sizes.ts';

const clientFilter = shape<ClientFilter>({
  topic: optional(named('a topic')),
  group: optional(named('a consumer group')),
  usesOldSecret: optional(flag),
});
const connectionName = shape<ConnectionName>({ server: named('a server'), address: named('an address') });

/** Implements the `Inventory` methods of `admin`. */
export function inventoryOf(admin: BrokerSource & { key(name: string): string }): Inventory {
  const keyOf = (name: string | undefined): string | undefined =>
    name === undefined ? undefined : admin.key(name);
  const survey = async <T>(
    options: CallOptions,
    read: (groups: readonly BrokerGroupInfo[], ask: QueryBroker) => Promise<T>,
  ): Promise<T> => {
    const { groups } = await admin.cluster(options);
    try {
      return await read(groups, askerOf(admin, options));
    } finally {
      // An aborted query must not look like a cluster whose servers are all down.
      options.signal?.throwIfAborted();
    }
  };
  return {
    async clients(filter = {}, options = {}) {
      expect('filter', filter, clientFilter);
      const keys = { ...filter, topic: keyOf(filter.topic), group: keyOf(filter.group) };
      return survey(options, (groups, ask) => listClients(groups, ask, keys));
    },
    async disconnect(connection, options = {}) {
      expect('connection', connection, connectionName);
      return survey(options, (groups, ask) => disconnect(groups, ask, connection));
    },
    async topicSizes(topic, options = {}) {
      expect('topic', topic, optional(named('a topic')));
      return survey(options, (groups, ask) =>
        readTopicSizes(groups, ask, { topic: keyOf(topic), waitMs: options.timeoutMs ?? defaultTimeoutMs }),
      );
    },
    brokerConfigs: (options = {}) => survey(options, readBrokerConfigs),
  };
}
