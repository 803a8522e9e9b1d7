import type { Index } from '../../raft/core/types.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';

/** An LRU cache of verified batches that were read from disk. It is keyed by CommitLog position and limited by total size in bytes. */
export class BatchLru {
  readonly #bytesMax: number;
  readonly #batches = new Map<number, BatchInfo>();
  /** The start positions of the cached batches, in ascending order. */
  readonly #starts: number[] = [];
  #bytes = 0;
  /** The most recently used batch, which usually contains the next record too. */
  #newest: BatchInfo | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  put(batch: BatchInfo): void {
    if (this.#batches.has(batch.offset)) return;
    this.#batches.set(batch.offset, batch);
    this.#newest = batch;
    this.#bytes += batch.bytes;
    this.#starts.splice(this.#slot(batch.offset) + 1, 0, batch.offset);
    for (const [oldest] of this.#batches) {
      if (this.#bytes <= this.#bytesMax || oldest === batch.offset) break;
      this.#remove(oldest);
    }
  }

  at(position: number): BatchInfo | undefined {
    const newest = this.#newest;
    if (newest !== undefined && position >= newest.offset && position < newest.offset + newest.bytes)
      return newest;
    const start = this.#starts[this.#slot(position)];
    const batch = start === undefined ? undefined : this.#batches.get(start);
    if (batch === undefined || position >= batch.offset + batch.bytes) return undefined;
    this.#batches.delete(batch.offset);
    this.#batches.set(batch.offset, batch);
    this.#newest = batch;
    return batch;
  }

  /** Evicts the batches whose Raft index is greater than `last`. */
  cut(last: Index): void {
    for (const [start, batch] of this.#batches) if (batch.index > last) this.#remove(start);
  }

  /** Evicts the batches whose Raft index is less than or equal to `last`. */
  cutBelow(last: Index): void {
    for (const [start, batch] of this.#batches) if (batch.index <= last) this.#remove(start);
  }

  #remove(start: number): void {
    if (this.#newest?.offset === start) this.#newest = undefined;
    this.#bytes -= this.#batches.get(start)?.bytes ?? 0;
    this.#batches.delete(start);
    this.#starts.splice(this.#slot(start), 1);
  }

  /** Returns the index in `#starts` of the last batch that starts at or before the position, or -1 if there is none. */
  #slot(position: number): number {
    let low = -1;
    let high = this.#starts.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((this.#starts[middle] ?? 0) <= position) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
