import { mark } from '../../../marks/marks.ts';
import { saveClaim } from '../log/journal.ts';
import type { CoreState } from '../state.ts';
import type { Heartbeat } from '../types.ts';

/**
 * Detects that this node has lost entries that it acknowledged, and possibly also its vote. This happens when the disk is
 * restored from a backup or a machine snapshot, or loses synced data. Each heartbeat names the last entry that this node
 * acknowledged to the leader. That entry cannot be truncated during the leader's term, so if it is missing, the node marks itself
 * as damaged (S14). Until it has caught up, a damaged node does not lead, and does not vote for a candidate that lacks the entry.
 */
export function detectAmnesia(s: CoreState, { confirmed }: Heartbeat): void {
  // Ignore an acknowledgement that this node sent before its disk was replaced, because it says nothing about the current disk.
  if (confirmed?.diskId !== s.options.diskId) return;
  const { log, faulty } = s;
  const { index, term } = confirmed;
  if (index <= log.commit || log.termAt(index) === term) return;
  if (faulty === undefined) s.forgotten = { after: log.last, upTo: index };
  else if (!isNewer(term - faulty.claimedTerm, index - faulty.claimedLast)) return;
  mark('amnesiaNoticed');
  s.faulty = { claimedLast: index, claimedTerm: term };
  saveClaim(s);
  // This node may also have lost the vote that it cast in this term. Recording a vote for itself prevents a second vote, and is
  // safe because a damaged node does not campaign.
  if (s.vote === undefined) s.saveHardState(s.term, s.id);
}

function isNewer(terms: number, entries: number): boolean {
  return terms > 0 || (terms === 0 && entries > 0);
}
