import { join } from 'node:path';
import { assert } from '../../errors/flotilla-error.ts';
import type { Disk } from '../../runtime/disk.ts';
import { isDiskError } from '../../runtime/disk-error.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { positionName } from '../format/bytes.ts';
import { withFile } from '../../runtime/disk.ts';
import { consumeQueueUnit as U } from '../format/layout.ts';
import { packRecord } from '../../model/message/pack/layout.ts';
import { writeUnits, type UnitWrite } from './unit-file.ts';
import { addTagChecksums, Units, writeMessageUnit, writePackUnits } from './units.ts';
import { messageView } from '../../model/message/message-record.ts';

const firstTailUnits = 16;
/** How many of a queue's newest index entries (units) stay in memory after a flush, so that caught-up consumers need no disk read. */
const keptUnits = 1024;

/**
 * The index of one queue, with one entry (a unit) per message. Units are stored in fixed-size files, and the newest units are
 * also in memory. No file is kept open.
 */
export class ConsumeQueue {
  readonly dir: string;
  readonly #disk: Disk;
  readonly #unitsPerFile: number;
  /** The newest units (index entries), for the queue offsets [#tailFrom, #max). */
  #tail: Buffer = Buffer.alloc(0);
  #tailFrom = 0;
  #max = 0;
  /** The units (index entries) below this queue offset have been written to files. */
  #flushed = 0;
  #min = 0;
  /** The CommitLog floor that was last applied to this queue: the highest position passed to `advanceFloor`. */
  #floor = 0;
  /**
   * Whether a unit (index entry) has been appended since startup. The first append discards any existing units with the same or a
   * higher queue offset, because after a crash those units may point to records that the log has lost.
   */
  #appended = false;
  /** Incremented when units (index entries) are replaced, so that a flush in progress can detect that it wrote stale units. */
  #restarts = 0;
  #dropped = false;
  #writes = 0;

  constructor(disk: Disk, dir: string, unitsPerFile: number) {
    this.dir = dir;
    this.#disk = disk;
    this.#unitsPerFile = unitsPerFile;
    this.#load();
  }

  get maxOffset(): number {
    return this.#max;
  }
  /** The queue offset of the oldest retained message, or MAX_SAFE_INTEGER if the queue is empty and so has no known start. */
  get minOffset(): number {
    return this.#min < this.#max ? this.#min : Number.MAX_SAFE_INTEGER;
  }
  get dirty(): boolean {
    return this.#flushed < this.#max;
  }
  get memoryBytes(): number {
    return this.#tail.length;
  }

