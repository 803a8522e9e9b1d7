import { buggify } from '../../marks/buggify.ts';
import { toIndex, toTerm } from '../../raft/core/types.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Disk } from '../../runtime/disk.ts';
import { paths } from '../format/paths.ts';
import { replaceFloor, writeFloor } from './floor-file.ts';
import { SegmentWriter } from './segment-writer.ts';
import { setAside } from '../repair/set-aside.ts';
import { flushMarkSlots, hardStateSlots, SlotWriter } from '../format/slots.ts';
import {
  decodeFlushMark,
  decodeHardState,
  decodeSavedCounters,
  encodeFlushMark,
  encodeHardState,
  type FlushMark,
  type HardState,
} from '../format/state-files.ts';
import { counter, opKind, syncTimesOf, type WriterOp, type WriterStart } from './writer-port.ts';

/** Limits the bytes that the log writer writes before it syncs. Operations beyond this limit wait for the next sync. */
export const groupBytesMax: number = 4 * 1024 * 1024;
/** After this long without a write, the log writer performs the syncs that it has deferred. See `LogExecutor.idle`. */
export const idleSyncMs = 200;
/** With `page-cache` durability, the longest time that written data stays unsynced while writes keep arriving. */
const lazySyncMs = 500;
/**
 * The minimum interval between writes of the flush mark, the file that records how far the log is synced. Updating that file
 * after every data sync would make log writes about 20 percent more expensive. An outdated flush mark is safe, because recovery
 * still scans and verifies the entries after it.
 */
const markEveryMs = 20;
/** The longest time that an update of the flush mark file stays unsynced while writes keep arriving. */
const markSyncMs = 1000;
/** On a slow disk, a sync that no write needs is deferred for this many times the duration of a sync, so that it rarely delays one. */
export const deferralFactor = 8;

interface LogExecutorDeps {
  readonly disk: Disk;
  readonly clock: Clock;
  /** The writer's statistics, indexed by the values of `counter`. The executor updates all of them except `writtenSeq` and `allSyncs`. */
  readonly counters: Float64Array;
  readonly onRolled: (base: number) => void;
  readonly onFloor: (position: number) => void;
  /** Starts a sync of the flush mark file in another thread. Used only on a slow disk. @default the executor waits for that sync */
  readonly syncMarkInBackground?: () => void;
}

/**
 * Executes the log's storage operations in order, with synchronous I/O. Operations that share one sync form a write group. For
 * each write group, the caller must call `execute` for every operation, then `writeRun`, and then `finish`, which makes the write
 * group durable. If any method throws, the log is unusable (S15).
 */
export class LogExecutor {
  readonly #start: WriterStart;
  readonly #clock: Clock;
  readonly #counters: Float64Array;
  readonly #segments: SegmentWriter;
  readonly #hardSlots: SlotWriter;
  readonly #markSlots: SlotWriter;
  #hard: HardState;
  /**
   * Whether the second copy of the Raft term and vote is synced. The hard state file stores two copies, and syncs the second
   * lazily.
   */
  #hardCopied = true;
  #truncFromOpen = Number.MAX_SAFE_INTEGER;
  /**
   * The next value for the flush mark file, which records how far the log is durable. It describes the last entry written, and
   * may be saved only after that entry is synced. The object is updated in place, because every batch changes it.
   */
  readonly #mark: { -readonly [field in keyof FlushMark]: FlushMark[field] };
  #markWritten = true;
  /** The time of the oldest unsynced write to the flush mark file, or undefined if that file is synced. */
  #markUnsyncedSince: number | undefined;
  /** Whether the latest sync of the flush mark file was left to another thread. */
  #isMarkSyncDelegated = false;
  #markedAtMs = Number.NEGATIVE_INFINITY;
  #lazySince = 0;
  #damaged: WriterStart['damaged'];
  /**
   * The lowest log index that may be written to the flush mark file, or 0 if there is no limit. After log damage, that file
   * records the last entry that this broker may have acknowledged. Writing a lower index would erase that record (S14).
   */
  #markIndexMin: number;
  readonly #disk: Disk;
  readonly #onFloor: (position: number) => void;
  readonly #syncMarkInBackground: (() => void) | undefined;
  #runData: Buffer = Buffer.alloc(0);
  #runStart = 0;
  #runBytes = 0;
  #runPosition = 0;

