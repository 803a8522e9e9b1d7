import type { GroupMember, GroupMembers } from '../../model/members.ts';
import { toIndex } from '../../raft/core/types.ts';
import type { RaftLog } from '../../raft/driver/raft-log.ts';
import type { Clock } from '../../runtime/clock.ts';
import { groupMembers, type MemberSources } from './member-status.ts';

export type LagSources = MemberSources & {
  readonly log: Pick<RaftLog, 'read'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** The broker group's time, which the log's timestamps follow. @default `clock` */
  readonly time?: { readonly clock: Pick<Clock, 'wallMs'>; readonly storeTimeLeadMs: number };
};

/** Returns the members with their lag in milliseconds, which may take a disk read per member. This broker must be the leader. */
export async function membersWithLag(name: string, sources: LagSources): Promise<GroupMembers> {
  const { node, log, time } = sources;
  const group = groupMembers(name, sources);
  const { floor, termStart = 0 } = node.status();
  const nowMs = (time ?? sources).clock.wallMs() + (time?.storeTimeLeadMs ?? 0);
  const lagOf = async ({ lagEntries, matchIndex, state }: GroupMember): Promise<number> => {
    if (lagEntries === 0) return 0;
    // A new leader does not know how much a member has until it responds, so the start of the term is the lower bound.
    const isUnknown = matchIndex === 0 && state === 'probe';
    const index = toIndex(Math.max(isUnknown ? termStart : matchIndex + 1, floor + 1));
    // A damaged entry must not fail the request, because operators need the member list most when something is wrong.
    const [oldest] = index > group.lastIndex ? [] : await log.read(index, index, 1).catch(() => []);
    return Math.max(0, Math.round(nowMs - (oldest?.storeTimestampMs ?? nowMs)));
  };
  const members = group.members.map(async (member) => ({ ...member, lagMs: await lagOf(member) }));
  return { ...group, members: await Promise.all(members) };
}
