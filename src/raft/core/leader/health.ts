import { mark } from '../../../marks/marks.ts';
import { quorumValue } from '../membership/quorum.ts';
import { becomeFollower } from '../role.ts';
import type { CoreState, LeaderState } from '../state.ts';
import { beginTransfer } from './transfer.ts';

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
 * Transfers leadership if the leader's disk is stalled or full (R16). If no other voter can take over, a leader with a stalled
 * disk steps down, because its heartbeats would block an election. A leader with a full disk keeps leading, because reads and
 * retention need a leader. A leader that lacks data below its floor acts like one with a full disk (S34).
 */
export function checkDisk(s: CoreState, lead: LeaderState): void {
  if (!s.stalled && s.diskFull !== 'hard' && !s.incomplete) {
    lead.diskTransferAt = -Infinity;
    return;
  }
  if (lead.transfer !== undefined) return;
  if (s.now >= lead.diskTransferAt) {
    lead.diskTransferAt = s.now + 10 * s.options.electionTimeoutMs;
    for (const id of lead.peers.keys()) if (beginTransfer(s, lead, id) === undefined) return;
  }
  if (!s.stalled) return;
  mark('stepDownByDiskStall');
  becomeFollower(s, undefined);
}
