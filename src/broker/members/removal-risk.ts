import type { GroupMember, GroupMembers, RemoveOptions } from '../../model/members.ts';

interface RemovalRisk {
  /** True if the remaining voters could not even commit the member's removal. `--force` cannot override this risk. */
  readonly fatal: boolean;
  readonly why: string;
}

/** Returns how many more voters can fail before the majority is lost. The result is negative if the majority is already lost. */
function margin(voters: readonly GroupMember[]): number {
  return voters.filter(({ alive }) => alive).length - (Math.floor(voters.length / 2) + 1);
}

/** Returns the reason why the member cannot be removed from the broker group now, or undefined if the removal is allowed. */
export function removalProblem(
  { members }: GroupMembers,
  name: string,
  { force }: RemoveOptions,
): string | undefined {
  const risk = removalRisk(members, name);
  return risk !== undefined && (risk.fatal || !force) ? `cannot remove "${name}": ${risk.why}` : undefined;
}

function removalRisk(members: readonly GroupMember[], name: string): RemovalRisk | undefined {
  const voters = members.filter(({ role }) => role === 'voter');
  const remaining = voters.filter((voter) => voter.name !== name);
  if (remaining.length === voters.length) return undefined;
  if (remaining.length === 0)
    return {
      fatal: true,
      why: 'it is the only voter; add and promote another broker first, or decommission the whole broker group',
    };
  const after = margin(remaining);
  const alive = remaining.filter((voter) => voter.alive).length;
  if (after < 0)
    return {
      fatal: true,
      why: `only ${alive} of the ${remaining.length} remaining voters are reachable, so nothing could be committed; start the others first`,
    };
  if (after === 0 && margin(voters) > 0)
    return {
      fatal: false,
      why: `${alive} of ${remaining.length} voters would be reachable, and losing one more would stop the broker group; add and promote another broker first, or use --force`,
    };
  return undefined;
}
