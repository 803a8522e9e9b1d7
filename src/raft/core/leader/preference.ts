import { mark } from '../../../marks/marks.ts';
import { slowWriteMs } from '../disk-health.ts';
import { isNear, type PeerProgress } from './progress.ts';
import type { CoreState, LeaderState } from '../state.ts';
import { beginTransfer } from './transfer.ts';

/**
 * This module transfers leadership to the preferred broker, and away from a broker that an operator has drained. A transfer
 * starts once the target has nearly caught up (R51, R62). The preference never affects how a node votes (R19).
 */

const checkMs = 1000;
const cooldownMsMax = 300_000;
/** Two returns of leadership count as a series if they are less than this far apart. It exceeds both brokers' cooldowns together. */
const returnWindowMs = 3 * cooldownMsMax;
const drainBackoffMsMax = 30_000;

/**
 * Returns the delay in ms before the next attempt to transfer leadership to the preferred broker. The delay starts at ten
 * election timeouts and doubles with each attempt, until that broker becomes the leader.
 */
export function preferCooldown(s: CoreState): number {
  const doublings = s.preferAttempts + Math.max(0, recentReturns(s) - 1);
  return Math.min(10 * s.options.electionTimeoutMs * 2 ** doublings, cooldownMsMax);
}

/**
 * Doubles the delay if the preferred broker returns leadership repeatedly. Two brokers that prefer each other would otherwise
 * alternate so often that timeouts which restart with each leader, such as that of abandoned sessions, would never expire.
 */
export function countReturnedLeadership(s: CoreState): void {
  s.returnedLeadership = { at: s.now, count: recentReturns(s) + 1 };
}

function recentReturns({ now, returnedLeadership }: CoreState): number {
  return now - returnedLeadership.at < returnWindowMs ? returnedLeadership.count : 0;
}

/** Transfers leadership to the preferred broker if that broker has nearly caught up and its disk is not slow. Called once per tick. */
export function followPreference(s: CoreState, lead: LeaderState): void {
  const { preferredLeader } = s.options;
  if (preferredLeader === undefined || preferredLeader === s.id || s.now < lead.preferAt) return;
  if (s.configs.isDrained(preferredLeader)) return;
  lead.preferAt = s.now + checkMs;
  const peer = lead.peers.get(preferredLeader);
  if (peer === undefined || !isNear(peer, s.log.last) || isSlow(s, peer)) return;
  if (lead.transfer !== undefined || s.log.commit < lead.termStart) return;
  if (beginTransfer(s, lead, preferredLeader) !== undefined) return;
  mark('preferredLeaderAsked');
  s.preferAttempts++;
  lead.preferAt = s.now + preferCooldown(s);
}

/** A broker with a slow disk would hand leadership back, and each election takes several of its writes (R16). */
function isSlow(s: CoreState, peer: PeerProgress): boolean {
  return peer.latencyMs(s.now) > slowWriteMs(s.options);
}

/**
 * If an operator has drained this leader, transfers leadership to a voter that has nearly caught up (R62). Successive attempts
 * rotate through the eligible voters. Attempts back off exponentially, because a failed transfer blocks proposals for an election
 * timeout. Called once per tick.
 */
export function transferIfDrained(s: CoreState, lead: LeaderState): void {
  if (!s.configs.isDrained(s.id) || s.now < lead.drainTransferAt) return;
  // Wait until the latest configuration is committed, so that the next leader has it too.
  if (lead.transfer !== undefined || s.log.commit < Math.max(lead.termStart, s.configs.latestIndex)) return;
  const rank = ({ id, match }: PeerProgress): number => (id === s.options.preferredLeader ? Infinity : match);
  const successors = [...lead.peers.values()]
    .filter((peer) => s.configs.isVoter(peer.id) && !s.configs.isDrained(peer.id) && isNear(peer, s.log.last))
    .toSorted((a, b) => rank(b) - rank(a));
  const first = lead.drainAttempts % Math.max(1, successors.length);
  const inTurn = [...successors.slice(first), ...successors.slice(0, first)];
  if (!inTurn.some(({ id }) => beginTransfer(s, lead, id) === undefined)) return;
  lead.drainAttempts++;
  lead.drainTransferAt =
    s.now + Math.min(s.options.electionTimeoutMs * 2 ** lead.drainAttempts, drainBackoffMsMax);
}
