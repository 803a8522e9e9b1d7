import { mark } from '../../../marks/marks.ts';
import { assert } from '../../../errors/flotilla-error.ts';
import { appendOwn } from '../log/journal.ts';
import { confirmReads, startQueuedReads } from './read-index.ts';
import type { CoreState, LeaderState } from '../state.ts';
import { toIndex, type EntryKind, type Index } from '../types.ts';

/** Appends a new entry to the leader's log, and adds its size to the leader's count of uncommitted bytes. */
export function leaderAppend(
  s: CoreState,
  lead: LeaderState,
  entry: { readonly kind: EntryKind; readonly bytes: number; readonly payload: unknown },
): Index {
  const { index } = appendOwn(s, entry);
  lead.ownBytes.push(entry.bytes);
  lead.uncommittedBytes += entry.bytes;
  return index;
}

/**
 * Commits the entries that a quorum has stored durably. Only an entry of the current term is committed by counting replicas,
 * because a later leader may replace an older entry even if a majority has stored it. Older entries are committed together with
 * the first entry of the current term (R39).
 */
export function advanceCommit(s: CoreState, lead: LeaderState): void {
  const reached = toIndex(s.commitRule(s.configs.voterSets, s.matchOf));
  if (reached <= s.log.commit || reached < lead.termStart) return;
  assert(
    s.log.termAt(reached) === s.term,
    `entry ${reached} of term ${s.log.termAt(reached)} would be committed by counting in term ${s.term} (I7)`,
  );
  if (s.log.durable < reached) mark('commitWithoutOwnDisk');
  if (s.log.commit < lead.termStart - 1) mark('oldTermsCommitted');
  s.log.commitTo(reached);
  const open = s.log.last - reached;
  while (lead.ownBytes.length > open) lead.uncommittedBytes -= lead.ownBytes.shift();
  assert(lead.uncommittedBytes >= 0, 'the count of uncommitted bytes is negative (I28)');
  startQueuedReads(s);
  confirmReads(s);
}
