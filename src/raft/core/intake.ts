import { mark } from '../../marks/marks.ts';
import type { CoreState } from './state.ts';
import type { Append, InstallFloor, Message } from './types.ts';

const requests: ReadonlySet<Message['kind']> = new Set([
  'preVoteReq',
  'voteReq',
  'append',
  'heartbeat',
  'timeoutNow',
  'installFloor',
]);

/**
 * Whether to accept a Raft message. The message must be addressed to this node, and the sender's disk id must match the id in
 * this node's configuration (R0). Even messages from a leader are checked. Without the check, a majority that lost its disks
 * could bootstrap a new, empty broker group and make the remaining members discard their logs.
 *
 * The exception is a successor: a member whose disk was replaced while this node was offline. This node accepts a successor's
 * requests, so that the successor can lead or ask for a vote. This node ignores a successor's responses until the local log lists
 * the new disk, because only listed disks may count towards a majority.
 */
export function isForUs(s: CoreState, m: Message): boolean {
  if (m.to !== s.id || m.from === s.id) return false;
  const bound = s.configs.member(m.from)?.diskId;
  if (bound === undefined || bound === m.fromDiskId) return true;
  if (isRequest(m) && s.configs.isSuccessor(m.from, m.fromDiskId)) {
    mark('successorHeard');
    return true;
  }
  mark('foreignDisk');
  return false;
}

function isRequest({ kind }: Message): boolean {
  return requests.has(kind);
}

/** Whether a Raft message is internally consistent. Only a faulty sender can produce a message that fails this check. */
export function isWellFormed(m: Message): boolean {
  if (m.kind === 'append') return areConsecutive(m);
  return m.kind !== 'installFloor' || isFloorOf(m);
}

/**
 * Whether the floor in a seed offer is valid. The floor entry must be committed, and its term must not exceed the message's term.
 * The floor's configuration must have at least one voter and no duplicate members.
 */
function isFloorOf({ floor, term, leaderCommit }: InstallFloor): boolean {
  const { members } = floor.config;
  const distinct = new Set(members.map((member) => member.id)).size === members.length;
  return (
    floor.term <= term &&
    floor.index <= leaderCommit &&
    distinct &&
    members.some((member) => member.role === 'voter')
  );
}

/** Whether an append's entries follow `prevIndex` without gaps, and their terms never decrease or exceed the message's term (I4). */
function areConsecutive(m: Append): boolean {
  let next = m.prevIndex + 1;
  let term = m.prevTerm;
  for (const run of m.runs) {
    if (run.firstIndex !== next || run.count < 1 || run.term < term) return false;
    next += run.count;
    term = run.term;
  }
  return term <= m.term;
}

/**
 * Whether this node must adopt the message's term if that term is higher than its own (R2). There are two exceptions. A vote or
 * pre-vote request may be refused without adopting its term. A granted pre-vote only echoes the term that this node requested.
 */
export function changesTerm(m: Message): boolean {
  if (m.kind === 'voteReq' || m.kind === 'preVoteReq') return false;
  return m.kind !== 'preVoteResp' || !m.granted;
}