  /**
   * Adds a unit (index entry) for the message record that starts at byte `at` of `data` and is stored at the CommitLog position
   * `recordOffset`. When the log is replayed, the new unit replaces the existing unit with the same queue offset.
   */
  append(recordOffset: number, data: Buffer, at: number): void {
    const unit = this.#reserve(messageView.queueOffset(data, at), 1);
    writeU64(this.#tail, unit + U.offset, recordOffset);
    writeMessageUnit(this.#tail, unit, data, at);
  }

  /** Adds a unit (index entry) for each message of a pack. All of these units point to the one record that stores the pack. */
  appendPack(recordOffset: number, pack: Buffer): void {
    const count = pack.readUInt32LE(packRecord.count);
    const first = this.#reserve(messageView.queueOffset(pack, 0), count);
    writeU64(this.#tail, first + U.offset, recordOffset);
    writePackUnits(this.#tail, first, pack);
  }

  /** Reserves space in `#tail` for `count` units (index entries) starting at `queueOffset`, and returns the space's byte offset. */
  #reserve(queueOffset: number, count: number): number {
    if (!this.#appended && queueOffset < this.#max) this.#restartAt(queueOffset);
    this.#appended = true;
    if (this.#max === 0) this.skipTo(queueOffset);
    if (queueOffset < this.#max) this.#restarts += 1;
    assert(
      queueOffset <= this.#max,
      `queue offset ${queueOffset} leaves a gap in ${this.dir}, which ends at ${this.#max} (I25)`,
    );
    if (queueOffset < this.#tailFrom) this.#restartAt(queueOffset);
    const at = (queueOffset - this.#tailFrom) * U.bytes;
    if (at + count * U.bytes > this.#tail.length) this.#grow(at + count * U.bytes);
    this.#flushed = Math.min(this.#flushed, queueOffset);
    this.#max = Math.max(this.#max, queueOffset + count);
    return at;
  }

  /** Returns up to `maxUnits` units (index entries) starting at queue offset `from`, or undefined if they must be read from disk. */
  readMemory(from: number, maxUnits: number): Units | undefined {
    const end = Math.min(this.#max, from + maxUnits);
    if (from < this.#min || from >= end) return new Units(from, Buffer.alloc(0));
    if (from < this.#tailFrom) return undefined;
    const at = (from - this.#tailFrom) * U.bytes;
    return new Units(from, Buffer.from(this.#tail.subarray(at, at + (end - from) * U.bytes)));
  }

  /**
   * Returns the file and byte range that store up to `maxUnits` units (index entries) starting at queue offset `from`. The range
   * stops at the end of the file.
   */
  filePart(from: number, maxUnits: number): { path: string; position: number; bytes: number } {
    const end = Math.min(this.#max, this.#tailFrom, from + maxUnits);
    const inFile = from % this.#unitsPerFile;
    const count = Math.min(end - from, this.#unitsPerFile - inFile);
    return { path: this.#path(from), position: inFile * U.bytes, bytes: count * U.bytes };
  }

  /**
   * Drops the units (index entries) that point to records below a CommitLog position. Returns false if the units are too damaged
   * to find the first one to keep. Repeating a call with the same position does nothing and returns true, so it is cheap.
   *
   * After damage or a disk error, the queue may keep units of deleted records. Reading those records returns nothing.
   */
  advanceFloor(position: number): boolean {
    if (position <= this.#floor) return true;
    this.#floor = position;
    let refused = false;
    // Retry, because positions have no checksums and a disk may return wrong bytes once.
    for (let attempt = 0; attempt < 3; attempt++) {
      try {
        const first = this.#firstAtOrAbove(position);
        if (!this.#divides(first, position)) continue;
        this.#min = first;
        return true;
      } catch (error) {
        if (!isDiskError(error)) throw error;
        refused = true;
      }
    }
    return refused;
  }

  /**
   * Checks the result of the binary search for `position`, which damaged index entries could have misled. The entry at queue
   * offset `unit` must be the first that points at or above `position`, and its neighbors must be in log order. Neighbors may
   * have equal positions, because all messages of a pack share one record.
   */
  #divides(unit: number, position: number): boolean {
    const around = [unit - 2, unit - 1, unit, unit + 1]
      .filter((one) => one >= this.#min && one < this.#max)
      .map((one) => ({ unit: one, record: this.#recordOffset(one) }));
    return around.every(({ unit: one, record }, i) => {
      const before = around[i - 1]?.record ?? -Infinity;
      return (record >= before || record === -1) && (one < unit ? record < position : record >= position);
    });
  }

  /**
   * Returns the queue offset of the first message that is stored at or above a CommitLog position. Binary search works because
   * the log stores a queue's messages in offset order.
   */
  #firstAtOrAbove(position: number): number {
    let [low, high] = [this.#min, this.#max];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#recordOffset(middle) >= position) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /**
   * Returns the CommitLog position of the message at queue offset `unit`, or -1 if the queue has no index entry for it. Entries
   * can be missing at the start of a file if retention has deleted the queue's first messages. A damaged entry yields an
   * arbitrary number.
   */
  #recordOffset(unit: number): number {
    if (unit >= this.#tailFrom) return readU64(this.#tail, (unit - this.#tailFrom) * U.bytes + U.offset);
    const path = this.#path(unit);
    if (!this.#disk.exists(path)) return -1;
    const at = (unit % this.#unitsPerFile) * U.bytes;
    const stored = withFile(this.#disk, path, 'read', (file) => file.read(at, U.bytes));
    return stored.length === U.bytes && stored.readUInt32LE(U.size) > 0
      ? Number(stored.readBigUInt64LE(U.offset))
      : -1;
  }

  /**
   * Whether the queue must be rebuilt, because its files for the queue offsets [from, to) are missing, too short or marked as
   * damaged.
   */
  lacks(from: number, to: number): boolean {
    if (from >= to) return false;
    if (this.#max < to || this.#disk.exists(this.#distrustPath)) return true;
    const fileBytes = this.#unitsPerFile * U.bytes;
    for (let unit = from; unit < to; unit += this.#unitsPerFile - (unit % this.#unitsPerFile)) {
      const path = this.#path(unit);
      if (!this.#disk.exists(path)) return true;
      if (path !== this.#path(to - 1) && this.#disk.size(path) < fileBytes) return true;
    }
    return false;
  }

  /**
   * Marks the queue as damaged, so that the broker rebuilds it at the next start. Returns false if the queue was already marked
   * or has no files.
   */
  distrust(): boolean {
    if (this.#disk.exists(this.#distrustPath) || !this.#disk.exists(this.dir)) return false;
    this.#disk.open(this.#distrustPath, 'createNew').close();
    this.#disk.syncDirectory(this.dir);
    return true;
  }

  get #distrustPath(): string {
    return join(this.dir, 'damaged');
  }

  /**
   * Lists the queue's files that index only messages that retention has deleted. The newest file is never listed, because its
   * size shows where the queue ends.
   */
  filesBelowFloor(): string[] {
    if (!this.#disk.exists(this.dir)) return [];
    const files = this.#disk.list(this.dir).filter((name) => /^\d{20}$/.test(name));
    const kept = this.#path(this.#min);
    return files
      .slice(0, -1)
      .map((name) => join(this.dir, name))
      .filter((path) => path < kept);
  }

  /**
   * Writes the units (index entries) that are only in memory to their files, and syncs the files if `sync` is set. Units appended
   * during the flush wait for the next flush. If a file is created, its parent folders are added to `folders`, and the caller
   * must sync them.
   */
  async flush(sync: boolean, folders: Set<string>, withChecksums: boolean): Promise<void> {
    const until = this.#max;
    for (let from = this.#flushed; from < until;) {
      assert(
        from >= this.#tailFrom,
        `units from ${from} of ${this.dir} were evicted from memory before they were written (I25)`,
      );
      const restarts = this.#restarts;
      const inFile = from % this.#unitsPerFile;
      const count = Math.min(until - from, this.#unitsPerFile - inFile);
      const at = (from - this.#tailFrom) * U.bytes;
      // Write from `#tail` without copying. Only a log replay can change these bytes, and the `#restarts` check detects a replay.
      const bytes = this.#tail.subarray(at, at + count * U.bytes);
      if (withChecksums) addTagChecksums(bytes, from);
      await this.#write({ path: this.#path(from), position: inFile * U.bytes, bytes, sync, folders });
      if (this.#restarts !== restarts) return;
      from += count;
      this.#flushed = from;
    }
    this.#shrink();
  }

  /** Marks the queue as deleted, so that reads return nothing and a flush in progress does not recreate the queue's files. */
  drop(): void {
    this.#dropped = true;
    this.#restarts += 1;
    this.#min = this.#max;
  }

  /** Frees the in-memory units (index entries), unless some of them have not been written to a file yet. */
  release(): void {
    if (this.dirty) return;
    this.#tail = Buffer.alloc(0);
    this.#tailFrom = this.#max;
  }

  async #write(write: UnitWrite): Promise<void> {
    try {
      await writeUnits(this.#disk, write, this.#writes++ === 0);
    } catch (error) {
      // Deleting a queue renames its folder, which can make a write in progress fail. Ignore the error in that case.
      if (!this.#dropped) throw error;
    }
  }

  #shrink(): void {
    // Units appended during the flush exist only in memory, so they must be kept.
    const kept = Math.min(Math.max(keptUnits, this.#max - this.#flushed), this.#max - this.#tailFrom);
    if (this.#tail.length <= 2 * kept * U.bytes) return;
    const at = (this.#max - kept - this.#tailFrom) * U.bytes;
    this.#tail = Buffer.from(this.#tail.subarray(at, at + kept * U.bytes));
    this.#tailFrom = this.#max - kept;
  }

  #grow(bytes: number): void {
    const larger = Buffer.alloc(Math.max(bytes, this.#tail.length * 2, firstTailUnits * U.bytes));
    this.#tail.copy(larger);
    this.#tail = larger;
  }

  /** Makes the queue start at `queueOffset` if it ends below that offset. Its earlier units (index entries) become unreadable. */
  skipTo(queueOffset: number): void {
    if (queueOffset <= this.#max) return;
    this.#restarts += 1;
    this.#tail = Buffer.alloc(0);
    this.#min = queueOffset;
    this.#max = queueOffset;
    this.#flushed = queueOffset;
    this.#tailFrom = queueOffset;
  }

  #restartAt(queueOffset: number): void {
    this.#restarts += 1;
    this.#max = queueOffset;
    this.#flushed = Math.min(this.#flushed, queueOffset);
    if (queueOffset >= this.#tailFrom) return;
    this.#tail = Buffer.alloc(0);
    this.#tailFrom = queueOffset;
  }

  #path(unit: number): string {
    const first = unit - (unit % this.#unitsPerFile);
    return join(this.dir, positionName(first * U.bytes));
  }

  #load(): void {
    if (!this.#disk.exists(this.dir)) return;
    const files = this.#disk.list(this.dir).filter((name) => /^\d{20}$/.test(name));
    const [first] = files;
    const last = files.at(-1);
    if (first === undefined || last === undefined) return;
    const whole = Math.floor(this.#disk.size(join(this.dir, last)) / U.bytes);
    const units = this.#withoutEmptyTail(join(this.dir, last), whole);
    // A crash can leave the queue's only file empty. The queue may start anywhere in that file, so the next append decides.
    if (units === 0 && first === last) return;
    this.#min = Number(first) / U.bytes;
    this.#max = Number(last) / U.bytes + units;
    this.#flushed = this.#max;
    this.#tailFrom = this.#max;
  }

  /**
   * Counts the units (index entries) in a file, excluding zero-filled units at its end. A crash can leave such units, because a
   * file's size can reach the disk before its data.
   */
  #withoutEmptyTail(path: string, whole: number): number {
    return withFile(this.#disk, path, 'read', (file) => {
      let count = whole;
      while (count > 0) {
        const some = Math.min(count, 1024);
        const bytes = file.read((count - some) * U.bytes, some * U.bytes);
        for (let i = some - 1; i >= 0; i--)
          if (bytes.readUInt32LE(i * U.bytes + U.size) > 0) return count - some + i + 1;
        count -= some;
      }
      return 0;
    });
  }
}
