import { isNear, PeerProgress } from './progress.ts';
import type { CoreState, LeaderState } from '../state.ts';
import { toIndex, type NodeId } from '../types.ts';

/**
 * Starts replicating to added members and stops replicating to removed members. The leader does this as soon as it appends a
 * configuration, without waiting for the commit (R56).
 */
export function followConfig(s: CoreState, lead: LeaderState): void {
  const { members } = s.configs.latest;
  for (const id of lead.peers.keys()) if (s.configs.member(id) === undefined) lead.peers.delete(id);
  const next = toIndex(s.log.last + 1);
  for (const member of members) {
    const { id, role, diskId } = member;
    const known = lead.peers.get(id);
    // Keep an existing peer's progress, unless the peer is a learner whose disk id has just been recorded. That learner's earlier
    // responses may have come from a different disk.
    if (id === s.id || (known !== undefined && (role === 'voter' || known.diskId === diskId))) continue;
    lead.peers.set(
      id,
      new PeerProgress(member, next, { now: s.now, options: s.options, leader: s.ownMember }),
    );
  }
}

/** Records how long each peer has been caught up, which decides whether a learner may be promoted (R55). Called once per tick. */
export function watchPeers(s: CoreState, lead: LeaderState): void {
  for (const peer of lead.peers.values()) {
    if (!isNear(peer, s.log.last)) peer.nearSince = undefined;
    else {
      peer.nearSince ??= s.now;
      peer.seeded = false;
    }
  }
}

/**
 * Restarts replication to a peer from its last acknowledged entry, because the broken stream to it may have lost appends (R40). A
 * probe is repeated at the same index: a new leader's `match` is 0, so restarting from there would resend the whole log. A peer
 * that needs a seed is skipped, because seed offers have their own retry timer.
 */
export function onUnreachable(s: CoreState, peerId: NodeId): void {
  const peer = s.lead?.peers.get(peerId);
  if (peer?.state === 'replicate') peer.probe();
  else if (peer?.state === 'probe') peer.probeAt(peer.next);
}
