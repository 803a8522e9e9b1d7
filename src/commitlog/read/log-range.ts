import { type Index, toIndex } from '../../raft/core/types.ts';
import type { LogFacts } from './log-facts.ts';
import type { EntryPlace } from './sparse-index.ts';

/**
 * A run of consecutive log entries that is verified and repaired as a whole. Each range extends from one entry of the log's
 * sparse index up to, but not including, the next. A range never spans two segments.
 */
export interface LogRange {
  readonly first: EntryPlace;
  readonly last: Index;
  /** The CommitLog position after entry `last`. */
  readonly limit: number;
  /**
   * The first entry after the range. A repair needs that entry's header, because it contains the hash that the range must match.
   * If the range is at the end of the log, this field is undefined, and `endChain` provides the hash instead.
   */
  readonly next: EntryPlace | undefined;
  readonly endChain: Buffer;
  /** The range is completely on disk once the log has been written up to this position. */
  readonly writtenAt: number;
}

/** Returns the log range (run of entries) that contains a CommitLog position, or undefined if the position is outside the log. */
export function rangeAt(facts: LogFacts, position: number): LogRange | undefined {
  const { sparse, floorEnd, last } = facts;
  const first = sparse.beforePosition(position);
  if (first === undefined || position < floorEnd.end || position >= last.end) return undefined;
  const next = sparse.after(first);
  const endChain = last.chain;
  if (next === undefined)
    return { first, last: last.index, limit: last.end, next, endChain, writtenAt: last.end };
  const limit = Math.min(next.position, facts.segmentEnd(first.position));
  return { first, last: toIndex(next.index - 1), limit, next, endChain, writtenAt: next.position };
}
