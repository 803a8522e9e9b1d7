import { dataFormats } from '../../model/data-formats.ts';
import { abandonedMemberProblem } from '../../model/lineage.ts';
import type { GroupMembers } from '../../model/members.ts';
import type { Clock } from '../../runtime/clock.ts';
import { planPromote, type Step } from '../cluster/plan.ts';
import { respondingMajority, timeOf, type SurvivingBroker } from '../cluster/survivors.ts';
import { several } from '../shared/table.ts';
import { isVoter, votersFor } from './switch-plan.ts';

/** What a failover does in one broker group. */
export type Decision =
  | { readonly action: 'recover'; readonly survivor: SurvivingBroker }
  /** The leader is at the site already, for example because an earlier run was interrupted. */
  | { readonly action: 'complete' }
  /** `mayBeStale` means that the reason comes from the survivor, which may not have noticed the loss yet. */
  | { readonly action: 'refuse'; readonly why: string; readonly mayBeStale?: boolean };

interface GroupState {
  /** The brokers that respond, ordered from the most to the least complete log. */
  readonly survivors: readonly SurvivingBroker[];
  /** The members according to the leader, or undefined if no leader responds. */
  readonly members: GroupMembers | undefined;
}

/** A broker closes its connection to a silent peer after at most 5 s. */
const noticeMs = 8000;
const pollMs = 250;
const useSwitch =
  'to move a working cluster, run `flotilla site switch`; to fail over only another broker group, pass --group';

export function decide({ survivors, members }: GroupState, site: string): Decision {
  if (members !== undefined) return decideWithLeader(members, site);
  const survivor = survivors.find((each) => each.site === site);
  if (survivor === undefined) return { action: 'refuse', why: absence(survivors, site) };
  const why =
    survivor.obstacle === undefined
      ? respondingMajority(survivor, survivors)
      : `"${survivor.broker}" has the site's most complete log, but ${survivor.obstacle}`;
  if (why === undefined) return { action: 'recover', survivor };
  return {
    action: 'refuse',
    why,
    mayBeStale: ![undefined, abandonedMemberProblem].includes(survivor.obstacle),
  };
}

/** Repeats `plan` while its refusal may be stale, so that a failover directly after the loss of a site succeeds. */
export async function planWhenNoticed<Plan extends { readonly decision: Decision }>(
  plan: () => Promise<Plan>,
  clock: Clock,
  onWait: () => void,
): Promise<Plan> {
  const untilMs = clock.monotonicMs() + noticeMs;
  for (let attempt = 1; ; attempt++) {
    const isLast = clock.monotonicMs() >= untilMs;
    const result = await plan();
    if (isLast || result.decision.action !== 'refuse' || result.decision.mayBeStale !== true) return result;
    if (attempt === 1) onWait();
    await new Promise<void>((resolve) => clock.after(pollMs, resolve));
  }
}

function decideWithLeader({ members, leader }: GroupMembers, site: string): Decision {
  const foreign = members.find((member) => isVoter(member) && member.alive && member.site !== site);
  if (foreign === undefined) return { action: 'complete' };
  return {
    action: 'refuse',
    why: `"${leader}" leads it, and the voter "${foreign.name}" at site "${foreign.site}" responds; ${useSwitch}`,
  };
}

function absence(survivors: readonly SurvivingBroker[], site: string): string {
  const sites = [...new Set(survivors.map((each) => each.site))];
  if (sites.includes(''))
    return `it does not use data format ${dataFormats.sites}, so it has no sites; see \`flotilla broker recover --dry-run\``;
  const others = sites.length === 0 ? '' : ` (brokers respond at ${sites.join(', ')})`;
  return `none of its brokers at site "${site}" responds${others}; start its standbys, or fail over the other groups with --group`;
}

/** Returns the warnings about one broker group that the operator must see before confirming. */
export function consequences(
  chosen: SurvivingBroker,
  survivors: readonly SurvivingBroker[],
): readonly string[] {
  const { broker, lastIndex, lastTerm, announcedIndex } = chosen;
  const missing = announcedIndex - lastIndex;
  const ahead = survivors.filter((each) => (each.lastTerm - lastTerm || each.lastIndex - lastIndex) > 0);
  return [
    `"${broker}" has data up to ${timeOf(chosen)}; later writes are lost`,
    ...(missing > 0
      ? [`at least ${several(missing, 'committed entry is', 'committed entries are')} missing from its log`]
      : []),
    ...ahead.map(
      (each) =>
        `"${each.broker}" at site "${each.site}" has a more complete log, with data up to ${timeOf(each)}`,
    ),
  ];
}

/**
 * Plans the steps after a broker group has a leader at the site. They promote the site's running brokers, and remove the voters
 * that were lost with another site.
 * @param responded the brokers that responded before the recovery, and may not have reconnected to the new leader yet, in
 * the order in which to promote them
 */
export function planCompletion(
  group: GroupMembers,
  site: string,
  responded: readonly string[],
): readonly Step[] {
  const here = group.members.filter((member) => member.site === site);
  const promoted = here
    .filter((member) => !isVoter(member) && (member.alive || responded.includes(member.name)))
    .toSorted((a, b) => responded.indexOf(a.name) - responded.indexOf(b.name))
    .slice(0, Math.max(0, votersFor(here.length) - here.filter(isVoter).length));
  const lost = group.members.filter((member) => isVoter(member) && member.site !== site && !member.alive);
  return [
    ...lost.map(({ name }): Step => ({ action: 'remove', member: name })),
    ...promoted.flatMap(({ name }) => planPromote(group, name)),
  ];
}
