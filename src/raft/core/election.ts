import { mark } from '../../marks/marks.ts';
import { assert } from '../../errors/flotilla-error.ts';
import { hasRecovery } from './membership/recovery.ts';
import { notifyIfRemoved } from './membership/removal.ts';
import { becomeFollower, adoptTerm } from './role.ts';
import { voteResult, type VoteResult } from './membership/quorum.ts';
import { countReturnedLeadership, preferCooldown } from './leader/preference.ts';
import { advanceCommit, leaderAppend } from './leader/commit.ts';
import { sendHeartbeats } from './leader/heartbeat.ts';
import { followConfig } from './leader/peers.ts';
import { LeaderState, type CoreState } from './state.ts';
import {
  toIndex,
  toTerm,
  type GroupConfig,
  type Index,
  type NodeId,
  type Term,
  type TimeoutNow,
  type VoteRequest,
  type VoteResponse,
} from './types.ts';

/** The estimated size in bytes of the entry that a leader appends at the start of its term, including the header. */
const termStartBytes = 128;
/** A learner may be behind a slow link, so it tolerates this many election timeouts of silence. */
const learnerTimeouts = 5;

/**
 * Whether this node may start an election (R6). Among other conditions, the node must be a voter in its latest configuration.
 * There is no need to check older configurations, because a leader never removes itself and a voter is never demoted (R56).
 */
export function mayCampaign(s: CoreState): boolean {
  if (s.poisoned || s.faulty !== undefined || s.stalled || s.role === 'leader') return false;
  if (s.seeding !== undefined || s.log.commit < s.catchUpTo || s.removed) return false;
  if (!hasRecovery(s)) return false;
  return s.ownMember?.role === 'voter';
}

/**
 * A voter forgets a silent leader when it campaigns. A learner never campaigns, and must not report that leader forever. A rolled-back
 * voter may be unable to campaign too, and an operator can accept its rollback only while it has no leader.
 */
export function forgetSilentLeader(s: CoreState): void {
  const isSilent = s.now - (s.lastContactAt ?? s.now) > learnerTimeouts * s.options.electionTimeoutMs;
  if (isSilent && (s.ownMember?.role === 'learner' || s.counters.isRolledBack)) s.leader = undefined;
}

/**
 * Starts a pre-vote, in which this node asks the voters whether it could win an election. A pre-vote does not raise the term, so
 * it cannot disrupt a working leader (R7).
 */
export function startPreVote(s: CoreState): void {
  if (s.role === 'candidate') s.suspendedVotes = new Map(s.votes);
  becomeFollower(s, undefined);
  s.role = 'preCandidate';
  setCandidateTimer(s);
  s.votes.set(s.id, true);
  requestVotes(s, 'preVoteReq', false);
  countVotes(s);
}

/**
 * Starts an election. Saves the new term and this node's own vote in one write, and sends the vote requests once that write is
 * durable (R4).
 */
function startVote(s: CoreState, transfer: boolean): void {
  becomeFollower(s, undefined);
  s.saveHardState(toTerm(s.term + 1), s.id);
  s.role = 'candidate';
  s.resetElectionTimer();
  s.selfVoteSeq = s.hardStateSeq;
  requestVotes(s, 'voteReq', transfer);
}

/**
 * Restarts the election timer, which stands still while this node saves its term and vote. A candidate also allows for the voters'
 * disks being as slow as its own: each may have to finish another write before it saves its vote (R81).
 */
export function resumeElectionTimer(s: CoreState): void {
  const writeMs = s.now - s.hardStateIssuedAt;
  const votersMs = s.role === 'candidate' ? 2 * writeMs : 0;
  s.electionDeadline += writeMs + votersMs;
  s.votesDueAt = s.now + votersMs;
}

/** A refusal may mean a split vote, which only a new election can resolve, so the candidate stops allowing for slow voters. */
function dropVotersAllowance(s: CoreState): void {
  if (s.role !== 'candidate' || s.votesDueAt <= s.now) return;
  s.electionDeadline -= s.votesDueAt - s.now;
  s.votesDueAt = s.now;
}

/** Sets the deadline for retrying a pre-vote. If the leader is presumed dead, the retry does not wait for a full election timeout. */
function setCandidateTimer(s: CoreState): void {
  if (s.goneLeader === undefined) s.resetElectionTimer();
  else s.retryElection();
}

function requestVotes(s: CoreState, kind: VoteRequest['kind'], transfer: boolean): void {
  for (const set of s.configs.voterSets) {
    for (const to of set) {
      if (to === s.id) continue;
      const request: VoteRequest = {
        kind,
        from: s.id,
        to,
        fromDiskId: s.options.diskId,
        term: kind === 'preVoteReq' ? toTerm(s.term + 1) : s.term,
        lastIndex: s.log.last,
        lastTerm: s.log.lastTerm,
        transfer,
        ...s.counterFields,
      };
      if (kind === 'preVoteReq') s.effects.send(request);
      else s.effects.hold(s.hardStateSeq, request);
    }
  }
}

