import { mark } from '../../marks/marks.ts';
import { failReads } from './leader/read-index.ts';
import type { CoreState } from './state.ts';
import type { NodeId, Term, TransferFailure } from './types.ts';

/** Makes this node a follower in the current term. The node keeps its vote, because voting twice could elect two leaders (R3). */
export function becomeFollower(s: CoreState, leader: NodeId | undefined): void {
  if (s.lead !== undefined) leaveLeadership(s);
  if (s.role !== 'follower') s.resetElectionTimer();
  s.role = 'follower';
  s.leader = leader;
  const isSettled = leader === s.options.preferredLeader || s.configs.isDrained(s.id);
  if (leader !== undefined && isSettled) s.preferAttempts = 0;
  s.votes.clear();
  if (leader !== undefined) s.suspendedVotes = undefined;
}

/**
 * Makes this node a follower in a higher term, and saves the term and the optional `vote` in one write (R2). If the node was
 * already a follower, its election timer is not restarted. Restarting the timer would let a candidate that cannot win keep
 * postponing the other nodes' elections (R10).
 */
export function adoptTerm(s: CoreState, term: Term, vote?: NodeId): void {
  s.saveHardState(term, vote);
  becomeFollower(s, undefined);
}

/** Ends the leadership transfer in progress, if any, and reports its result. */
export function endTransfer(s: CoreState, reason: TransferFailure): void {
  const transfer = s.lead?.transfer;
  if (s.lead === undefined || transfer === undefined) return;
  const { target, sent } = transfer;
  const done = reason === 'deposed' && sent;
  if (!done && reason !== 'timedOut') mark('transferAborted');
  s.effects.transfers.push(done ? { target, ok: true } : { target, ok: false, reason });
  s.lead.transfer = undefined;
}

function leaveLeadership(s: CoreState): void {
  failReads(s);
  endTransfer(s, 'deposed');
  s.lead = undefined;
  s.lastContactAt = -Infinity;
  s.effects.dropLeaderMessages();
}
