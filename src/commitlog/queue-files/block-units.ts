import { messageView } from '../../model/message/message-record.ts';
import { packColumn, packKind, packParts, packRecord } from '../../model/message/pack/layout.ts';
import { endOffsetOf, positionAt, recordStarts, type BlockPlace } from './file-format.ts';

const noTag = Buffer.alloc(packColumn.tagHash);

/** A verified block of a queue file, indexed by queue offset. */
export class Block {
  readonly place: BlockPlace;
  readonly data: Buffer;
  /** The byte offset of each message's record. The messages of a pack share one record. */
  readonly starts: Uint32Array;

  constructor(place: BlockPlace, data: Buffer) {
    this.place = place;
    this.data = data;
    this.starts = new Uint32Array(place.end - place.start);
    let i = 0;
    for (const at of recordStarts(data))
      for (const end = endOffsetOf(data, at) - place.start; i < end; i++) this.starts[i] = at;
  }
}

/** Consecutive messages of a block, presented as ConsumeQueue entries (units) that carry their records. */
export class BlockUnits {
  readonly from: number;
  readonly count: number;
  readonly #block: Block;

  constructor(block: Block, from: number, maxUnits: number) {
    this.from = from;
    this.count = Math.min(maxUnits, block.place.end - from);
    this.#block = block;
  }

  recordOffset(i: number): number {
    return positionAt(this.#block.data, this.#at(i));
  }

  recordBytes(i: number): number {
    return messageView.bytes(this.#block.data, this.#at(i));
  }

  tagHash(i: number): Buffer {
    const { data } = this.#block;
    const at = this.#at(i);
    if (data[at + packRecord.kind] !== packKind) return messageView.tagHash(data, at);
    const { tagHashes } = packParts(data, at);
    if (tagHashes === at + this.recordBytes(i)) return noTag;
    const hashAt = tagHashes + (this.from + i - messageView.queueOffset(data, at)) * packColumn.tagHash;
    return data.subarray(hashAt, hashAt + packColumn.tagHash);
  }

  record(i: number): Buffer {
    const at = this.#at(i);
    return this.#block.data.subarray(at, at + this.recordBytes(i));
  }

  #at(i: number): number {
    return this.#block.starts[this.from + i - this.#block.place.start] ?? 0;
  }
}
