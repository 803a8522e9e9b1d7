import { FlotillaError } from '../../errors/flotilla-error.ts';
import { didYouMean } from '../../errors/nearest.ts';
import type { BrokerGroupInfo } from '../../model/cluster.ts';
import { differencesOf, settingScopes, type BrokerSettings } from '../../model/settings.ts';
import type { QueryBroker } from './facts.ts';
import { missingText, requireGroups, Survey } from './survey.ts';
import type { BrokerConfigs } from './types/inventory.ts';

/** Queries every broker for its configuration. @throws FlotillaError FORBIDDEN unless the caller is an administrator */
export async function readBrokerConfigs(
  groups: readonly BrokerGroupInfo[],
  ask: QueryBroker,
): Promise<BrokerConfigs> {
  requireGroups(groups);
  const survey = new Survey(ask);
  const responses = groups.flatMap((group) =>
    survey.brokersOf(group).map(async (broker): Promise<BrokerSettings | undefined> => {
      const response = await survey.of(broker, (client) => client.call('BrokerConfig', {}));
      const settings = response?.settings.map(({ key, value, origin, scope }) => ({
        key,
        value,
        origin,
        scope: settingScopes.find((known) => known === scope) ?? 'cluster',
      }));
      return settings && { broker: broker.name, brokerGroup: group.name, settings };
    }),
  );
  const brokers = (await Promise.all(responses)).filter((broker) => broker !== undefined);
  return { brokers, differences: differencesOf(brokers), missing: survey.missing };
}

/**
 * Returns one broker's configuration.
 * @throws FlotillaError MEMBER_NOT_FOUND, or the error with which the broker failed
 */
export function settingsOfBroker({ brokers, missing }: BrokerConfigs, name: string): BrokerSettings {
  const found = brokers.find(({ broker }) => broker === name);
  if (found !== undefined) return found;
  const failed = missing.find((part) => part.name === name);
  if (failed !== undefined) throw new FlotillaError(failed.code, missingText([failed]));
  const names = brokers.map(({ broker }) => broker);
  throw new FlotillaError('MEMBER_NOT_FOUND', `no broker "${name}" is known${didYouMean(name, names)}`);
}
