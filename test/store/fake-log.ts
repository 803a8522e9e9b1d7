import { batchHeader, recordKind, recordPrefix } from '../../src/commitlog/format/layout.ts';
import { assert, FlotillaError } from '../../src/errors/flotilla-error.ts';
import { toIndex, toTerm, type Index } from '../../src/raft/core/types.ts';
import type { BatchDraft, BatchInfo } from '../../src/raft/driver/raft-log.ts';
import type { EntryReader, RecordReader } from '../../src/store/sources.ts';

function startsTerm({ parts: [first] }: BatchDraft): boolean {
  return first === undefined || first[recordPrefix.kind] === recordKind.termStart;
}

/** A log that keeps framed batches in an array. */
export class FakeLog implements RecordReader, EntryReader {
  readonly batches: BatchInfo[] = [];
  #offset = 0;
  /** Records count as not in memory. */
  cold = false;
  /** Records on disk are read when this resolves. */
  gate: Promise<void> = Promise.resolve();
  /** Whether reads of records on disk fail. */
  damaged = false;

  get last(): Index {
    return toIndex(this.batches.length);
  }

  append(draft: BatchDraft, term = 1): BatchInfo {
    const data = Buffer.concat([Buffer.alloc(batchHeader.bytes), ...draft.parts]);
    const batch: BatchInfo = {
      index: toIndex(this.batches.length + 1),
      term: toTerm(term),
      kind: startsTerm(draft) ? 'termStart' : 'data',
      recordCount: draft.recordCount,
      bytes: data.length,
      offset: this.#offset,
      storeTimestampMs: draft.storeTimestampMs,
      data,
    };
    this.#offset += data.length;
    this.batches.push(batch);
    return batch;
  }

  readRecord(offset: number, bytes: number): Buffer | undefined {
    return this.cold ? undefined : this.#find(offset, bytes);
  }
  async loadRecord(offset: number, bytes: number): Promise<Buffer> {
    await this.gate;
    if (this.damaged) throw new FlotillaError('DATA_CORRUPT', `the record at ${offset} is damaged`);
    return this.#find(offset, bytes);
  }
  recent(): undefined {
    return undefined;
  }

  entryNear(position: number): { readonly index: Index; readonly position: number } | undefined {
    const near = this.#holder(position);
    return near === undefined ? undefined : { index: near.index, position: near.offset };
  }
  read(from: Index, to: Index, bytesMax: number): Promise<readonly BatchInfo[]> {
    let bytes = 0;
    const entries = this.batches.slice(from - 1, to).filter((batch, at) => {
      bytes += batch.bytes;
      return at === 0 || bytes <= bytesMax;
    });
    return Promise.resolve(entries);
  }
  #holder(offset: number): BatchInfo | undefined {
    let low = 0;
    for (let high = this.batches.length; high - low > 1;) {
      const middle = (low + high) >> 1;
      if ((this.batches[middle]?.offset ?? 0) <= offset) low = middle;
      else high = middle;
    }
    return this.batches[low];
  }
  #find(offset: number, bytes: number): Buffer {
    const batch = this.#holder(offset);
    assert(batch !== undefined && offset + bytes <= batch.offset + batch.bytes, `no record at ${offset}`);
    return batch.data.subarray(offset - batch.offset, offset - batch.offset + bytes);
  }
}
