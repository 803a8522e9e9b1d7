import { FlotillaError } from '../../errors/flotilla-error.ts';
import { withAdmin } from '../shared/cluster-client.ts';
import { confirm } from '../shared/confirm.ts';
import { note, printObject, type OutputOptions } from '../shared/format.ts';
import type { ClusterOptions } from '../shared/options.ts';
import { count } from '../shared/table.ts';
import { groupName } from './broker-group.ts';

const namesMax = 10;

/** What goes with a broker group, as far as the others know it. */
function lossLines(
  group: string,
  { topics, lost }: { readonly topics: number; readonly lost: readonly string[] },
): readonly string[] {
  const names = `${lost.slice(0, namesMax).join(', ')}${lost.length > namesMax ? ', ...' : ''}`;
  const shared = topics - lost.length;
  return [
    ...(lost.length > 0
      ? [`with "${group}" go ${count(lost.length)} topics that only it had: ${names}`]
      : []),
    ...(shared > 0 ? [`of ${count(shared)} topics goes what it had; other broker groups keep the rest`] : []),
  ];
}

/** For a broker group whose disks are lost: what it had is gone with them. */
export async function forgetBrokerGroup(
  wanted: string,
  options: ClusterOptions & OutputOptions & { readonly yes: boolean; readonly dryRun?: boolean },
): Promise<void> {
  const { groups } = await withAdmin(options, (admin) => admin.clusterStatus());
  const group = groupName(groups, wanted);
  const [own, others] = [
    groups.find(({ name }) => name === group),
    groups.filter(({ name }) => name !== group),
  ];
  if ((own?.brokers.length ?? 0) > 0)
    throw new FlotillaError('CHANGE_REFUSED', `broker group "${group}" runs: stop its brokers first`);
  const names = [...(own?.topics.keys() ?? [])];
  const lost = names.filter((name) => !others.some(({ topics }) => topics.has(name)));
  for (const line of lossLines(group, { topics: names.length, lost })) note(line);
  if (options.dryRun === true) return note(`would forget broker group "${group}"`);
  if (!options.yes) await confirm('forget it, with all that it had', group);
  await withAdmin(options, (admin) => admin.forgetBrokerGroup(group));
  note(`broker group "${group}" is forgotten`);
  return printObject(options, { group }, group);
}
