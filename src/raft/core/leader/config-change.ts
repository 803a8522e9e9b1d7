import type { CoreState, LeaderState } from '../state.ts';
import { formatOf, votersChanged } from '../membership/config-stack.ts';
import { isNear } from './progress.ts';
import type { ConfigRefusal, GroupConfig, Member, NodeId } from '../types.ts';

/** Returns the reason why this leader cannot append the configuration `after` now (R54), or undefined if it can. */
export function configRefusal(
  s: CoreState,
  lead: LeaderState,
  after: GroupConfig,
): ConfigRefusal | undefined {
  if (s.log.commit < lead.termStart) return 'termNotCommitted';
  if (s.configs.latestIndex > s.log.commit) return 'configPending';
  const before = s.configs.latest;
  return stepRefusal(before, after, s.id) ?? promotionRefusal(s, lead, promoted(before, after));
}

/**
 * Checks that the Raft configuration `after` may directly follow `before`, and returns the reason if it may not. This function
 * applies only the rules that do not depend on the state of the log or the peers.
 */
export function stepRefusal(
  before: GroupConfig,
  after: GroupConfig,
  self: NodeId,
): ConfigRefusal | undefined {
  if (after.version !== before.version + 1) return 'staleVersion';
  if (formatOf(after) < formatOf(before)) return 'olderFormat';
  const known = byId(before);
  const next = byId(after);
  if (next.size !== after.members.length) return 'duplicateMember';
  if (!next.has(self)) return 'transferFirst';
  for (const member of after.members) {
    const refusal = memberRefusal(known.get(member.id), member);
    if (refusal !== undefined) return refusal;
  }
  if (votersChanged(before, after) > 1) return 'oneVoterAtATime';
  const same =
    formatOf(before) === formatOf(after) &&
    known.size === next.size &&
    after.members.every((m) => isSame(known.get(m.id), m));
  return same ? 'nothingChanged' : undefined;
}

function byId({ members }: GroupConfig): ReadonlyMap<NodeId, Member> {
  return new Map(members.map((member) => [member.id, member]));
}

/**
 * Checks the change to one member, and returns the reason if it is not allowed. A member's disk id cannot change, because that id
 * is the member's identity (R0). The address may change, because it is only a hint.
 */
function memberRefusal(old: Member | undefined, member: Member): ConfigRefusal | undefined {
  if (old === undefined) return member.role === 'voter' ? 'learnerFirst' : undefined;
  if (old.role === 'voter' && member.role === 'learner') return 'demotion';
  const rebound =
    (old.diskId !== undefined && member.diskId !== old.diskId) ||
    (old.address !== undefined && member.address === undefined);
  return rebound ? 'memberRebound' : undefined;
}

function isSame(old: Member | undefined, member: Member): boolean {
  return (
    old?.role === member.role &&
    old.diskId === member.diskId &&
    old.address === member.address &&
    old.mode === member.mode &&
    old.site === member.site
  );
}

function promoted(before: GroupConfig, after: GroupConfig): Member | undefined {
  return before.members.find(
    ({ id, role }) => role === 'learner' && after.members.some((m) => m.id === id && m.role === 'voter'),
  );
}

/**
 * Returns the reason why a learner cannot become a voter yet, or undefined if it can. A lagging or unreachable voter would delay
 * commits and reduce fault tolerance (R55).
 */
function promotionRefusal(
  s: CoreState,
  lead: LeaderState,
  learner: Member | undefined,
): ConfigRefusal | undefined {
  if (learner === undefined) return undefined;
  if (learner.diskId === undefined) return 'learnerUnbound';
  const peer = lead.peers.get(learner.id);
  if (peer === undefined || s.now - peer.lastAckAt > s.options.electionTimeoutMs) return 'learnerInactive';
  if (peer.incomplete) return 'learnerBehind';
  const nearFor = s.now - (peer.nearSince ?? Infinity);
  return isNear(peer, s.log.last) && nearFor >= 2 * s.options.heartbeatIntervalMs
    ? undefined
    : 'learnerBehind';
}