/**
 * Handles a vote or pre-vote request. This node grants the request if all of these conditions hold:
 * - No other leader has contacted this node recently (R12).
 * - This node has not voted for another candidate in the requested term.
 * - For a pre-vote, no election is waiting for a disk (R81).
 * - The candidate's log is at least as up to date as this node's log (R8).
 *
 * The candidate need not be in this node's member list, because that list may be outdated (R9).
 */
export function onVoteRequest(s: CoreState, m: VoteRequest): void {
  const lease = s.leaseHolds && s.leader !== m.from && !m.transfer;
  const granted = !lease && hasConfig(s) && canVoteFor(s, m) && upToDate(s, m);
  if (lease) mark('voteRefusedByLease');
  if (granted && s.ownMember?.role === 'learner') mark('learnerVotes');
  if (m.kind === 'voteReq' && !lease) castVote(s, m, granted);
  respondToVote(s, m, granted);
  notifyIfRemoved(s, m.from);
}

/**
 * Whether this node has a member list. A joining node that has none must not vote, because it would vote for any candidate, even
 * a removed broker. No election needs its vote, because a learner becomes a voter only after it has received the log (R55).
 */
function hasConfig(s: CoreState): boolean {
  return s.configs.latest.members.length > 0;
}

function canVoteFor(s: CoreState, m: VoteRequest): boolean {
  if (m.kind === 'voteReq' && m.term === s.term && s.role === 'candidate') mark('splitVote');
  if (m.kind === 'preVoteReq' && isSavingVotes(s)) return false;
  return m.term > s.term || (m.term === s.term && (s.vote === undefined || s.vote === m.from));
}

/** Whether the current election is waiting for terms or votes to become durable. A new election would discard them (R81). */
function isSavingVotes(s: CoreState): boolean {
  return !s.hardStateDurable || (s.role === 'candidate' && s.now < s.votesDueAt);
}

function castVote(s: CoreState, m: VoteRequest, granted: boolean): void {
  if (m.term > s.term) adoptTerm(s, m.term, granted ? m.from : undefined);
  else if (granted) s.saveHardState(m.term, m.from);
  if (granted) s.resetElectionTimer();
}

/**
 * Whether the candidate's log is at least as up to date as this node's log. Entries that this node may have acknowledged count
 * even if its disk has lost them (S14).
 */
function upToDate(s: CoreState, m: VoteRequest): boolean {
  const last = { index: s.log.last, term: s.log.lastTerm };
  if (!reaches(m, last)) return false;
  return s.faulty === undefined || reaches(m, { index: s.faulty.claimedLast, term: s.faulty.claimedTerm });
}

function reaches(m: VoteRequest, last: { readonly index: Index; readonly term: Term }): boolean {
  return m.lastTerm > last.term || (m.lastTerm === last.term && m.lastIndex >= last.index);
}

/**
 * Responds to a vote or pre-vote request. A granted pre-vote echoes the requested term, and all other responses carry our term
 * (R1).
 */
function respondToVote(s: CoreState, m: VoteRequest, granted: boolean): void {
  const preVote = m.kind === 'preVoteReq';
  const response: VoteResponse = {
    kind: preVote ? 'preVoteResp' : 'voteResp',
    from: s.id,
    to: m.from,
    fromDiskId: s.options.diskId,
    term: preVote && granted ? m.term : s.term,
    granted,
    ...s.counterFields,
  };
  if (preVote || s.hardStateDurable) s.effects.send(response);
  else s.effects.hold(s.hardStateSeq, response);
}

/** Counts a vote if it belongs to the current election or pre-vote and is the first response from that voter (R7). */
export function onVoteResponse(s: CoreState, m: VoteResponse): void {
  resumeElection(s, m);
  const waiting = m.kind === 'preVoteResp' ? 'preCandidate' : 'candidate';
  if (s.role !== waiting || !s.configs.isVoter(m.from) || s.votes.has(m.from)) return;
  const requestedTerm = m.kind === 'preVoteResp' ? s.term + 1 : s.term;
  if (m.granted && m.term !== requestedTerm) return;
  if (!m.granted && m.kind === 'voteResp' && m.term !== s.term) return;
  s.votes.set(m.from, m.granted);
  if (!m.granted) dropVotersAllowance(s);
  countVotes(s);
}

/**
 * Makes this node a candidate again if a slow voter grants its vote after the election has timed out. This is as safe as a longer
 * timeout, because the node has neither left the term nor heard from a leader (R81).
 */
