import type { QueryBroker } from '../../client/admin/facts.ts';
import { requireGroups, Survey } from '../../client/admin/survey.ts';
import type { MissingPart } from '../../client/admin/types/inventory.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';

export interface Disks {
  readonly brokers: readonly BrokerStatus[];
  readonly missing: readonly MissingPart[];
}

/** Queries every broker for its disk usage. @throws FlotillaError FORBIDDEN unless the caller is an administrator */
export async function readDisks(groups: readonly BrokerGroupInfo[], ask: QueryBroker): Promise<Disks> {
  requireGroups(groups);
  const survey = new Survey(ask);
  const statuses = await Promise.all(
    groups
      .flatMap((group) => survey.brokersOf(group))
      .map((broker) => survey.of(broker, (client) => client.brokerStatus())),
  );
  return { brokers: statuses.filter((status) => status !== undefined), missing: survey.missing };
}
