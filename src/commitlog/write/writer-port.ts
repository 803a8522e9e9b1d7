import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { DurationHistogram, histogramCells } from '../../metrics/duration-histogram.ts';
import type { Seq } from '../../raft/core/types.ts';

export const opKind = {
  data: 1,
  hardState: 2,
  truncate: 3,
  nothing: 4,
  close: 5,
  floor: 6,
  replace: 7,
  claim: 8,
  idle: 9,
  seal: 10,
  rewriteSlots: 11,
  recovered: 12,
  counters: 13,
} as const;

/** A storage operation that the main thread queues for the log writer, such as an append or a truncation. */
export interface WriterOp {
  /** One of the values of `opKind`. */
  readonly kind: number;
  /**
   * The sequence number that the writer reports once this operation is durable, or 0 if no report is needed. For example, an
   * append of several batches needs a report only for its last batch.
   */
  readonly seq: number;
  /**
   * The payload, which depends on the kind of operation: the bytes to write for `data` and `seal`, the vote for `hardState`, and the result
   * of encodeFloor for `floor`, `replace` and `rewriteSlots`. For `recovered`, it is `DamagedTail.claim` if damaged bytes remain.
   * For a `claim` before `recovered`, it is the flush mark to store. For `counters`, it is the result of encodeSavedCounters.
   */
  readonly data: Buffer;
  /**
   * A CommitLog position. A `data` or `seal` operation writes there, a `truncate` operation cuts the log there, and a `floor` or `replace`
   * operation makes the log start there.
   */
  readonly position: number;
  /**
   * An entry index whose meaning depends on the kind of operation:
   * - `data`: the entry that ends with these bytes, or 0 if no entry ends there.
   * - `truncate`, `replace` and `recovered`: the new last entry.
   * - `claim`: the acknowledged entry that the log has lost.
   */
  readonly index: number;
  readonly term: number;
  /** The CommitLog position after entry `index`. */
  readonly end: number;
  /** The 8-byte hash chain value of entry `index`, or an empty buffer. */
  readonly chain: Buffer;
  readonly commit: number;
  /**
   * An extra argument. In a `hardState` operation, it is 1 if there is a vote. In a `truncate`, it is the first index to remove. In
   * `recovered`, it replaces `WriterStart.markIndexMin`.
   */
  readonly extra: number;
}

const noBytes = Buffer.alloc(0);

/** A log writer operation with default values. Callers spread it and override only the fields that they need. */
export const emptyOp: WriterOp = {
  kind: opKind.nothing,
  seq: 0,
  data: noBytes,
  position: 0,
  index: 0,
  term: 0,
  end: 0,
  chain: noBytes,
  commit: 0,
  extra: 0,
};

/**
 * The index of each log writer statistic in the `counters` array. `writtenSeq`, `syncedIndex` and `lastSyncMs` are current values, and
 * the other statistics are totals since startup.
 */
export const counter = {
  writtenSeq: 0,
  syncs: 1,
  bytes: 2,
  groups: 3,
  syncedIndex: 4,
  /** The syncs of all files and directories, whereas `syncs` counts only those of the log's data. */
  allSyncs: 5,
  lastSyncMs: 6,
  /** The position at which the histogram of sync durations starts. The histogram occupies `histogramCells` array elements. */
  syncTimes: 7,
  count: 7 + histogramCells,
} as const;

/** Returns the histogram of data sync durations. */
export function syncTimesOf(counters: Float64Array): DurationHistogram {
  return new DurationHistogram(counters.subarray(counter.syncTimes, counter.count));
}

/**
 * The log writer's initial state, which describes the files as recovery left them. When this object is sent to the writer thread,
 * its Buffers become plain Uint8Arrays.
 */
export interface WriterStart {
  readonly dir: string;
  readonly segmentBytes: number;
  /** Whether to sync data before reporting it as written. False with `page-cache` durability. */
  readonly syncData: boolean;
  /** Injects a fault for tests. If true, the writer skips all syncs but still reports the data as durable. */
  readonly skipFsync: boolean;
  readonly hardState: SlotStart;
  readonly mark: SlotStart;
  /**
   * The lowest log index that the writer may store in the flush mark file, or 0 if there is no limit. After log damage, that file
   * records the last entry that this broker may have acknowledged. Writing a lower index would erase that record (S14).
   */
  readonly markIndexMin: number;
  /** The damaged end of the log, if any. The damaged bytes are kept until a leader sends the entries that replace them. */
  readonly damaged: DamagedTail | undefined;
}
export interface DamagedTail {
  /** CommitLog position after the last valid entry. */
  readonly position: number;
  /**
   * An encoded flush mark (see encodeFlushMark) that names the last entry that this broker may have acknowledged. The writer
   * saves it before it removes the damaged bytes, so that the broker still knows about the loss after a restart.
   */
  readonly claim: Uint8Array;
}
interface SlotStart {
  readonly seq: number;
  readonly payload: Uint8Array;
}

/** The callbacks through which the log writer reports progress. They are never invoked synchronously from a call to the writer. */
export interface LogWriterEvents {
  /** Called when all operations up to `seq` are durable. */
  readonly onWritten: (seq: Seq) => void;
  readonly onRolled: (base: number) => void;
  /** Called when the floor at this position is durable and the segments below it are deleted. */
  readonly onFloor: (position: number) => void;
  /** Called once if the writer fails. After that, the writer writes nothing and reports no more progress (S15). */
  readonly onFailed: (error: Error) => void;
}

/** The log writer, which executes storage operations in order and makes them durable. */
export interface LogWriterPort {
  /** The sequence number of the latest durable operation. */
  readonly writtenSeq: number;
  /** The number of bytes that are queued for writing and are not durable yet. */
  readonly pendingBytes: number;
  /** Queues an operation. Operations run in the order in which they were queued. After the writer has failed, they are dropped. */
  push(op: WriterOp): void;
  counterValue(which: keyof typeof counter): number;
  readonly syncTimes: DurationHistogram;
  /** Executes the queued operations, syncs, and stops the writer. */
  close(): Promise<void>;
}

export type LogWriterFactory = (start: WriterStart, events: LogWriterEvents) => LogWriterPort;

/** Why a writer failed, in a form that can be sent between threads. */
export interface WriterFailure {
  readonly message: string;
  /** The operating system's error code, such as ENOSPC. */
  readonly code: string | undefined;
}

export function writerFailure(error: unknown): WriterFailure {
  const failure = toError(error);
  const code = 'code' in failure && typeof failure.code === 'string' ? failure.code : undefined;
  return { message: failure.message, code };
}

export function storageFailed({ message, code }: WriterFailure): FlotillaError {
  return new FlotillaError('STORAGE_FAILED', `log writer: ${message}`, {
    details: code === undefined ? {} : { code },
  });
}
