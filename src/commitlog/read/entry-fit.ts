import { type Index, toIndex } from '../../raft/core/types.ts';
import type { LogFacts } from './log-facts.ts';
import type { EntryPlace } from './sparse-index.ts';
import type { TailCache } from './tail-cache.ts';

/** Counts the cached entries from `from` to `last` that fit into `bytesMax`. The first entry always fits. */
export function fitCached(
  cache: TailCache,
  from: Index,
  last: Index,
  bytesMax: number,
): { count: number; bytes: number } {
  let count = 0;
  let bytes = 0;
  for (let index: number = from; index <= last; index++) {
    const batch = cache.get(toIndex(index));
    if (batch === undefined || (count > 0 && bytes + batch.bytes > bytesMax)) break;
    bytes += batch.bytes;
    count += 1;
  }
  return { count, bytes };
}

/** Like `fitCached`, but estimates from the sparse index, so the size is an upper bound. */
export function fitSparse(
  facts: LogFacts,
  from: Index,
  last: Index,
  bytesMax: number,
): { count: number; bytes: number } {
  const start = facts.sparse.atOrBefore(from);
  if (start === undefined) return { count: 1, bytes: bytesMax };
  const bound: EntryPlace = { index: toIndex(facts.last.index + 1), position: facts.last.end };
  const next = facts.sparse.after(start) ?? bound;
  const far = facts.sparse.beforePosition(start.position + bytesMax) ?? start;
  const bytesTo = ({ position }: EntryPlace): number => facts.bytesBetween(start.position, position);
  const beyond = facts.sparse.after(far) ?? bound;
  const end = bytesTo(beyond) <= bytesMax ? beyond : far;
  if (end.index <= from) return { count: 1, bytes: bytesTo(next) };
  const count = Math.min(end.index - from, last - from + 1);
  return { count, bytes: bytesTo(end) };
}