  constructor(start: WriterStart, deps: LogExecutorDeps) {
    const { disk, clock, counters, onRolled, onFloor } = deps;
    const { dir, segmentBytes, hardState, mark, skipFsync } = start;
    this.#start = start;
    this.#clock = clock;
    this.#damaged = start.damaged;
    this.#counters = counters;
    this.#disk = disk;
    this.#onFloor = onFloor;
    this.#syncMarkInBackground = deps.syncMarkInBackground;
    this.#markIndexMin = start.markIndexMin;
    this.#hard = decodeHardState(Buffer.from(hardState.payload));
    this.#mark = decodeFlushMark(Buffer.from(mark.payload));
    this.#noteSynced();
    this.#hardSlots = new SlotWriter(disk.open(paths.hardState(dir), 'write'), hardStateSlots, hardState.seq);
    this.#markSlots = new SlotWriter(disk.open(paths.flushMark(dir), 'write'), flushMarkSlots, mark.seq);
    const syncTimes = syncTimesOf(counters);
    this.#segments = new SegmentWriter({
      disk,
      dir,
      segmentBytes,
      sync: !skipFsync,
      clock,
      onSync: (ms) => {
        this.#count(counter.syncs, 1);
        counters[counter.lastSyncMs] = ms;
        syncTimes.add(ms);
      },
      onRoll: onRolled,
    });
  }

  /**
   * Executes one storage operation. Its data starts at offset `start` of `op.data` and has the length `bytes`. The caller may
   * reuse the `op` object immediately, but must not modify the data until it has called `writeRun`.
   */
  execute(op: WriterOp, start: number, bytes: number): void {
    switch (op.kind) {
      case opKind.data:
        this.#setDamagedAside();
        this.#data(op, start, bytes);
        break;
      case opKind.seal:
        this.#setDamagedAside();
        this.writeRun();
        this.#segments.seal(op.data.subarray(start, start + bytes), op.position);
        this.#count(counter.bytes, bytes);
        break;
      case opKind.hardState:
        this.#saveHardState(op, start, bytes);
        break;
      case opKind.counters:
        this.#hard = { ...this.#hard, counters: decodeSavedCounters(op.data.subarray(start, start + bytes)) };
        this.#writeHard();
        break;
      case opKind.truncate:
        this.#setDamagedAside();
        this.writeRun();
        this.#truncate(op);
        break;
      case opKind.claim:
        this.#claim(op, op.data.subarray(start, start + bytes));
        break;
      case opKind.recovered:
        this.#recovered(op, op.data.subarray(start, start + bytes));
        break;
      case opKind.floor:
        this.#advanceFloor(op, start, bytes);
        break;
      case opKind.replace:
        this.writeRun();
        this.#replace(op, start, bytes);
        break;
      case opKind.rewriteSlots:
        this.#rewriteSlots(op.data.subarray(start, start + bytes));
        break;
      case opKind.idle:
        this.writeRun();
        this.idle();
        break;
      default:
        break;
    }
  }

  /** Writes the pending data to the segment file. `execute` collects the data of adjacent operations, so that one write is enough. */
  writeRun(): void {
    if (this.#runBytes === 0) return;
    const run = this.#runData.subarray(this.#runStart, this.#runStart + this.#runBytes);
    this.#segments.write(run, this.#runPosition);
    this.#count(counter.bytes, this.#runBytes);
    this.#runBytes = 0;
  }

  /**
   * Syncs the data of the executed operations, unless `page-cache` durability defers the sync. The flush mark, which records how
   * far the log is durable, advances only after the data is synced (S13).
   */
  finish(): void {
    if (this.#start.syncData) this.#segments.sync();
    else this.#lazySync();
    this.#markSynced();
    this.#count(counter.groups, 1);
  }

  /**
   * Performs the syncs that are deferred under load: the log data (with `page-cache` durability), the flush mark file, and the
   * second copy of the Raft term and vote.
   */
  idle(): void {
    this.#segments.sync();
    this.#noteSynced();
    this.#syncMark();
    this.#syncHardCopy();
  }

  /** Syncs everything and closes the files. */
  close(): void {
    this.idle();
    this.release();
  }

  /** Closes the files without syncing them. After a failure, the caller must use this method instead of `close`. */
  release(): void {
    this.#segments.close();
    this.#hardSlots.close();
    this.#markSlots.close();
  }

  /**
   * Adds an operation's data to the pending file write, so that adjacent data is written in one call. If the new data is not
   * adjacent to the pending data, writes the pending data first.
   */
  #data(op: WriterOp, start: number, bytes: number): void {
    const joins =
      op.data === this.#runData &&
      start === this.#runStart + this.#runBytes &&
      op.position === this.#runPosition + this.#runBytes &&
      op.position % this.#start.segmentBytes !== 0;
    if (!joins) {
      this.writeRun();
      this.#runData = op.data;
      this.#runStart = start;
      this.#runPosition = op.position;
    }
    this.#runBytes += bytes;
    if (op.index > 0) this.#remember(op);
  }

  #remember(op: WriterOp): void {
    const mark = this.#mark;
    mark.truncEpoch = this.#hard.truncEpoch;
    mark.index = toIndex(op.index);
    mark.term = toTerm(op.term);
    mark.end = op.end;
    mark.commit = toIndex(op.commit);
    op.chain.copy(mark.chain);
    this.#markWritten = false;
  }

  /**
   * Moves the damaged end of the log to the quarantine folder, to make room for the leader's entries. First records the index of
   * the last damaged entry in the flush mark file. The broker must remember that index across restarts, because it must not vote
   * for a candidate that lacks the entry.
   */
  #setDamagedAside(): void {
    const damaged = this.#damaged;
    if (damaged === undefined) return;
    this.#damaged = undefined;
    this.#markSlots.write(Buffer.from(damaged.claim));
    this.#markSlots.sync();
    const { dir, segmentBytes } = this.#start;
    setAside({ disk: this.#disk, dir }, damaged.position, segmentBytes);
    this.#segments.truncate(damaged.position);
  }

  /**
   * Records in the flush mark file that this broker acknowledged entry `index`, which its log has since lost. After a restart,
   * recovery compares that file with the log, and so detects the loss again.
   */
  #claim({ index, term }: WriterOp, mark: Buffer): void {
    if (mark.length > 0) return this.#claimInPlace(mark);
    if (index <= this.#mark.index) return;
    this.#setDamagedAside();
    this.writeRun();
    this.#segments.sync();
    this.#markIndexMin = index;
    const { truncEpoch } = this.#hard;
    this.#markSlots.write(
      encodeFlushMark({ ...this.#mark, truncEpoch, index: toIndex(index), term: toTerm(term) }),
    );
    if (!this.#start.skipFsync) this.#markSlots.sync();
  }

  /** Records a claim while recovery continues. The damaged end of the log stays in place, because it is being repaired (R74). */
  #claimInPlace(mark: Buffer): void {
    this.#markSlots.write(Buffer.from(mark));
    if (!this.#start.skipFsync) this.#markSlots.sync();
  }

  /** Continues after the entries that recovery has verified and synced since startup. No segment has been written yet (R74). */
  #recovered(op: WriterOp, claim: Buffer): void {
    this.#damaged = claim.length === 0 ? undefined : { position: op.end, claim: Buffer.from(claim) };
    this.#markIndexMin = op.extra;
    this.#remember(op);
    this.#noteSynced();
    // While the log is corrupt, the stored mark is the record of the lost entries (S14).
    this.#markWritten = op.extra > 0;
    this.#syncMark();
  }

  #saveHardState(op: WriterOp, start: number, bytes: number): void {
    const vote = op.extra === 1 ? op.data.toString('utf8', start, start + bytes) : undefined;
    this.#hard = { ...this.#hard, term: toTerm(op.term), vote };
    this.#writeHard();
  }

  #writeHard(): void {
    this.#hardSlots.write(encodeHardState(this.#hard));
    if (!this.#start.skipFsync) this.#hardSlots.sync();
    this.#hardSlots.copy();
    this.#hardCopied = false;
  }

  #syncHardCopy(): void {
    if (this.#hardCopied) return;
    if (!this.#start.skipFsync) this.#hardSlots.sync();
    this.#hardCopied = true;
  }

  /**
   * Truncates the log, after first recording the truncation in the hard state file (S12). The flush mark file may still list the
   * truncated entries as synced. Without the record, recovery after a crash would report those entries as lost.
   */
  #truncate(op: WriterOp): void {
    // Only its own sync lets the executor forget an old truncation, which would otherwise weaken the flush mark (S14).
    if (this.#isMarkSyncDelegated) this.idle();
    this.#truncFromOpen = Math.min(this.#truncFromOpen, op.extra);
    this.#hard = {
      ...this.#hard,
      truncEpoch: this.#hard.truncEpoch + 1,
      truncFrom: toIndex(this.#truncFromOpen),
    };
    this.#writeHard();
    this.#segments.truncate(op.position);
    this.#remember(op);
    this.#noteSynced();
  }

  /** Saves the new floor durably, and only then deletes the segments below it (S9). */
  #advanceFloor(op: WriterOp, start: number, bytes: number): void {
    this.#writeFloor(op.data.subarray(start, start + bytes), false);
    this.#segments.removeBelow(op.position);
    this.#onFloor(op.position);
  }

  /**
   * Replaces the whole log with an empty log that starts at a floor. The floor file is written twice. The first write marks the
   * old segments as obsolete, so that recovery deletes any that remain. The second write confirms that all old segments are
   * deleted.
   */
  #replace(op: WriterOp, start: number, bytes: number): void {
    const floor = op.data.subarray(start, start + bytes);
    this.#writeFloor(floor, true);
    this.#segments.removeAll();
    this.#damaged = undefined;
    this.#markIndexMin = 0;
    this.#remember(op);
    this.#noteSynced();
    this.#syncMark();
    this.#writeFloor(floor, false);
    this.#onFloor(op.position);
  }

  #writeFloor(payload: Buffer, replacing: boolean): void {
    writeFloor({ disk: this.#disk, dir: this.#start.dir }, payload, replacing);
  }

  #rewriteSlots(floor: Buffer): void {
    const [disk, { dir }] = [this.#disk, this.#start];
    this.writeRun();
    this.idle();
    replaceFloor({ disk, dir }, floor);
    this.#hardSlots.replace(disk, paths.hardState(dir), encodeHardState(this.#hard));
    // While the log lacks acknowledged entries, only the file has the record of them (S14).
    if (this.#damaged === undefined && this.#mark.index >= this.#markIndexMin)
      this.#markSlots.replace(disk, paths.flushMark(dir), encodeFlushMark(this.#mark));
  }

  /**
   * Advances the flush mark file, which records how far the log is durable, at most once per `markEveryMs`. Does nothing while
   * any written data is unsynced, which is common with `page-cache` durability.
   */
  #markSynced(): void {
    if (this.#segments.dirty) return;
    this.#noteSynced();
    const now = this.#clock.monotonicMs();
    if (now - this.#markedAtMs >= markEveryMs && !buggify('lateMark')) this.#writeMark();
    const deferMs = Math.max(markSyncMs, deferralFactor * (this.#counters[counter.lastSyncMs] ?? 0));
    if (now - (this.#markUnsyncedSince ?? now) < deferMs) return;
    if (deferMs === markSyncMs || this.#syncMarkInBackground === undefined) return this.#syncMark();
    // The file still counts as unsynced, because the executor does not learn when that sync ends.
    this.#markUnsyncedSince = now;
    this.#isMarkSyncDelegated = true;
    this.#syncMarkInBackground();
  }

  #noteSynced(): void {
    this.#counters[counter.syncedIndex] = this.#mark.index;
  }

  #writeMark(): void {
    if (this.#markWritten || this.#mark.index < this.#markIndexMin) return;
    this.#markSlots.write(encodeFlushMark(this.#mark));
    this.#markedAtMs = this.#clock.monotonicMs();
    this.#markWritten = true;
    this.#markUnsyncedSince ??= this.#markedAtMs;
  }

  #syncMark(): void {
    this.#writeMark();
    if (this.#markUnsyncedSince === undefined) return;
    if (!this.#start.skipFsync) this.#markSlots.sync();
    this.#markUnsyncedSince = undefined;
    this.#isMarkSyncDelegated = false;
    // Forget the earlier truncations. Recovery needs them only to correct an outdated flush mark, and the synced one is current.
    this.#truncFromOpen = Number.MAX_SAFE_INTEGER;
  }

  #lazySync(): void {
    const now = this.#clock.monotonicMs();
    if (!this.#segments.dirty) this.#lazySince = now;
    else if (now - this.#lazySince >= lazySyncMs) {
      this.#segments.sync();
      this.#lazySince = this.#clock.monotonicMs();
    }
  }

  #count(which: number, more: number): void {
    this.#counters[which] = (this.#counters[which] ?? 0) + more;
  }
}
