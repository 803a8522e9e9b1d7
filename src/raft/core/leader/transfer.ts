import { mark } from '../../../marks/marks.ts';
import { isNear } from './progress.ts';
import { failReads } from './read-index.ts';
import { endTransfer } from '../role.ts';
import type { CoreState, LeaderState } from '../state.ts';
import type { NodeId, TransferFailure } from '../types.ts';

/** Returns the reason why `target` cannot take over leadership soon (R47), or undefined if it can. */
export function targetRefusal(s: CoreState, lead: LeaderState, target: NodeId): TransferFailure | undefined {
  const peer = lead.peers.get(target);
  if (peer === undefined || !s.configs.isVoter(target)) return 'notVoter';
  if (s.now - peer.lastAckAt > s.options.electionTimeoutMs) return 'inactive';
  if (peer.busy || peer.disk?.level === 'hard') return 'busy';
  if (peer.incomplete) return 'incomplete';
  if (s.counters.isRolledBackPeer(target)) return 'catchingUp';
  return peer.state === 'replicate' ? undefined : 'catchingUp';
}

/**
 * Handles a request to transfer leadership, which comes from an operator or from this broker. If the transfer cannot start,
 * reports the reason. A request for the transfer that is already in progress is ignored.
 */
export function onTransfer(s: CoreState, target: NodeId): void {
  const reason = s.lead === undefined ? 'notLeader' : beginTransfer(s, s.lead, target);
  if (reason === undefined) return;
  mark('transferRefused');
  s.effects.transfers.push({ target, ok: false, reason });
}

/**
 * Starts a leadership transfer, and cancels any transfer to a different target. The transfer ends within an election timeout. If the
 * leader's disk is slow, the target's may be too, so the target also gets the time for two writes (R48).
 */
export function beginTransfer(s: CoreState, lead: LeaderState, target: NodeId): TransferFailure | undefined {
  const refusal = targetRefusal(s, lead, target);
  if (refusal !== undefined) return refusal;
  if (lead.transfer?.target === target) return undefined;
  endTransfer(s, 'replaced');
  const writeMs = Math.min(s.diskHealth.latency.peakMs(s.now), lead.peers.get(target)?.latencyMs(s.now) ?? 0);
  const deadline = s.now + s.options.electionTimeoutMs + 2 * writeMs;
  lead.transfer = { target, deadline, draining: false, sent: false };
  return undefined;
}

/**
 * Advances the leadership transfer in progress (R48). The leader accepts proposals until the target has nearly caught up, and
 * refuses them from then on. Once the target has the whole log, the leader sends it a `timeoutNow` message, which makes it start
 * an election. Called once per `RaftCore.drain`.
 */
export function advanceTransfer(s: CoreState, lead: LeaderState): void {
  const { transfer } = lead;
  if (transfer === undefined || transfer.sent) return;
  const peer = lead.peers.get(transfer.target);
  if (peer === undefined) return;
  if (!transfer.draining && isNear(peer, s.log.last)) {
    transfer.draining = true;
    failReads(s);
  }
  if (!transfer.draining || peer.match < s.log.last) return;
  transfer.sent = true;
  lead.leaseGivenUp = true;
  s.effects.send({
    kind: 'timeoutNow',
    from: s.id,
    to: peer.id,
    fromDiskId: s.options.diskId,
    term: s.term,
    minLast: s.log.last,
  });
}

/**
 * Cancels a leadership transfer that has passed its deadline, and returns true in that case. This node remains the leader. If
 * this node has already sent `timeoutNow` to the target, it serves no more lease reads in this term. The target may still receive
 * that message and win an election (R50).
 */
export function expireTransfer(s: CoreState, lead: LeaderState): boolean {
  if (lead.transfer === undefined || s.now < lead.transfer.deadline) return false;
  mark('transferTimedOut');
  if (lead.transfer.target === s.options.preferredLeader) mark('preferredLeaderCooldown');
  endTransfer(s, 'timedOut');
  return true;
}
