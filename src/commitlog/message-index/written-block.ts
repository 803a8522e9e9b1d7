import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { assert } from '../../errors/flotilla-error.ts';
import { positionName } from '../format/bytes.ts';
import { paths, type DataDir } from '../format/paths.ts';
import {
  BlockHead,
  blockLayout,
  bucketHashes,
  entryBytes,
  placesIn,
  type IndexBlock,
} from './index-block.ts';

export interface IndexProblem {
  /** The CommitLog position of the record whose index entry is missing or wrong. */
  readonly position: number;
  readonly what: string;
}

/** A message index block read from the data directory of a stopped broker. */
export class WrittenBlock {
  /** The block indexes the CommitLog positions from `from` up to `to`. */
  readonly from: number;
  readonly to: number;
  readonly #base: number;
  readonly #head: BlockHead;
  readonly #bytes: Buffer;
  /** The results of `has`, which a check calls with the same hashes for every log entry. */
  readonly #places = new Map<number, ReadonlySet<number>>();

  /** @param base the start position of the block's segment */
  constructor(base: number, head: BlockHead, bytes: Buffer) {
    this.from = head.from;
    this.to = head.to;
    this.#base = base;
    this.#head = head;
    this.#bytes = bytes;
  }

  get isWhole(): boolean {
    return bucketHashes.every((hash) => {
      const { at, bytes, crc } = this.#head.partOf(hash);
      return crc32(this.#bytes.subarray(at, at + bytes)) === crc;
    });
  }

  /** Whether this index block lists the record at a CommitLog position under the given hash. */
  has(hash: number, position: number): boolean {
    const places = this.#places.get(hash) ?? new Set(placesIn(this.#bucket(hash), hash));
    this.#places.set(hash, places);
    return places.has(position - this.#base);
  }

  #bucket(hash: number): Buffer {
    const { at, bytes } = this.#head.partOf(hash);
    return this.#bytes.subarray(at, at + bytes);
  }

  /**
   * Compares this stored index block with `correct`, a block rebuilt from the same part of the log. Returns one difference, or
   * undefined if the blocks are equal.
   */
  differenceTo(correct: IndexBlock): IndexProblem | undefined {
    const bytes = correct.encode();
    if (bytes.equals(this.#bytes)) return undefined;
    const head = BlockHead.read(bytes);
    assert(head !== undefined, 'an encoded index block has an invalid header');
    const rebuilt = new WrittenBlock(this.#base, head, bytes);
    // A block can have millions of entries, so only the first bucket that differs is searched.
    const hash = bucketHashes.find((one) => !this.#bucket(one).equals(rebuilt.#bucket(one))) ?? 0;
    const [ours, theirs] = [entriesIn(this.#bucket(hash)), entriesIn(rebuilt.#bucket(hash))];
    const missing = [...theirs].find((entry) => !ours.has(entry));
    const wrong = [...ours].find((entry) => !theirs.has(entry));
    const place = Number((missing ?? wrong ?? '0').split(' ')[0]);
    const what =
      missing === undefined
        ? 'the message index has an entry for this position that does not match the log'
        : 'the message index is missing entries for this record';
    return { position: this.#base + place, what };
  }
}

/** Converts a bucket's entries to strings of the form "position hash", so that two buckets can be compared as sets. */
function entriesIn(bucket: Buffer): Set<string> {
  const entries = new Set<string>();
  for (let at = 0; at < bucket.length; at += entryBytes)
    entries.add(`${bucket.readUInt32LE(at + 4)} ${bucket.readUInt32LE(at)}`);
  return entries;
}

/** Reads the message index file of the segment that starts at `base`, and yields its blocks up to the first incomplete one. */
export function* writtenBlocks({ disk, dir }: DataDir, base: number): Generator<WrittenBlock, undefined> {
  const path = join(paths.messageIndex(dir), positionName(base));
  if (!disk.exists(path)) return undefined;
  const file = disk.open(path, 'read');
  try {
    let to = base;
    for (let start = 0; ;) {
      const head = BlockHead.read(file.read(start, blockLayout.entries));
      if (head?.from !== to || start + head.bytes > file.size) return undefined;
      yield new WrittenBlock(base, head, file.read(start, head.bytes));
      ({ to } = head);
      start += head.bytes;
    }
  } finally {
    file.close();
  }
}
