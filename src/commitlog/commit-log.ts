import { pin, unpin } from '../bytes/slabs.ts';
import { assert } from '../errors/flotilla-error.ts';
import type { SavedCounters } from '../raft/core/disk-counter.ts';
import {
  type EntryKind,
  type Floor,
  type GroupConfig,
  type Index,
  type NodeId,
  type RecoveredLog,
  type RestoredState,
  type Seq,
  type Term,
  toIndex,
} from '../raft/core/types.ts';
import type { BatchDraft, BatchInfo, RaftLog } from '../raft/driver/raft-log.ts';
import { chainAt, frameBatch, parseBatches } from './format/batch.ts';
import { batchBytesMax, segmentBase } from './format/geometry.ts';
import { batchHeader } from './format/layout.ts';
import type { Boundary, LogEnd } from './read/log-facts.ts';
import { LogReads, type StoredBytes } from './read/log-reads.ts';
import { LogRepair } from './repair/log-repair.ts';
import { withFormat, type IdentityFile } from './open/identity.ts';
import { isLater } from '../raft/core/log/entry-order.ts';
import type { EntryName } from './open/claim.ts';
import { TailRecovery, type TailSource } from './open/tail-recovery.ts';
import {
  commitHintOf,
  openLog,
  recoveredLog,
  recoveredOp,
  type CommitLogOptions,
  type OpenedLog,
} from './open/open-log.ts';
import { encodeConfigRecord, encodeTermStartRecord, singleRecordDraft } from './format/record.ts';
import { FloorMover } from './floor/floor-mover.ts';
import { decodeSeedOffer } from './floor/seed-payload.ts';
import type { EntryPlace } from './read/sparse-index.ts';
import { BatchPlacer } from './write/batch-placer.ts';
import { SegmentSeals } from './write/segment-seals.ts';
import { dataFormats } from '../model/data-formats.ts';
import { encodeFloor, encodeFlushMark, encodeSavedCounters, type LogFloor } from './format/state-files.ts';
import { TailCache } from './read/tail-cache.ts';
import { emptyOp, opKind, type LogWriterPort } from './write/writer-port.ts';

/** The current end of the log, and write statistics since the log was opened. */
interface CommitLogStats {
  readonly lastIndex: number;
  readonly endPosition: number;
  /** The number of bytes that are queued for writing and are not durable yet. */
  readonly pendingBytes: number;
  readonly writtenBytes: number;
  readonly groups: number;
  readonly syncs: number;
  readonly syncTimes: LogWriterPort['syncTimes'];
}

/** The Raft log on disk. The log is also the message store, so each replica writes a message only once. */
export class CommitLog implements RaftLog, AsyncDisposable {
  identity: IdentityFile;
  readonly restored: RestoredState;
  readonly repair: LogRepair;
  readonly placer: BatchPlacer;
  onWritten: (seq: Seq) => void = () => undefined;
  onFailed: (error: Error) => void = () => undefined;

  readonly #opened: OpenedLog;
  readonly #home: CommitLogOptions;
  readonly #segmentBytes: number;
  readonly #cache: TailCache;
  readonly #writer: LogWriterPort;
  readonly #reads: LogReads;
  readonly #seals: SegmentSeals;
  readonly #floor: FloorMover;
  /** The appends that are not durable yet. `data` is pinned for the writer, and `end` is the CommitLog position after it. */
  #unwritten: { readonly seq: number; readonly data: Buffer; end: number }[] = [];
  #commit: Index;
  /** The index of the last entry that this broker acknowledged and then lost. It is kept to avoid logging the same loss twice. */
  #claimed: number;
  /** Set while recovery continues behind damage. The log must not be changed during that time (R74). */
  #tail: TailRecovery | undefined;
  /** The last entry that the log may have lost, if recovery has given up. */
  #recoveredClaim: EntryName | undefined;

