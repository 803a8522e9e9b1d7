import type { BrokerGroupMode } from '../../proto/admin/cluster.ts';
import { expect, named } from '../arguments/expect.ts';
import type { CallOptions } from '../options.ts';
import type { AdminClient } from './admin-client.ts';
import type { BrokerGroups, DryRunOptions } from './admin.ts';
import { dryRunOptions } from './arguments.ts';
import { leftToDrain } from './new-messages.ts';

type Ask = <T>(options: CallOptions | undefined, use: (client: AdminClient) => Promise<T>) => Promise<T>;

export function brokerGroupsOf(ask: Ask): BrokerGroups {
  const setMode = async (
    name: string,
    mode: Exclude<BrokerGroupMode, 'retired'>,
    options: DryRunOptions = {},
  ): Promise<void> => {
    expect('name', name, named('a broker group'));
    expect('options', options, dryRunOptions);
    // A dry run fails too if there is no such group, or it has no leader.
    if (options.dryRun === true) await ask(options, (client) => client.brokerGroupRemains(name));
    else await ask(options, (client) => client.setBrokerGroupMode(name, mode));
  };
  return {
    drain: async (name, options) => {
      await setMode(name, 'draining', options);
      return leftToDrain(await ask(options, (client) => client.clusterStatus()), name);
    },
    decommission: async (name, options) => {
      await setMode(name, 'leaving', options);
      return ask(options, (client) => client.brokerGroupRemains(name));
    },
    undrain: (name, options) => setMode(name, 'open', options),
  };
}
