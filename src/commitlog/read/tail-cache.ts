import { pin, unpin } from '../../bytes/slabs.ts';
import { buggify } from '../../marks/buggify.ts';
import type { Index } from '../../raft/core/types.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';

/**
 * Caches the newest batches, without gaps. When the cache exceeds its byte limit, the oldest batches are evicted. A batch that is
 * not on disk yet is never evicted, because the cache is the only place to read it from. The cache pins its batches, and
 * callers only borrow them (S71).
 */
export class TailCache {
  readonly #bytesMax: number;
  #batches: (BatchInfo | undefined)[] = [];
  /** The index in `#batches` of the oldest cached batch. Evictions leave empty elements before it, which `trim` removes in bulk. */
  #start = 0;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get #size(): number {
    return this.#batches.length - this.#start;
  }
  /** The Raft index of the oldest cached batch, or undefined if the cache is empty. */
  get first(): Index | undefined {
    return this.#batches[this.#start]?.index;
  }

  push(batch: BatchInfo): void {
    pin(batch.data);
    this.#batches.push(batch);
    this.#bytes += batch.data.length;
  }

  /**
   * Evicts the oldest batches until the cache is within its byte limit. Never evicts a batch that is not completely on disk yet.
   * @param onDisk the CommitLog position up to which the log has been written
   */
  trim(onDisk: number): void {
    const bytesMax = buggify('emptyCache') ? 0 : this.#bytesMax;
    while (this.#bytes > bytesMax) {
      const oldest = this.#batches[this.#start];
      if (oldest === undefined || oldest.offset + oldest.bytes > onDisk) break;
      this.#release(oldest);
      this.#batches[this.#start] = undefined;
      this.#start += 1;
    }
    if (this.#start > 1024 && this.#start * 2 > this.#batches.length) {
      this.#batches = this.#batches.slice(this.#start);
      this.#start = 0;
    }
  }

  /** Evicts the batches whose Raft index is less than or equal to `last`. */
  cutBelow(last: Index): void {
    for (let first = this.first; first !== undefined && first <= last; first = this.first) {
      this.#release(this.#batches[this.#start]);
      this.#batches[this.#start] = undefined;
      this.#start += 1;
    }
  }

  clear(): void {
    for (const batch of this.#batches) this.#release(batch);
    this.#batches = [];
    this.#start = 0;
  }

  cut(from: Index): void {
    for (let last = this.#batches.at(-1); this.#size > 0 && last !== undefined && last.index >= from;) {
      this.#release(last);
      this.#batches.pop();
      last = this.#batches.at(-1);
    }
  }

  #release(batch: BatchInfo | undefined): void {
    if (batch === undefined) return;
    this.#bytes -= batch.data.length;
    unpin(batch.data);
  }

  get(index: Index): BatchInfo | undefined {
    const first = this.first;
    return first === undefined || index < first ? undefined : this.#batches[this.#start + index - first];
  }

  /** Returns the log entries with indexes `from` to `to`, inclusive. Returns undefined if any of them is not cached. */
  range(from: Index, to: Index): readonly BatchInfo[] | undefined {
    if (to < from) return [];
    const first = this.first;
    if (first === undefined || from < first || to >= first + this.#size) return undefined;
    const found = this.#batches.slice(this.#start + from - first, this.#start + to - first + 1);
    return found.filter((batch) => batch !== undefined);
  }

  /** Returns the batch that contains this CommitLog position. */
  at(position: number): BatchInfo | undefined {
    let low = this.#start;
    let high = this.#batches.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#batches[middle]?.offset ?? 0) <= position) low = middle;
      else high = middle - 1;
    }
    const batch = this.#batches[low];
    if (low < this.#start || batch === undefined) return undefined;
    return position >= batch.offset && position < batch.offset + batch.bytes ? batch : undefined;
  }
}
