import { FlotillaError } from '../../errors/flotilla-error.ts';
import { modeOf, type BrokerGroupInfo } from '../../model/cluster.ts';
import { groupName, type BrokerGroupOptions } from '../cluster/broker-group.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import type { OutputOptions } from '../shared/format.ts';

export interface SiteChangeOptions extends BrokerGroupOptions, OutputOptions {
  readonly dryRun: boolean;
  readonly yes: boolean;
  /** How long to wait for a broker to catch up, in milliseconds. */
  readonly wait: number;
}

/** Returns the broker group that `--group` names, or else all broker groups that are part of the cluster. */
export async function selectedGroups(options: BrokerGroupOptions): Promise<readonly BrokerGroupInfo[]> {
  const view = await withAdmin(options, (admin) => admin.clusterStatus());
  const groups = view.groups.filter((group) => modeOf(group) !== 'retired');
  if (groups.length === 0) throw new FlotillaError('NO_LEADER', 'no broker group is known');
  if (options.group === undefined) return groups;
  const wanted = groupName(groups, options.group);
  return groups.filter(({ name }) => name === wanted);
}

/** Waits for the work of all broker groups, so that one group's failure does not interrupt the others, and then throws the first error. */
export async function forAllGroups<T>(work: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}
