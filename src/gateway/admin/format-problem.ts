import type { GroupMembers } from '../../model/members.ts';

/** Explains why a broker group cannot use a data format yet and what to do. Returns undefined if all members support the format. */
export function formatProblem({ group, members }: GroupMembers, format: number): string | undefined {
  const behind = members.filter(({ knownFormat = 0 }) => knownFormat < format);
  // Report the leader first, because an outdated leader does not know which formats the other members support.
  const member = behind.find(({ leads }) => leads) ?? behind[0];
  if (member === undefined) return undefined;
  const { name, leads, knownFormat } = member;
  const why =
    knownFormat === undefined && !leads
      ? 'is not responding; start it, or remove it from the group'
      : `runs a release that does not support data format ${format}; upgrade it first`;
  return `broker group "${group}" cannot use data format ${format} yet: "${name}" ${why}`;
}
