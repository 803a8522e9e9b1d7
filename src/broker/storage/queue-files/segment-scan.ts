import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { EntryPlace } from '../../../commitlog/read/sparse-index.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { toIndex, type Index } from '../../../raft/core/types.ts';
import type { BatchInfo } from '../../../raft/driver/raft-log.ts';

/** The granularity at which a scan skips the parts of a segment that it does not need. */
const stepBytes = 256 * 1024;
const readBytes = 1024 * 1024;
/** Several reads are in flight, because a busy event loop would otherwise complete only one per turn. */
const readsMax = 3;

/** The log entries from `first` up to, but excluding, `next`. */
interface Span {
  readonly first: EntryPlace;
  readonly next: EntryPlace;
}

type ScannedLog = Pick<CommitLog, 'floor' | 'entryNear' | 'read'>;

/** Reads selected parts of the log between its floor and a segment boundary, in order and without using the log's caches. */
export class SegmentScan {
  readonly #log: Omit<ScannedLog, 'floor'>;
  readonly #start: number;
  readonly #end: EntryPlace;
  /** The selected steps of `stepBytes`, numbered from the floor. */
  readonly #selected = new Set<number>();
  #selectsAll = false;

  /** @param boundary the start of a later segment, and the index of the last entry before it */
  constructor(
    log: ScannedLog,
    boundary: { readonly index: Index; readonly position: number },
    entries: Omit<ScannedLog, 'floor'> = log,
  ) {
    this.#log = entries;
    this.#start = log.floor.end;
    this.#end = { index: toIndex(boundary.index + 1), position: boundary.position };
  }

  /** Makes the scan include the entry that contains a CommitLog position. */
  select(position: number): void {
    if (position >= this.#start && position < this.#end.position) this.#selected.add(this.#stepOf(position));
  }

  clearSelection(): void {
    this.#selected.clear();
  }

  selectAll(): void {
    this.#selectsAll = true;
  }

  /** @throws FlotillaError DATA_CORRUPT or STORAGE_FAILED, or CLOSED if a seed has replaced the log */
  async *batches(): AsyncGenerator<readonly BatchInfo[]> {
    const reads: Promise<BatchInfo[]>[] = [];
    try {
      for (const span of this.#spans()) {
        const read = this.#read(span);
        // The error is thrown when the scan reaches this read.
        read.catch(() => undefined);
        if (reads.push(read) >= readsMax) yield (await reads.shift()) ?? [];
      }
      for (const read of reads) yield await read;
    } finally {
      await Promise.allSettled(reads);
    }
  }

  /** Spans start and end at entries of the log's sparse index, so that the log reads no entry twice. */
  #spans(): Span[] {
    const spans: Span[] = [];
    let first = this.#entryNear(this.#start);
    for (let position = this.#start + stepBytes; first !== this.#end; position += stepBytes) {
      const next = this.#entryNear(position);
      if (next.index === first.index) continue;
      if (this.#selectsAll || this.#isSelected({ first, next })) {
        const last = spans.at(-1);
        if (last?.next === first && next.position - last.first.position <= readBytes)
          spans[spans.length - 1] = { first: last.first, next };
        else spans.push({ first, next });
      }
      first = next;
    }
    return spans;
  }

  #entryNear(position: number): EntryPlace {
    if (position >= this.#end.position) return this.#end;
    const entry = this.#log.entryNear(position);
    if (entry === undefined || entry.position > position) throw replaced();
    return entry;
  }

  #isSelected({ first, next }: Span): boolean {
    for (let step = this.#stepOf(first.position); step <= this.#stepOf(next.position - 1); step++)
      if (this.#selected.has(step)) return true;
    return false;
  }

  #stepOf(position: number): number {
    return Math.floor((position - this.#start) / stepBytes);
  }

  async #read({ first, next }: Span): Promise<BatchInfo[]> {
    const bytes = Math.min(next.position - first.position, 2 * readBytes);
    let batches: BatchInfo[] = [];
    while (first.index + batches.length < next.index) {
      const read = await this.#log.read(
        toIndex(first.index + batches.length),
        toIndex(next.index - 1),
        bytes,
      );
      if (read.length === 0) throw replaced();
      batches = batches.concat(read);
    }
    return batches;
  }
}

function replaced(): FlotillaError {
  return new FlotillaError('CLOSED', 'a snapshot from the leader has replaced the log');
}
