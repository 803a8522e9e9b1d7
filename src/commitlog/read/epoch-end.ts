import { epochOf } from '../../raft/core/membership/recovery.ts';
import { toIndex, type Index, type Term } from '../../raft/core/types.ts';

interface Entry {
  readonly index: Index;
  readonly term: Term;
}

interface SearchedLog {
  readonly floor: Entry;
  readonly last: number;
  entryAt(index: Index): Promise<Entry>;
}

/**
 * Returns the last entry that a log has from the given epoch or an earlier one, which is the point at which it forks from that
 * epoch's log. Returns undefined if retention has deleted that entry. Reads a logarithmic number of entries.
 */
export async function epochEnd(log: SearchedLog, epoch: number): Promise<Entry | undefined> {
  let found = log.floor;
  if (epochOf(found.term) > epoch) return undefined;
  for (let high = log.last; found.index < high;) {
    const entry = await log.entryAt(toIndex(Math.ceil((found.index + high) / 2)));
    if (epochOf(entry.term) > epoch) high = entry.index - 1;
    else found = entry;
  }
  return { index: found.index, term: found.term };
}
