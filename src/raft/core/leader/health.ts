import { mark } from '../../../marks/marks.ts';
import { slowerFactor } from '../disk-health.ts';
import { quorumValue } from '../membership/quorum.ts';
import { becomeFollower } from '../role.ts';
import type { CoreState, LeaderState } from '../state.ts';
import type { PeerProgress } from './progress.ts';
import { beginTransfer, targetRefusal } from './transfer.ts';

/**
 * Makes the leader step down if no quorum has responded for an election timeout, because another leader may exist. Stepping down
 * also stops this node's heartbeats, which would keep any follower that still receives them from voting for a new leader (R15).
 */
export function checkQuorum(s: CoreState, lead: LeaderState): void {
  if (s.now < lead.quorumGraceUntil) return;
  const quorumContactAt = quorumValue(s.configs.voterSets, (id) =>
    id === s.id ? s.now : (lead.peers.get(id)?.lastAckAt ?? -Infinity),
  );
  if (s.now - quorumContactAt <= s.options.electionTimeoutMs) return;
  mark('stepDownByCheckQuorum');
  becomeFollower(s, undefined);
}

/**
 * Gives up leadership if another voter has a better disk (R16). A leader with a hung disk steps down in any case, because its
 * heartbeats would block an election, unless it is the only voter. A leader with a full disk keeps leading if no voter can take
 * over, because reads and retention need a leader. A leader that lacks data below its floor acts like one with a full disk (S34).
 */
export function checkDisk(s: CoreState, lead: LeaderState): void {
  const acceptsAnyone = s.diskFull === 'hard' || s.incomplete;
  if (!s.diskHealth.isSlow(s.now) && !acceptsAnyone) {
    lead.diskTransferAt = -Infinity;
    return;
  }
  if (lead.transfer !== undefined) return;
  const available = [...lead.peers.values()].filter(({ id }) => targetRefusal(s, lead, id) === undefined);
  // A drained voter would hand leadership back to a slow disk, although not to a full one.
  const faster = available.find((peer) => isFaster(s, peer) && !s.configs.isDrained(peer.id));
  const successor = faster ?? (acceptsAnyone ? available[0] : undefined);
  if (successor !== undefined && s.now >= lead.diskTransferAt) {
    lead.diskTransferAt = s.now + 10 * s.options.electionTimeoutMs;
    beginTransfer(s, lead, successor.id);
  } else stepDownIfStalled(s, faster !== undefined);
}

/** Whether the peer has stored entries that the leader's disk has not, and is so much faster that it will not hand leadership back. */
function isFaster({ diskHealth, log, now, options }: CoreState, peer: PeerProgress): boolean {
  // Only the start of a long queue counts, because even a peer with an equally slow disk may have a much shorter one.
  const ownMs = Math.max(diskHealth.waitMs(now), Math.min(diskHealth.queuedMs(now), options.diskStallMs));
  return peer.match > log.durable && slowerFactor * peer.latencyMs(now) < ownMs;
}

/** @param hasFasterPeer whether an election can find a better leader, although the transfer has failed */
function stepDownIfStalled(s: CoreState, hasFasterPeer: boolean): void {
  if (s.isOnlyVoter || !(hasFasterPeer ? s.stalled : s.diskHealth.isHung(s.now))) return;
  mark('stepDownByDiskStall');
  becomeFollower(s, undefined);
}
