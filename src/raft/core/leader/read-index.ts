import { mark } from '../../../marks/marks.ts';
import { quorumValue } from '../membership/quorum.ts';
import type { CoreState, LeaderState, PendingRead } from '../state.ts';
import type { NodeId } from '../types.ts';

/** The maximum number of linearizable reads that may wait for a quorum to confirm this leader. Further reads fail (I28). */
const pendingReadsMax = 65_536;
/** How much faster one node's clock may run than another's, as a fraction. The leader shortens its read lease by this fraction. */
const driftShare = 0.01;
/** The leader shortens its read lease by this margin, to allow for rounding errors and for machine suspensions too short to detect. */
export const leaseGuardMs = 50;

/**
 * Starts a linearizable read (R43). The core returns the read's commit index in `Output.reads`, once a heartbeat round or the
 * read lease confirms that this node still leads. The confirmation proves that no other node had a higher commit index when the
 * read started.
 */
export function readIndex(s: CoreState, token: number): void {
  const { lead } = s;
  if (lead === undefined || lead.transfer?.draining === true || lead.reads.length >= pendingReadsMax) {
    s.effects.reads.push({ token, ok: false });
    return;
  }
  const read: PendingRead = { token, readId: 0, index: undefined };
  if (s.log.commit < lead.termStart) {
    lead.reads.push(read);
    return;
  }
  if (leaseValid(s, lead)) {
    mark('leaseServed');
    s.effects.reads.push({ token, ok: true, index: s.log.commit });
    return;
  }
  register(s, lead, read);
  lead.reads.push(read);
  confirmReads(s);
}

/**
 * Starts the linearizable reads that were waiting for the first commit of this leader's term. They had to wait because, before
 * that commit, a new leader's commit index may be stale.
 */
export function startQueuedReads(s: CoreState): void {
  const { lead } = s;
  if (lead === undefined || s.log.commit < lead.termStart) return;
  for (const read of lead.reads) if (read.index === undefined) register(s, lead, read);
}

/** Completes each pending linearizable read whose heartbeat round a quorum has responded to. The leader counts towards the quorum. */
export function confirmReads(s: CoreState): void {
  const { lead } = s;
  if (lead === undefined || lead.reads.length === 0) return;
  const confirmed = quorumValue(s.configs.voterSets, (id: NodeId) =>
    id === s.id ? Infinity : (lead.peers.get(id)?.readAck ?? 0),
  );
  const open: PendingRead[] = [];
  for (const read of lead.reads) {
    if (read.index === undefined || read.readId > confirmed) open.push(read);
    else {
      mark('readConfirmed');
      s.effects.reads.push({ token: read.token, ok: true, index: read.index });
    }
  }
  lead.reads = open;
}

/**
 * Assigns a new round id to the next heartbeats if reads are pending. Ids are not reused, so that a late response to an earlier
 * heartbeat cannot confirm a newer read (R43).
 */
export function renewReadRound(lead: LeaderState): void {
  if (lead.reads.length === 0 || lead.readId !== lead.sentReadId) return;
  mark('readRoundRepeated');
  lead.readId++;
}

/** Restarts the confirmation of all pending reads after a process pause, during which another leader may have been elected (R17). */
export function restartReads(s: CoreState): void {
  const { lead } = s;
  if (lead === undefined) return;
  lead.leaseFloor = s.now;
  if (lead.reads.length === 0) return;
  lead.readId++;
  for (const read of lead.reads) if (read.index !== undefined) read.readId = lead.readId;
}

/** Fails all pending linearizable reads when the leader steps down or transfers leadership. Callers retry on the next leader (R44). */
export function failReads(s: CoreState): void {
  if (s.lead === undefined) return;
  if (s.lead.reads.length > 0) mark('readFailed');
  for (const read of s.lead.reads) s.effects.reads.push({ token: read.token, ok: false });
  s.lead.reads = [];
}

/**
 * Whether the leader's read lease is valid, which means that no other leader can exist yet (R45). The lease starts at the send
 * time of the latest heartbeat that a quorum has responded to. It lasts slightly less than one election timeout, because a node
 * that receives a heartbeat refuses to vote for other candidates for one election timeout.
 */
function leaseValid(s: CoreState, lead: LeaderState): boolean {
  if (!s.options.leaseReads || lead.leaseGivenUp || lead.transfer !== undefined || s.stalled) return false;
  const sentAt = quorumValue(s.configs.voterSets, (id: NodeId) =>
    id === s.id ? s.now : (lead.peers.get(id)?.ackedSendTime ?? -Infinity),
  );
  if (s.now >= sentAt + s.options.electionTimeoutMs * (1 - driftShare) - leaseGuardMs) return false;
  if (sentAt > lead.leaseFloor) return true;
  mark('leaseRefusedAfterPause');
  return false;
}

function register(s: CoreState, lead: LeaderState, read: PendingRead): void {
  if (lead.readId === lead.sentReadId) lead.readId++;
  read.readId = lead.readId;
  read.index = s.log.commit;
}
