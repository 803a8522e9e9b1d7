import { decodeTermStartRecord } from '../../commitlog/format/record.ts';
import { batchHeader } from '../../commitlog/format/layout.ts';
import type { EntryPlace } from '../../commitlog/read/sparse-index.ts';
import { toIndex, type Index, type Term } from '../../raft/core/types.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import type { EntryReader } from '../sources.ts';
import { Timeline } from '../timeline.ts';

const stepBytes = 1024 * 1024;
/** The minimum size of a disk read. Most log entries are smaller. */
const minimumBytes = 64 * 1024;

/** Reads the applied entries of the log by position, time or term. */
export class LogHistory {
  readonly #log: EntryReader;
  readonly #applied: () => Index;
  /**
   * The index and position of the log entry that follows the last read. Applied entries never move, so the next sequential read
   * can start at this entry.
   */
  #next: EntryPlace | undefined;

  constructor(log: EntryReader, applied: () => Index) {
    this.#log = log;
    this.#applied = applied;
  }

  /** A CommitLog position near the first log entry. */
  get oldest(): number {
    return this.#log.entryNear(0)?.position ?? 0;
  }
  /** A CommitLog position near the last log entry. */
  get newest(): number {
    return this.#log.entryNear(Number.MAX_SAFE_INTEGER)?.position ?? 0;
  }

  /** Returns the CommitLog position at which the last applied entry ends. */
  async end(): Promise<number> {
    const applied = this.#applied();
    const [entry] = await this.#log.read(applied, applied, 1);
    return entry === undefined ? this.since(Infinity) : entry.offset + entry.bytes;
  }

  /**
   * Returns about `bytesMax` bytes of log entries, starting with the entry that contains or follows the CommitLog position.
   * Returns an empty array at the end of the log.
   */
  async entriesAt(position: number, bytesMax: number): Promise<readonly BatchInfo[]> {
    const near = this.#entryNear(position);
    for (let from = near?.index; from !== undefined;) {
      // The distance is capped because it can include the unused positions of a segment that ended early.
      const before = Math.min(stepBytes, Math.max(0, position - (near?.position ?? 0)));
      const entries = await this.#log.read(from, this.#applied(), before + Math.max(bytesMax, minimumBytes));
      const found = entries.filter(({ offset, bytes }) => offset + bytes > position);
      const last = entries.at(-1);
      if (last === undefined) break;
      from = toIndex(last.index + 1);
      this.#next = { index: from, position: last.offset + last.bytes };
      if (found.length > 0) return found;
    }
    return [];
  }

  /** Like `entriesAt`, but the caller only borrows the entries, so their slabs stay reusable. Returns undefined on a cache miss. */
  borrowAt(position: number, bytesMax: number): readonly BatchInfo[] | undefined {
    const found: BatchInfo[] = [];
    let next = this.#entryNear(position);
    for (let bytes = 0; next !== undefined && next.index <= this.#applied() && bytes < bytesMax;) {
      const entry: BatchInfo | undefined = this.#log.recent(next.index, next.index)?.[0];
      if (entry === undefined) return undefined;
      next = { index: toIndex(entry.index + 1), position: entry.offset + entry.bytes };
      this.#next = next;
      if (next.position <= position) continue;
      found.push(entry);
      bytes += entry.bytes;
    }
    return found;
  }

  #entryNear(position: number): EntryPlace | undefined {
    const indexed = this.#log.entryNear(position);
    const next = this.#next;
    if (indexed === undefined || next === undefined) return indexed;
    return indexed.position < next.position && next.position <= position ? next : indexed;
  }

  /** Returns the position of the first entry stored at or after `ms`. */
  async since(ms: number, timeline: Timeline = new Timeline()): Promise<number> {
    return (await this.#first((entry) => timeline.isSince(ms, entry.offset, entry.storeTimestampMs)))
      .position;
  }

  /** Returns the broker that was the leader in a Raft term, or undefined if the term's first log entry has been deleted. */
  async leaderOf(term: Term): Promise<string | undefined> {
    const { entry } = await this.#first((other) => other.term >= term);
    if (entry?.kind !== 'termStart' || entry.term !== term) return undefined;
    return decodeTermStartRecord(entry.data.subarray(batchHeader.bytes)).leader;
  }

  /**
   * Finds the first log entry for which `isIt` returns true, using a binary search. If there is no such entry, returns the
   * position at which the log ends. The caller must ensure that `isIt` is also true for all entries after the first match.
   */
  async #first(
    isIt: (entry: BatchInfo) => boolean,
  ): Promise<{ readonly position: number; readonly entry?: BatchInfo }> {
    let low = this.oldest;
    let high = this.newest;
    // No indexed entry starts between `low` and `searched`. The two are far apart after a segment that ended early.
    for (let searched = low; high - searched > 1;) {
      const probe = searched + Math.floor((high - searched) / 2);
      const middle = this.#log.entryNear(probe)?.position ?? low;
      const isMatch = middle > low && (await this.entriesAt(middle, 1)).slice(0, 1).every(isIt);
      if (isMatch) high = Math.min(middle, probe);
      else [low, searched] = [Math.max(low, middle), probe];
    }
    for (;;) {
      const entries = await this.entriesAt(low, stepBytes);
      const entry = entries.find(isIt);
      const last = entries.at(-1);
      if (entry !== undefined) return { position: entry.offset, entry };
      if (last === undefined) return { position: low };
      low = last.offset + last.bytes;
    }
  }
}
