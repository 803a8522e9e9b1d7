import { mark } from '../../../marks/marks.ts';
import { becomeFollower } from '../election/role.ts';
import type { CoreState } from '../state.ts';
import { toIndex, toTerm, type Index, type NodeId, type Removed } from '../types.ts';

/** So many strangers are remembered with their last notice. */
const noticesMax = 64;

/**
 * Runs at the election timeout of a member that cannot campaign, such as a learner or a damaged voter. Only vote requests are answered
 * with a removal notice, so it sends pre-vote requests without becoming a candidate. They claim an empty log, and it ignores any grant (R60).
 */
export function checkMembership(s: CoreState): void {
  s.resetElectionTimer();
  if (s.poisoned || s.removed || s.ownMember === undefined) return;
  for (const { id, role } of s.configs.latest.members) {
    if (id === s.id || role !== 'voter') continue;
    s.effects.send({
      kind: 'preVoteReq',
      from: s.id,
      to: id,
      fromDiskId: s.options.diskId,
      term: toTerm(s.term + 1),
      lastIndex: toIndex(0),
      lastTerm: toTerm(0),
      transfer: false,
    });
  }
}

/** Tells a candidate that the committed configuration does not name that it was removed (R60). */
export function noticeStranger(s: CoreState, to: NodeId): void {
  if (s.configs.member(to) !== undefined) return;
  const { index, config } = s.configs.at(s.log.commit);
  const names = (id: NodeId): boolean => config.members.some((member) => member.id === id);
  if (!names(to) && names(s.id)) tellRemoved(s, to, index);
}

/** At most once per heartbeat. */
export function tellRemoved(s: CoreState, to: NodeId, configIndex: Index): void {
  const last = s.notices.get(to);
  if (last !== undefined && s.now - last < s.options.heartbeatIntervalMs) return;
  if (last === undefined && s.notices.size >= noticesMax) s.notices.clear();
  mark('strangerTold');
  s.notices.set(to, s.now);
  s.effects.send({
    kind: 'removed',
    from: s.id,
    to,
    fromDiskId: s.options.diskId,
    term: s.term,
    configIndex,
  });
}

/** Believes a member that knows a later configuration than we do, until our own log reaches that one. */
export function onRemoved(s: CoreState, m: Removed): void {
  if (s.role === 'leader' || s.configs.member(m.from) === undefined) return;
  if (m.configIndex <= s.configs.latestIndex || m.configIndex <= s.removedAt) return;
  mark('removed');
  s.removedAt = m.configIndex;
  if (s.role !== 'follower') becomeFollower(s, undefined);
}
