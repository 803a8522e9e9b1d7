import { factsOf } from '../../client/admin/facts.ts';
import { isForbidden, strayStandbys } from '../../client/admin/findings.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { GroupMember, GroupMembers } from '../../model/members.ts';
import { askerOf } from '../cluster/ask-broker.ts';
import type { BrokerGroupOptions } from '../cluster/broker-group.ts';
import { note, printList, type OutputOptions } from '../shared/format.ts';
import { bytes } from '../shared/table.ts';
import { selectedGroups } from './groups.ts';

interface SiteRow {
  readonly site: string;
  readonly group: string;
  readonly role: 'active' | 'standby';
  /** The broker group's leader, or null if it is at another site. */
  readonly leader: string | null;
  readonly brokers: readonly string[];
  readonly voters: number;
  readonly responding: number;
  readonly lagMs: number;
  readonly lagBytes: number;
}

/** Summarizes a broker group per site. A site's lag is that of its most up-to-date broker, preferring those that respond. */
export function siteRows({ group, members }: GroupMembers): readonly SiteRow[] {
  const byProgress = (a: GroupMember, b: GroupMember): number =>
    Number(b.alive) - Number(a.alive) || a.lagEntries - b.lagEntries;
  return [...new Set(members.map(({ site }) => site))].map((site) => {
    const here = members.filter((member) => member.site === site);
    const [best] = here.toSorted(byProgress);
    const voters = here.filter(({ role }) => role === 'voter').length;
    return {
      site,
      group,
      role: voters > 0 ? 'active' : 'standby',
      leader: here.find(({ leads }) => leads)?.name ?? null,
      brokers: here.map(({ name }) => name),
      voters,
      responding: here.filter(({ alive }) => alive).length,
      lagMs: best?.lagMs ?? 0,
      lagBytes: best?.lagBytes ?? 0,
    };
  });
}

/** A new leader does not know what an unreachable site has, so that site's lag is only a lower bound. */
function lagText({ lagMs, responding }: SiteRow): string {
  return `${responding === 0 ? '>= ' : ''}${(lagMs / 1000).toFixed(2)} s`;
}

export function printSites(options: OutputOptions, groups: readonly GroupMembers[]): void {
  printList(options, {
    rows: groups.flatMap(siteRows).toSorted((a, b) => a.site.localeCompare(b.site)),
    columns: [
      { header: 'site', cell: (row) => row.site },
      { header: 'group', cell: (row) => row.group },
      { header: 'role', cell: (row) => row.role },
      { header: 'leader', cell: (row) => row.leader ?? '-' },
      { header: 'voters', cell: (row) => String(row.voters), align: 'right' },
      { header: 'responding', cell: (row) => `${row.responding} of ${row.brokers.length}`, align: 'right' },
      { header: 'lag', cell: lagText, align: 'right' },
      { header: 'lag bytes', cell: (row) => bytes(row.lagBytes), align: 'right' },
    ],
    name: (row) => row.site,
  });
}

export async function siteStatus(options: BrokerGroupOptions & OutputOptions): Promise<void> {
  const groups = await selectedGroups(options);
  const facts = await Promise.all(groups.map((group) => factsOf(group, askerOf(options))));
  if (facts.some(isForbidden)) throw new FlotillaError('FORBIDDEN', 'only administrators can list the sites');
  printSites(
    options,
    facts.flatMap(({ members }) => members ?? []),
  );
  for (const { group, what, next } of facts.flatMap((each) => strayStandbys({ ...each, statuses: [] })))
    note(`warning: ${group}: ${what}; ${next}`);
  const leaderless = facts.filter(({ members }) => members === undefined).map(({ group }) => group.name);
  if (leaderless.length > 0)
    throw new FlotillaError(
      'CHECK_FAILED',
      `no leader responds in ${leaderless.join(', ')}; run \`flotilla cluster health\`, or \`flotilla site failover SITE --dry-run\` if the active site is lost`,
    );
}