function resumeElection(s: CoreState, m: VoteResponse): void {
  const votes = s.suspendedVotes;
  if (votes === undefined || m.kind !== 'voteResp' || !m.granted || !mayCampaign(s)) return;
  s.suspendedVotes = undefined;
  becomeFollower(s, undefined);
  s.role = 'candidate';
  for (const [id, granted] of votes) s.votes.set(id, granted);
}

/** Counts a candidate's vote for itself once that vote is durable, provided that the election is still in progress (R4). */
export function onHardStateWritten(s: CoreState): void {
  if (s.role === 'follower' && s.vote === s.id && s.log.writtenSeq === s.selfVoteSeq)
    mark('selfVoteAfterLosing');
  if (s.role !== 'candidate' || s.votes.has(s.id) || s.log.writtenSeq < s.selfVoteSeq) return;
  s.votes.set(s.id, true);
  countVotes(s);
}

function countVotes(s: CoreState): void {
  const result = electionResult(s);
  if (result === 'pending') return;
  if (result === 'lost') {
    mark(s.role === 'preCandidate' ? 'preVoteLost' : 'voteLost');
    becomeFollower(s, undefined);
    if (s.goneLeader !== undefined) s.retryElection();
  } else if (s.role === 'preCandidate') startVote(s, false);
  else becomeLeader(s);
}

/**
 * A rolled-back voter may have lost entries that the candidate lacks, so its vote does not count, and it cannot win (R78). The
 * exception is a unanimous election: no voter has a more recent log than the winner, so waiting could not save any entry.
 */
function electionResult(s: CoreState): VoteResult {
  const { voterSets } = s.configs;
  const result = s.counters.isRolledBack
    ? 'lost'
    : voteResult(voterSets, (id) =>
        s.votes.has(id) && s.counters.isRolledBackPeer(id) ? false : voteOf(s, id),
      );
  if (result !== 'lost') return result;
  const votes = voterSets.flat().map((id) => voteOf(s, id));
  if (votes.includes(false)) return 'lost';
  return votes.includes(undefined) ? 'pending' : 'won';
}

/**
 * Returns whether a voter granted its vote, or undefined if it has not responded. A former leader that is presumed dead counts as
 * a refusal, so that the election does not wait for its response.
 */
function voteOf(s: CoreState, id: NodeId): boolean | undefined {
  return s.votes.get(id) ?? (id === s.goneLeader ? false : undefined);
}

function becomeLeader(s: CoreState): void {
  assertMajority(s);
  const termStart = toIndex(s.log.last + 1);
  const lead = new LeaderState(termStart, s.now);
  if (!isVoterIn(s.configs.at(s.log.commit).config, s.id)) mark('leaderOnlyInNewConfig');
  s.lead = lead;
  s.role = 'leader';
  s.leader = s.id;
  s.goneLeader = undefined;
  s.votes.clear();
  lead.preferAt = s.now + preferCooldown(s);
  followConfig(s, lead);
  leaderAppend(s, lead, { kind: 'termStart', bytes: termStartBytes, payload: undefined });
  sendHeartbeats(s, lead);
  advanceCommit(s, lead);
}

function isVoterIn({ members }: GroupConfig, id: NodeId): boolean {
  return members.some((member) => member.id === id && member.role === 'voter');
}

/**
 * Asserts that a majority elected this node. The check uses the member list instead of `voterSets`, so that it is independent of
 * the code that counted the votes.
 */
function assertMajority(s: CoreState): void {
  const voters = s.configs.latest.members.filter((member) => member.role === 'voter');
  const granted = voters.filter((member) => s.votes.get(member.id) === true).length;
  assert(2 * granted > voters.length, `only ${granted} of ${voters.length} voters elected this leader (I15)`);
}

/**
 * Handles the leader's request that this node take over leadership. If this node has the leader's whole log, it starts an
 * election at once, without a pre-vote (R49).
 */
export function onTimeoutNow(s: CoreState, m: TimeoutNow): void {
  if (s.log.last < m.minLast || !mayCampaign(s) || s.counters.isRolledBack) {
    mark('timeoutNowIgnored');
    return;
  }
  mark('timeoutNowFollowed');
  if (m.from === s.options.preferredLeader) countReturnedLeadership(s);
  startVote(s, true);
}

/**
 * Handles a peer that is presumed dead, because its stream broke and its port refuses connections. If the peer was the leader,
 * this node campaigns without waiting for the election timeout.
 *
 * The early election is disabled when lease reads are enabled. The refused connections might come from a firewall in front of a
 * live leader, and that leader would serve stale reads until its lease expired (R45).
 */
export function onPeerGone(s: CoreState, peer: NodeId): void {
  if (s.leader !== peer || s.role === 'leader' || s.options.leaseReads) return;
  s.goneLeader = peer;
  s.leader = undefined;
  s.lastContactAt = -Infinity;
  s.scheduleEarlyElection();
}
