import { segmentBase } from '../../commitlog/format/geometry.ts';
import type { DataDir } from '../../commitlog/format/paths.ts';
import { IndexBlock } from '../../commitlog/message-index/index-block.ts';
import {
  writtenBlocks,
  type IndexProblem,
  type WrittenBlock,
} from '../../commitlog/message-index/written-block.ts';
import type { TopicIndex } from '../../model/topics.ts';
import type { BatchInfo } from '../../raft/driver/raft-log.ts';
import { levelsHash, passedOverHash } from './hashes.ts';
import { listEntry, type IndexSettings } from './listing.ts';

/** The result of checking a stopped broker's message index. */
export interface IndexReport {
  /** The number of index blocks whose contents match the log. */
  readonly blocks: number;
  /**
   * The segments whose index files were damaged by a crash or by the disk. The broker rebuilds such files when it detects the
   * damage.
   */
  readonly damagedSegments: readonly number[];
  readonly problems: readonly IndexProblem[];
}

/**
 * Checks the message index on disk by rebuilding each index block from the log and comparing the result with the stored block.
 * Missing blocks at the end of the index are not an error, because the broker builds them when it starts.
 */
export class IndexCheck {
  readonly #home: DataDir;
  readonly #segmentBytes: number;
  readonly #damaged: number[] = [];
  readonly #problems: IndexProblem[] = [];
  #blocks = 0;
  #base = -1;
  /** Iterates over the stored index blocks of the current segment, which starts at the CommitLog position `#base`. */
  #written: Generator<WrittenBlock, undefined> | undefined;
  #current: { readonly written: WrittenBlock; readonly expected: IndexBlock } | undefined;

  constructor(home: DataDir, segmentBytes: number) {
    this.#home = home;
    this.#segmentBytes = segmentBytes;
  }

  /** Adds a log entry to the check. The caller must add the entries in log order. */
  add(entry: BatchInfo): void {
    const { offset } = entry;
    this.#compareBelow(offset);
    const base = segmentBase(offset, this.#segmentBytes);
    if (base !== this.#base) {
      this.#base = base;
      this.#written = writtenBlocks(this.#home, base);
      this.#next();
    }
    if (this.#current === undefined) return;
    const { written, expected } = this.#current;
    listEntry(entry, settingsIn(entry, written), expected);
    expected.to = written.to;
  }

  /**
   * Finishes the check and returns its result.
   * @param end the CommitLog position at which the log ends
   */
  report(end: number): IndexReport {
    this.#compareBelow(end);
    return { blocks: this.#blocks, damagedSegments: this.#damaged, problems: this.#problems };
  }

  /**
   * Compares each stored index block with the block rebuilt from the log. Stops at the first block that extends past the
   * CommitLog position `position`.
   */
  #compareBelow(position: number): void {
    for (let at = this.#current; at !== undefined && at.written.to <= position; at = this.#current) {
      const { written, expected } = at;
      if (!written.isWhole) {
        this.#damaged.push(this.#base);
        this.#current = undefined;
        return;
      }
      const difference = written.differenceTo(expected);
      if (difference === undefined) this.#blocks += 1;
      else this.#problems.push(difference);
      this.#next();
    }
  }

  #next(): void {
    const written = this.#written?.next().value;
    this.#current = written && { written, expected: new IndexBlock(this.#base, written.from) };
  }
}

/**
 * Returns the index settings with which this log entry was indexed. The stored index block contains a marker for each topic of the
 * entry whose setting was not `on`.
 */
function settingsIn({ offset, bytes }: BatchInfo, written: WrittenBlock): IndexSettings {
  const isMarked = (hash: number): boolean => written.has(hash, offset + bytes - 1);
  const get = (topic: string): TopicIndex => {
    if (isMarked(passedOverHash(topic))) return 'off';
    return isMarked(levelsHash(topic)) ? 'levels' : 'on';
  };
  return get('') === 'on' ? allOn : { size: 1, get: (topic) => (topic === '' ? 'on' : get(topic)) };
}

const allOn: IndexSettings = new Map<string, TopicIndex>();
