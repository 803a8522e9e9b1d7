import { buggify } from '../../../marks/buggify.ts';
import { mark } from '../../../marks/marks.ts';
import type { ConfigProposal, DataProposal } from '../log/proposals.ts';
import type { CoreState, LeaderState } from '../state.ts';
import type { ConfigRefusal, ProposalRefusal, ProposeResult } from '../types.ts';
import { leaderAppend } from './commit.ts';
import { configRefusal } from './config-change.ts';
import { followConfig } from './peers.ts';

/** Appends a data entry if this node is the leader and within its limits. A refusal guarantees that nothing was appended (R21). */
export function proposeData(
  s: CoreState,
  { bytes, essential = false, payload }: DataProposal,
): ProposeResult {
  const { lead } = s;
  if (lead === undefined) return { ok: false, reason: s.poisoned ? 'poisoned' : 'notLeader' };
  const reason = s.diskFull !== 'none' && !essential ? 'diskFull' : dataRefusal(s, lead, bytes);
  if (reason !== undefined) {
    mark(`proposalRefused.${reason}`);
    return { ok: false, reason };
  }
  const index = leaderAppend(s, lead, { kind: 'data', bytes, payload });
  return { ok: true, index, term: s.term };
}

/**
 * Appends a Raft configuration, which takes effect at once, before it is committed (R53). The change is allowed even if the disk
 * is full, because adding a member may be the remedy.
 */
export function proposeConfig(
  s: CoreState,
  { bytes, payload, config }: ConfigProposal,
): ProposeResult<ProposalRefusal | ConfigRefusal> {
  const { lead } = s;
  if (lead === undefined) return { ok: false, reason: s.poisoned ? 'poisoned' : 'notLeader' };
  const reason = lead.transfer === undefined ? configRefusal(s, lead, config) : 'transferring';
  if (reason !== undefined) {
    mark(`configRefused.${reason}`);
    return { ok: false, reason };
  }
  const index = leaderAppend(s, lead, { kind: 'config', bytes, payload });
  s.configs.push(index, config);
  followConfig(s, lead);
  return { ok: true, index, term: s.term };
}

function dataRefusal(
  s: CoreState,
  lead: LeaderState,
  bytes: number,
): 'transferring' | 'overloaded' | undefined {
  if (lead.transfer?.draining === true) return 'transferring';
  return isOverloaded(s, lead, bytes) || buggify('refuseProposal') ? 'overloaded' : undefined;
}

/**
 * Whether a new entry of size `bytes` would exceed the limit on uncommitted bytes or the limit on bytes waiting for the disk.
 * Each limit is ignored while its current usage is zero, so that an entry larger than the limit can still be appended.
 */
function isOverloaded(s: CoreState, lead: LeaderState, bytes: number): boolean {
  const { uncommittedBytesMax, unstableBytesMax } = s.options;
  if (lead.uncommittedBytes > 0 && lead.uncommittedBytes + bytes > uncommittedBytesMax) return true;
  return s.log.unstableBytes > 0 && s.log.unstableBytes + bytes > unstableBytesMax;
}
