import type { BrokerConfig } from '../../config/types.ts';
import type { ClusterView } from '../../model/cluster.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { defaultSite, type GroupMembers } from '../../model/members.ts';
import type { Check } from './check.ts';

/** What a running cluster reports about itself. */
export interface Topology {
  /** The view of each server that responded, by its address. */
  readonly views: ReadonlyMap<string, ClusterView>;
  /** The broker groups whose leader listed its members. */
  readonly groups: readonly GroupMembers[];
}

type SiteConfig = Pick<BrokerConfig, 'clusterName' | 'group' | 'name' | 'site' | 'namesrv'> & {
  readonly raft: Pick<BrokerConfig['raft'], 'join'>;
};

const problem = (found: string, next: string): Check => ({ check: 'site', found, next });

/** Reports the NameServers that would not follow a failover, because the brokers of one site do not register with them. */
export function checkRegistrations({ views, groups }: Topology): readonly Check[] {
  const members = groups
    .filter((group) => group.members.some(({ isStandby }) => isStandby))
    .flatMap((group) => group.members);
  return [...views].flatMap(([address, view]) => {
    const listed = new Set(view.groups.flatMap(({ brokers }) => brokers.map(({ name }) => name)));
    const absent = members
      .filter(({ name, alive }) => alive && !listed.has(name))
      .map(({ name }) => name)
      .join(', ');
    if (absent === '') return [];
    return problem(
      `the NameServer ${address} does not list ${absent}`,
      `add it to namesrv on ${absent}, because every broker must register with the NameServers of both sites`,
    );
  });
}

/** Compares a broker's configuration with the cluster that the broker belongs to, or is about to join. */
export function checkSite(config: SiteConfig, { views, groups }: Topology): readonly Check[] {
  const other = [...views].find(([, { clusterName }]) => clusterName !== config.clusterName);
  if (other !== undefined) {
    const [address, { clusterName }] = other;
    const found = `${address} belongs to the cluster ${clusterName}, but the broker's cluster is ${config.clusterName}`;
    return [problem(found, 'correct cluster or namesrv; both sites must use the same cluster name')];
  }
  const group = groups.find((one) => one.group === config.group);
  if (group === undefined) return config.raft.join ? checkJoinable(config, views) : [];
  const { name, site = defaultSite } = config;
  const isStandby = group.members.every((member) => member.role !== 'voter' || member.site !== site);
  const problems = [
    ...membershipProblems(config, group, groups),
    ...(isStandby ? standbyProblems(config, group) : []),
  ];
  if (problems.length > 0) return problems;
  const verb = group.members.some((member) => member.name === name) ? 'is' : 'will be';
  const role = isStandby
    ? 'a standby, because that site has no voter'
    : 'an ordinary member, because that site has a voter';
  return [{ check: 'site', found: `${name} at site ${site} ${verb} ${role}` }];
}

function checkJoinable({ group }: SiteConfig, views: Topology['views']): readonly Check[] {
  const listed = [...views.values()].flatMap((view) => view.groups);
  if (views.size === 0 || listed.some(({ name }) => name === group)) return [];
  return [
    problem(
      `raft.join is set, but no NameServer lists the broker group ${group}`,
      'check group, and that namesrv lists the NameServers of both sites',
    ),
  ];
}

function* membershipProblems(
  { name, site = defaultSite }: SiteConfig,
  own: GroupMembers,
  groups: readonly GroupMembers[],
): Generator<Check> {
  const home = groups.find(({ members }) => members.some((member) => member.name === name));
  const member = home?.members.find((one) => one.name === name);
  if (member === undefined) return;
  if (home !== own || (member.site !== site && own.format >= dataFormats.sites))
    yield problem(
      `the cluster has a broker ${name} in ${home?.group} at site ${member.site}, but this configuration has ${own.group} and site ${site}`,
      'give a new broker a name that is unique across both sites; if you changed site, restart the broker',
    );
}

function* standbyProblems(
  { name, site = defaultSite, namesrv }: SiteConfig,
  group: GroupMembers,
): Generator<Check> {
  if (group.format < dataFormats.sites) {
    if (group.members.every((member) => member.name !== name))
      yield problem(
        `broker group ${group.group} has data format ${group.format}, which does not support standbys`,
        'run `flotilla cluster finalize-upgrade` before you add a standby',
      );
    return;
  }
  if (site === defaultSite && group.members.every((member) => member.site !== defaultSite))
    yield problem(
      `site is not set, so ${name} would be a standby at a new site named ${defaultSite}`,
      "set site to the name of the broker's site",
    );
  if (namesrv.length < 2)
    yield problem(
      `namesrv lists ${namesrv.length === 0 ? 'no NameServer' : 'only one NameServer'}`,
      'list the NameServers of both sites, so that clients find this broker after a failover',
    );
}
