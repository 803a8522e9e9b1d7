import { assert } from '../../errors/flotilla-error.ts';
import { isDiskError } from '../../runtime/disk-error.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { consumeQueueUnit as U } from '../format/layout.ts';
import { packRecord } from '../../model/message/pack/layout.ts';
import type { OffsetRange } from '../queue-files/queue-file.ts';
import { firstAtOrAbove, type FirstUnit } from './floor-search.ts';
import type { QueueRecord } from './index-journal.ts';
import { writeUnits, type UnitWrite } from './unit-file.ts';
import { UnitFolder, type FilePart, type IndexHome } from './unit-folder.ts';
import { addRecordChecksum, addTagChecksums, Units, writeMessageUnit, writePackUnits } from './units.ts';
import { messageView } from '../../model/message/message-record.ts';

const firstTailUnits = 8;
/** How many of a queue's newest index entries (units) stay in memory after a flush, so that caught-up consumers need no disk read. */
const keptUnits = 1024;
const noUnits = Buffer.alloc(0);
const origin: FirstUnit = { offset: 0, position: 0 };

/**
 * The index of one queue, with one entry (a unit) per message. Older units are in fixed-size files. The others are in memory, and
 * the index journal makes them durable. No file is kept open.
 */
export class ConsumeQueue {
  readonly topic: string;
  readonly queueId: number;
  /** Whether the broker must rebuild the queue at its next start. */
  isDistrusted = false;
  #wasRepaired = false;
  readonly #home: IndexHome;
  /** The newest units, for the queue offsets [#tailFrom, #max). */
  #tail: Buffer = noUnits;
  #tailFrom = 0;
  #max = 0;
  /** The units below this queue offset have been written to files. */
  #flushed = 0;
  /** The units from `#flushed` up to this queue offset are in the journal. */
  #journaled = 0;
  /** The first stored unit. */
  #start = origin;
  /** The first readable unit. It is ahead of `#start` while the log below the floor is being deleted. */
  #min = origin;
  /** The CommitLog floor that was last applied to this queue: the highest position passed to `advanceFloor`. */
  #floor = 0;
  /**
   * Whether a unit has been appended since startup. The first append discards any existing units with the same or a higher queue
   * offset, because after a crash those units may point to records that the log has lost.
   */
  #appended = false;
  /** Whether `skipTo` has discarded the units of a deleted topic. */
  #hasSkipped = false;
  /** The offset from which the files are needed, until `hasFiles` has checked them. */
  #unverifiedFrom: number | undefined;
  #lacksFiles = false;
  /** Incremented when units are replaced, so that a flush in progress can detect that it wrote stale units. */
  #restarts = 0;
  #dropped = false;
  #writes = 0;

  constructor(home: IndexHome, topic: string, queueId: number) {
    this.#home = home;
    this.topic = topic;
    this.queueId = queueId;
  }