  private constructor(options: CommitLogOptions, opened: OpenedLog) {
    this.#opened = opened;
    this.#segmentBytes = options.segmentBytes;
    this.identity = opened.identity;
    this.#home = options;
    this.restored = opened.restored;
    this.#floor = new FloorMover(options, opened.logger, opened.floor);
    this.#commit = opened.floor.index;
    this.#claimed = opened.restored.faulty?.claimedLast ?? 0;
    this.#cache = new TailCache(options.cacheBytes);
    const parts = { opened, cache: this.#cache };
    this.#reads = new LogReads(options, parts, (position) => this.repair.suspect(position));
    this.repair = new LogRepair({
      ...options,
      logger: opened.logger,
      facts: opened.facts,
      reads: this.#reads,
      commit: () => this.#commit,
      onFailed: (error) => this.#failed(error),
    });
    this.placer = new BatchPlacer(opened.facts, () => this.floor.config);
    this.#seals = new SegmentSeals(options, opened.facts, opened.logger);
    this.#writer = options.writer(opened.writerStart, {
      onWritten: (seq) => this.#written(seq),
      onRolled: (base) => this.#seals.save(base),
      onFloor: (position) => this.#floor.durable(position),
      onFailed: (error) => this.#failed(error),
    });
  }

  /**
   * Locks the data directory and recovers its log, or formats the directory if it is empty.
   * @throws FlotillaError DATA_DIR_IN_USE, CONFIG_INVALID (identity mismatch), DATA_CORRUPT (hard state unreadable)
   */
  static async open(options: CommitLogOptions): Promise<CommitLog> {
    return new CommitLog(options, await openLog(options));
  }

  /**
   * Continues the recovery of a log that was corrupt at startup, and returns false if the log was not. The caller must not append,
   * truncate or install a floor until `onEnded` is called.
   * @param applied the last entry that the replicated state includes. The log stays corrupt until it has that entry
   */
  recoverTail(source: TailSource, applied: Index, onEnded: (log: RecoveredLog) => void): boolean {
    const { unfinished, facts, logger } = this.#opened;
    if (unfinished === undefined) return false;
    const onFailed = (error: Error): void => this.#failed(error);
    this.#tail = new TailRecovery({
      ...this.#home,
      ...unfinished,
      facts,
      logger,
      reads: this.#reads,
      onRepaired: () => this.repair.countRecovered(),
      onFailed,
    });
    this.#tail.start(source, applied, (recovered) => {
      const log = recoveredLog(recovered);
      this.#tail = undefined;
      this.#recoveredClaim = log.faulty && recovered.claimed;
      this.#claimed = log.faulty?.claimedLast ?? 0;
      this.#reads.lostUpTo(this.#claimed);
      this.#writer.push(recoveredOp(recovered, unfinished.hard));
      onEnded({
        commitHint: commitHintOf(recovered, Math.max(applied, unfinished.markedCommit)),
        ...log,
      });
    });
    return true;
  }

  useFormat(format: number): void {
    if (format > this.identity.format) this.identity = withFormat(this.#home, this.identity, format);
  }

  get floor(): LogFloor {
    return this.#floor.floor;
  }

  get floorMoving(): boolean {
    return this.#floor.moving;
  }

  /** The index of the last entry synced to disk. It can lag behind `onWritten`, because `page-cache` durability defers syncs. */
  get syncedIndex(): Index {
    return toIndex(this.#writer.counterValue('syncedIndex'));
  }

  get completedSyncs(): number {
    return this.#writer.counterValue('allSyncs');
  }

  /** Returns the positions that retention can move the floor to: the start of each segment except the oldest, in log order. */
  boundaries(): readonly Boundary[] {
    return this.#opened.facts.boundaries();
  }

  /** Returns the size of the retained entries between two positions. Segments can end early, so this is not `to - from`. */
  bytesBetween(from: number, to: number): number {
    return this.#opened.facts.bytesBetween(from, to);
  }

  /** The maximum size in bytes of a batch (one Raft entry), including the batch header. */
  get batchBytesMax(): number {
    return batchBytesMax(this.#segmentBytes);
  }

  /** The maximum total size in bytes of the records in one batch (one Raft entry). */
  get recordBytesMax(): number {
    return this.batchBytesMax - batchHeader.bytes;
  }

  get stats(): CommitLogStats {
    const { last } = this.#opened.facts;
    return {
      lastIndex: last.index,
      endPosition: last.end,
      pendingBytes: this.#writer.pendingBytes,
      writtenBytes: this.#writer.counterValue('bytes'),
      groups: this.#writer.counterValue('groups'),
      syncs: this.#writer.counterValue('syncs'),
      syncTimes: this.#writer.syncTimes,
    };
  }

  saveHardState(seq: Seq, state: { term: Term; vote: NodeId | undefined }): void {
    this.#writer.push({
      ...emptyOp,
      kind: opKind.hardState,
      seq,
      data: Buffer.from(state.vote ?? ''),
      term: state.term,
      extra: state.vote === undefined ? 0 : 1,
    });
  }

  saveCounters(seq: Seq, counters: SavedCounters): void {
    this.#writer.push({ ...emptyOp, kind: opKind.counters, seq, data: encodeSavedCounters(counters) });
  }

  canReplace(replacement: BatchInfo): boolean {
    const { index } = replacement;
    if (index > this.#opened.facts.last.index || this.#reads.ends.prepare(toIndex(index - 1))) return true;
    this.repair.repairBefore(replacement);
    return false;
  }

  /** Removes entry `from` and all later entries. Reads stop seeing them at once, before the files are truncated (S20). */
  truncate(seq: Seq, from: Index): void {
    const { facts } = this.#opened;
    assert(
      from > this.#commit,
      `truncating at ${from} would remove committed entries up to ${this.#commit} (I5)`,
    );
    const last = from > facts.last.index ? facts.last : this.#reads.ends.of(toIndex(from - 1));
    facts.cut(from, last);
    this.#cache.cut(from);
    this.#reads.cut(last);
    this.#seals.cut(last.end);
    for (const append of this.#unwritten) append.end = Math.min(append.end, last.end);
    this.#writer.push({
      ...emptyOp,
      kind: opKind.truncate,
      seq,
      position: last.end,
      index: last.index,
      term: last.term,
      end: last.end,
      chain: last.chain,
      commit: this.#commit,
      extra: from,
    });
  }

  claim(seq: Seq, { index, term }: { index: Index; term: Term }): void {
    if (index > Math.max(this.#claimed, this.#opened.facts.last.index)) {
      this.#claimed = index;
      this.#opened.logger.error(
        { last: this.#opened.facts.last.index, acknowledged: index },
        'acknowledged entries are missing because this disk is an older copy or has lost synced data; this broker cannot become leader until it has fetched them from the other replicas',
      );
    }
    // A heartbeat that was queued when recovery gave up must not lower the claim.
    if (this.#reads.cuts === 0 && !isLater({ index, term }, this.#recoveredClaim))
      return this.#writer.push({ ...emptyOp, seq });
    if (this.#tail === undefined)
      return this.#writer.push({ ...emptyOp, kind: opKind.claim, seq, index, term });
    const mark = this.#tail.require({ index, term });
    this.#writer.push({ ...emptyOp, seq, ...(mark && { kind: opKind.claim, data: encodeFlushMark(mark) }) });
  }

  /**
   * Whether `advanceFloor` can succeed now. It cannot while damage hides the end of the floor's entry (S141), or while the log has not
   * recovered a floor that the replicated state already includes.
   */
  canAdvanceFloor({ index }: Boundary): boolean {
    return this.#tail === undefined && index < this.#commit && this.#reads.ends.prepare(index);
  }

  /** Deletes the segments below a new floor. Reads use that floor at once. Resolves when it is durable. Calls must not overlap. */
  advanceFloor({ index, position }: Boundary): Promise<LogFloor> {
    const { facts } = this.#opened;
    assert(index <= this.#commit, `the floor ${index} is above commit ${this.#commit} (I5)`);
    assert(!this.#floor.moving, 'the previous floor change is still in progress');
    const { term, chain } = this.#reads.ends.of(index);
    const config = facts.configs.findLast((entry) => entry.index <= index)?.config ?? this.floor.config;
    const hasTerms = (config.format ?? dataFormats.first) >= dataFormats.floorTerms;
    const terms = hasTerms && { terms: facts.termsUpTo(index, this.floor) };
    const floor: LogFloor = { index, term, end: position, chain, config, ...terms };
    facts.cutBelow(floor);
    this.#cache.cutBelow(index);
    this.#reads.cutBelow(facts.floorEnd);
    this.repair.recheck();
    this.#writer.push({ ...emptyOp, kind: opKind.floor, data: encodeFloor(floor), position });
    return this.#floor.move(floor);
  }

  /** Queues a rewrite of the hard state, flush mark and floor files. The floor must not be moving. */
  rewriteSlotFiles(): void {
    this.#writer.push({ ...emptyOp, kind: opKind.rewriteSlots, data: encodeFloor(this.floor) });
  }

  installFloor(seq: Seq, { index, term }: Floor, payload: Buffer): void {
    const { facts } = this.#opened;
    const { floor } = decodeSeedOffer(payload);
    assert(
      floor.index === index && floor.term === term,
      `the floor ${index} does not match the offered floor ${floor.index} (I4)`,
    );
    this.#floor.replace(floor, seq);
    facts.reset(floor);
    this.#commit = index;
    this.#cache.clear();
    this.#reads.reset(facts.floorEnd);
    this.#seals.cut(0);
    for (const append of this.#unwritten) append.end = Math.min(append.end, floor.end);
    this.#writer.push({
      ...emptyOp,
      kind: opKind.replace,
      seq,
      data: encodeFloor(floor),
      position: floor.end,
      index,
      term,
      end: floor.end,
      chain: floor.chain,
      commit: index,
    });
  }

  /** Appends an entry that this broker created. @throws FlotillaError LIMIT_EXCEEDED if the entry is too large for a segment */
  appendOwn(
    seq: Seq,
    draft: BatchDraft,
    at: { index: Index; term: Term; kind: EntryKind; commit: Index },
  ): BatchInfo {
    const { last } = this.#opened.facts;
    const offset = this.placer.placeOwn(draft.bytes + batchHeader.bytes);
    const batch = frameBatch(draft, { offset, previousChain: last.chain, ...at });
    this.#add(seq, batch, true);
    unpin(batch.data);
    return batch;
  }

  termStartDraft(leader: NodeId, storeTimestampMs: number): BatchDraft {
    return singleRecordDraft(
      encodeTermStartRecord({ leader, wallClockMs: storeTimestampMs }),
      storeTimestampMs,
    );
  }

  configDraft(config: GroupConfig, storeTimestampMs: number): BatchDraft {
    return singleRecordDraft(encodeConfigRecord(config), storeTimestampMs);
  }

  append(seq: Seq, batches: readonly BatchInfo[]): void {
    batches.forEach((batch, i) => this.#add(seq, batch, i === batches.length - 1));
    if (batches.length === 0) this.#writer.push({ ...emptyOp, seq });
  }

  parse(frame: Buffer): BatchInfo[] {
    return parseBatches(frame);
  }

  floorPayload(): Buffer {
    return this.#floor.offer();
  }

  parseFloor(payload: Buffer): LogFloor {
    return decodeSeedOffer(payload).floor;
  }

  recent(from: Index, to: Index): readonly BatchInfo[] | undefined {
    return this.#cache.range(from, to);
  }

  read(from: Index, to: Index, bytesMax: number): Promise<readonly BatchInfo[]> {
    return this.#reads.read(from, to, bytesMax);
  }

  fit(from: Index, last: Index, bytesMax: number): { count: number; bytes: number } {
    return this.#reads.fit(from, last, bytesMax);
  }

  get packs(): LogReads['packs'] {
    return this.#reads.packs;
  }

  get sparse(): LogReads['sparse'] {
    return this.#reads.sparse;
  }

  entryNear(position: number): EntryPlace | undefined {
    return this.#reads.entryNear(position);
  }

  /** Returns the record at a CommitLog position, or undefined if it is not cached. The result shares memory with the cache. */
  readRecord(offset: number, bytes: number): Buffer | undefined {
    return this.#reads.recordInMemory(offset, bytes);
  }

  /** Reads a record from cache or disk. Returns undefined if retention deleted it, and rejects with DATA_CORRUPT if it is damaged. */
  loadRecord(offset: number, bytes: number): Promise<Buffer | undefined> {
    return this.#reads.loadRecord(offset, bytes);
  }

  /** Returns verified bytes of committed entries, for a backup or an older release's repair. See `LogReads.bytesAt`. */
  committedBytes(position: number, bytesMax: number): Promise<Buffer> {
    return this.#reads.bytesAt(position, bytesMax, this.#commit);
  }

  /** Returns the stored bytes, whether or not they are committed or intact. See `LogReads.storedAt`. */
  storedBytes(position: number, bytesMax: number): Promise<StoredBytes> {
    return this.#reads.storedAt(position, bytesMax);
  }

  setCommit(index: Index): void {
    if (index > this.#commit) this.#commit = index;
  }

  /** Writes and syncs the queued operations, stops the writer thread, and unlocks the directory. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tail?.close();
    await this.repair.close();
    await this.#writer.close();
    await this.#reads.close();
    await this.#opened.lock[Symbol.asyncDispose]();
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]();
  }

  /** Caches a batch (one Raft entry) and queues it for writing. @param complete true for the last batch of the append `seq` */
  #add(seq: Seq, batch: BatchInfo, complete: boolean): void {
    const { facts } = this.#opened;
    const { last } = facts;
    assert(this.#tail === undefined, 'an entry was appended before log recovery had ended (R74)');
    facts.checkNext(batch, this.placer.expectedPosition(batch));
    this.#sealBefore(batch, last);
    facts.note(batch);
    this.#cache.push(batch);
    const end = batch.offset + batch.bytes;
    pin(batch.data);
    this.#unwritten.push({ seq, data: batch.data, end });
    this.#writer.push({
      ...emptyOp,
      kind: opKind.data,
      seq: complete ? seq : 0,
      data: batch.data,
      position: batch.offset,
      index: batch.index,
      term: batch.term,
      end,
      chain: chainAt(batch.data),
      commit: this.#commit,
    });
    this.#cache.trim(this.#reads.onDisk);
  }

  /** If `batch` starts a new segment, queues the footer that seals the current segment. The footer is written before the batch. */
  #sealBefore(batch: BatchInfo, last: LogEnd): void {
    const base = segmentBase(last.end, this.#segmentBytes);
    if (batch.offset < base + this.#segmentBytes) return;
    const { position, data } = this.#seals.seal(base, last, batch.bytes);
    this.#writer.push({ ...emptyOp, kind: opKind.seal, data, position });
  }

  #written(seq: Seq): void {
    let done = 0;
    for (const append of this.#unwritten) {
      if (append.seq > seq) break;
      this.#reads.wrote(append.end);
      unpin(append.data);
      done += 1;
    }
    if (done > 0) this.#unwritten = this.#unwritten.slice(done);
    this.#cache.trim(this.#reads.onDisk);
    this.#floor.written(seq);
    this.onWritten(seq);
  }

  #failed(error: Error): void {
    this.#opened.logger.error({ err: error }, 'the log can no longer be written');
    this.onFailed(error);
  }
}