  get maxOffset(): number {
    return this.#max;
  }
  /** The queue offset of the oldest retained message, or MAX_SAFE_INTEGER if the queue is empty and so has no known start. */
  get minOffset(): number {
    return this.#min.offset < this.#max ? this.#min.offset : Number.MAX_SAFE_INTEGER;
  }
  /** The offsets whose units are in files. */
  get inFiles(): OffsetRange {
    return { from: this.#start.offset, to: this.#flushed };
  }
  get unflushedBytes(): number {
    return (this.#max - this.#flushed) * U.bytes;
  }
  get memoryBytes(): number {
    return this.#tail.length;
  }
  get isDropped(): boolean {
    return this.#dropped;
  }
  /** Changes whenever units are replaced. */
  get revision(): number {
    return this.#restarts;
  }
  get isVerified(): boolean {
    return this.#unverifiedFrom === undefined;
  }
  /** The object is created on demand, because most queues of a large broker rarely use their files. */
  get folder(): UnitFolder {
    return new UnitFolder(this.#home, this);
  }

  /** Loads a queue that is not in the journal. */
  loadFiles(): void {
    const found = this.folder.inspect();
    if (found === undefined) return;
    this.#clearTail(found.to);
    this.#startAt(found.from, 0);
    this.isDistrusted = found.isDistrusted;
  }

  /** Applies the queue's next record from the journal. */
  restore(record: QueueRecord): void {
    const { from, units } = record;
    if (from === record.flushed) this.#clearTail(from);
    const at = (from - this.#tailFrom) * U.bytes;
    if (at + units.length > this.#tail.length) this.#grow(at + units.length);
    this.#tail.set(units, at);
    this.#max = from + units.length / U.bytes;
    this.#flushed = record.flushed;
    this.#startAt(record.start, record.startPosition);
    this.#hasSkipped = record.hasSkipped;
    this.isDistrusted = record.isDistrusted;
  }

  /**
   * Returns the queue's next record for the journal, which the caller must encode before the queue changes.
   * @param isWhole whether to repeat the units of earlier records
   * @param bytesMax limits the units that follow the files
   */
  takeRecord(isWhole: boolean, bytesMax: number): QueueRecord {
    const to = Math.min(this.#max, this.#flushed + Math.ceil(bytesMax / U.bytes));
    const from = isWhole ? this.#flushed : Math.max(this.#flushed, this.#journaled);
    this.#journaled = to;
    return {
      kind: 'queue',
      topic: this.topic,
      isDistrusted: this.isDistrusted,
      hasSkipped: this.#hasSkipped,
      queueId: this.queueId,
      start: this.#start.offset,
      startPosition: this.#start.position,
      flushed: this.#flushed,
      from,
      units: this.#slice(from, to),
    };
  }

  /**
   * Adds a unit for the message record that starts at byte `at` of `data` and is stored at the CommitLog position `recordOffset`.
   * When the log is replayed, the new unit replaces the existing unit with the same queue offset.
   */
  append(recordOffset: number, data: Buffer, at: number, withChecksum: boolean): void {
    const unit = this.#reserve(messageView.queueOffset(data, at), 1, recordOffset);
    writeMessageUnit(this.#tail, unit, data, at);
    if (withChecksum) addRecordChecksum(this.#tail, unit, data, at);
  }

  /** Adds a unit for each message of a pack. All of these units point to the one record that stores the pack. */
  appendPack(recordOffset: number, pack: Buffer): void {
    const count = pack.readUInt32LE(packRecord.count);
    const first = this.#reserve(messageView.queueOffset(pack, 0), count, recordOffset);
    writePackUnits(this.#tail, first, pack);
  }

  /** Reserves `count` units in `#tail`, sets the first one's position, and returns its byte offset. */
  #reserve(queueOffset: number, count: number, position: number): number {
    if (this.#max === 0) this.skipTo(queueOffset);
    if (queueOffset !== this.#max) this.#replaceFrom(queueOffset);
    this.#appended = true;
    if (queueOffset <= this.#min.offset) this.#min = { offset: queueOffset, position };
    if (queueOffset <= this.#start.offset) this.#start = this.#min;
    const at = (queueOffset - this.#tailFrom) * U.bytes;
    if (at + count * U.bytes > this.#tail.length) this.#grow(at + count * U.bytes);
    this.#max = Math.max(this.#max, queueOffset + count);
    writeU64(this.#tail, at + U.offset, position);
    return at;
  }

  #replaceFrom(queueOffset: number): void {
    assert(
      queueOffset < this.#max,
      `queue offset ${queueOffset} leaves a gap in ${this.topic}/${this.queueId}, which ends at ${this.#max} (I25)`,
    );
    this.#restarts += 1;
    if (queueOffset < this.#tailFrom) this.#clearTail(queueOffset);
    if (!this.#appended) this.#max = queueOffset;
    this.#flushed = Math.min(this.#flushed, queueOffset);
    this.#journaled = Math.min(this.#journaled, queueOffset);
  }

  /** Makes the queue start at `queueOffset` if it ends below that offset. Its earlier units become unreadable. */
  skipTo(queueOffset: number): void {
    if (queueOffset <= this.#max) return;
    this.#hasSkipped = this.#max > 0;
    this.#clearTail(queueOffset);
    this.#startAt(queueOffset, 0);
  }

  /** Returns up to `maxUnits` units starting at queue offset `from`, or undefined if they must be read from disk. */
  readMemory(from: number, maxUnits: number): Units | undefined {
    const end = Math.min(this.#max, from + maxUnits);
    if (from < this.#min.offset || from >= end) return new Units(from, noUnits);
    return from < this.#tailFrom ? undefined : new Units(from, Buffer.from(this.#slice(from, end)));
  }

  /** Returns the place of up to `maxUnits` units that are not in memory. It stops at the end of the file. */
  filePart(from: number, maxUnits: number): FilePart {
    return this.folder.part(from, Math.min(this.#tailFrom, from + maxUnits));
  }

  /**
   * Hides the units that point to records below a CommitLog position. Returns false if the units are too damaged to find the first
   * one to keep. A file is read only if the position has passed the queue's first message.
   *
   * After damage or a disk error, the queue may keep units of deleted records. Reading those records returns nothing.
   * @param isJournaled whether the journal records the queue's start, so that a missing unit after it proves damage
   */
  advanceFloor(position: number, isJournaled: boolean): boolean {
    if (position <= this.#floor) return true;
    this.#floor = position;
    if (position <= this.#min.position || this.#min.offset >= this.#max) return true;
    // A repair does not rewrite the units of deleted messages.
    const isContiguous = isJournaled && this.#min.position > 0 && !this.isDistrusted;
    let refused = false;
    // Retry, because positions have no checksums and a disk may return wrong bytes once.
    for (let attempt = 0; attempt < 3; attempt++) {
      try {
        const first = this.#firstAtOrAbove(position, isContiguous);
        if (first === undefined) continue;
        this.#min = first;
        return true;
      } catch (error) {
        if (!isDiskError(error)) throw error;
        refused = true;
      }
    }
    return refused;
  }

  #firstAtOrAbove(floor: number, isContiguous: boolean): FirstUnit | undefined {
    const [from, tailFrom, to] = [this.#min.offset, this.#tailFrom, this.#max];
    const inTail = (unit: number): number => readU64(this.#tail, (unit - tailFrom) * U.bytes + U.offset);
    if (from >= tailFrom || (tailFrom < to && inTail(tailFrom) < floor))
      return firstAtOrAbove(floor, { from: Math.max(from, tailFrom), to }, inTail);
    // The search would take missing units for those of deleted messages.
    if (!this.hasFiles()) return undefined;
    return this.folder.withPositions((inFile) =>
      firstAtOrAbove(floor, { from, to, isContiguous }, (unit) =>
        unit < tailFrom ? inFile(unit) : inTail(unit),
      ),
    );
  }

  /**
   * Discards the units that `advanceFloor` has hidden. Returns the files to delete, or undefined if nothing has changed.
   * @param isJournaled whether the journal records the queue's end, so that the hidden units need never reach a file
   */
  trim(isJournaled: boolean): readonly string[] | undefined {
    if (this.#start === this.#min) return undefined;
    const { offset } = (this.#start = this.#min);
    if (isJournaled && offset > this.#flushed) {
      this.#flushed = offset;
      this.release();
    }
    return offset < this.#home.unitsPerFile ? [] : this.folder.filesBelow(offset);
  }

  /** Whether the queue's bounds include the offsets [from, to) that a checkpoint needs. `hasFiles` then checks their files. */
  covers(from: number, to: number): boolean {
    this.#unverifiedFrom = from < Math.min(to, this.#flushed) ? from : undefined;
    if (from >= to) return true;
    // The journal can be ahead of the checkpoint. The replay then deletes the topic whose units were skipped.
    const isObsolete = this.#hasSkipped && this.#start.offset > to;
    return !this.isDistrusted && this.#max >= to && (this.#start.offset <= from || isObsolete);
  }

  /** Whether the needed files exist and are long enough. Only the first call after `covers` reads them, up to the offset `to`. */
  hasFiles(to = Infinity): boolean {
    if (this.#unverifiedFrom !== undefined) {
      const from = Math.max(this.#unverifiedFrom, this.#start.offset);
      this.#lacksFiles = this.folder.lacks(from, Math.min(to, this.#flushed));
      this.#unverifiedFrom = undefined;
    }
    return !this.#lacksFiles;
  }

  /**
   * Forgets what was derived from the files before they were repaired. A queue that needed a second repair stays marked as damaged,
   * so that damage which no repair can fix leads to a rebuild instead of endless repairs.
   */
  markRepaired(): void {
    if (this.isDistrusted && !this.#wasRepaired) {
      this.folder.clearDistrusted();
      this.isDistrusted = false;
      this.#wasRepaired = true;
    }
    this.#lacksFiles = false;
    this.#floor = 0;
    this.#startAt(this.#start.offset, 0);
  }

  /**
   * Writes the units that are not in files yet, and syncs the files if `sync` is set. Units appended during the flush wait for the
   * next flush. If a file is created, its parent folders are added to `folders`, and the caller must sync them.
   */
  async flush(sync: boolean, folders: Set<string>, withChecksums: boolean): Promise<void> {
    const until = this.#max;
    while (this.#flushed < Math.min(until, this.#max) && !this.#dropped) {
      const [from, restarts] = [this.#flushed, this.#restarts];
      const part = this.folder.part(from, Math.min(until, this.#max));
      const to = from + part.bytes / U.bytes;
      // Write from `#tail` without copying. Only a log replay can change these bytes, and the `#restarts` check detects a replay.
      const bytes = this.#slice(from, to);
      if (withChecksums) addTagChecksums(bytes, from);
      await this.#write({ ...part, bytes, sync, folders });
      if (this.#restarts === restarts) this.#flushed = Math.max(this.#flushed, to);
    }
    const keptFrom = Math.max(this.#tailFrom, Math.min(this.#flushed, this.#max - keptUnits));
    if (this.#tail.length > 2 * (this.#max - keptFrom) * U.bytes) this.#keepFrom(keptFrom);
  }

  /** Marks the queue as deleted, so that reads return nothing and a flush in progress does not recreate the queue's files. */
  drop(): void {
    this.#dropped = true;
    this.#clearTail(0);
  }

  /** Frees the memory of the units that are in files. */
  release(): void {
    this.#keepFrom(this.#flushed);
  }

  async #write(write: UnitWrite): Promise<void> {
    try {
      await writeUnits(this.#home.disk, write, this.#writes++ === 0);
    } catch (error) {
      // Deleting a queue renames its folder, which can make a write in progress fail. Ignore the error in that case.
      if (!this.#dropped) throw error;
    }
  }

  #slice(from: number, to: number): Buffer {
    assert(from >= this.#tailFrom, 'units were evicted from memory before they were written (I25)');
    return this.#tail.subarray((from - this.#tailFrom) * U.bytes, (to - this.#tailFrom) * U.bytes);
  }

  /** Avoids `Buffer.from`, whose small results would each keep a whole pooled buffer alive. */
  #keepFrom(from: number): void {
    const kept = this.#slice(from, this.#max);
    this.#tail = kept.length === 0 ? noUnits : Buffer.alloc(kept.length, kept);
    this.#tailFrom = from;
  }

  #grow(bytes: number): void {
    const larger = Buffer.alloc(Math.max(bytes, this.#tail.length * 2, firstTailUnits * U.bytes));
    larger.set(this.#tail);
    this.#tail = larger;
  }

  /** Makes the queue end at an offset, with no units in memory. */
  #clearTail(end: number): void {
    this.#restarts += 1;
    this.#tail = noUnits;
    this.#tailFrom = end;
    this.#flushed = end;
    this.#max = end;
  }

  #startAt(offset: number, position: number): void {
    this.#start = { offset, position };
    this.#min = this.#start;
  }
}
