import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SavedCounters } from '../core/disk-counter.ts';
import type {
  EntryKind,
  Floor,
  GroupConfig,
  Index,
  LogSizes,
  NodeId,
  RestoredState,
  Seq,
  Term,
} from '../core/types.ts';

/**
 * Whether a failed read may succeed later. Damaged entries are repaired in the background, and disk errors such as too many open
 * files can be temporary.
 */
export function isUnreadable(error: unknown): boolean {
  return error instanceof FlotillaError && (error.code === 'DATA_CORRUPT' || error.code === 'STORAGE_FAILED');
}

/** The records that a leader wants to append. `RaftLog.appendOwn` adds a header and stores them as one batch. */
export interface BatchDraft {
  /** The encoded records, split across buffers. When concatenated in order, the buffers form complete records. */
  readonly parts: readonly Buffer[];
  readonly recordCount: number;
  /** Sum of the lengths of `parts`. */
  readonly bytes: number;
  /** The wall-clock time of the batch. Timestamps in the log never decrease (R46). */
  readonly storeTimestampMs: number;
  /**
   * Whether to accept the batch even if the disk is almost full. Set for batches that help to delete old messages (S16).
   * @default false
   */
  readonly essential?: boolean;
}

/** One Raft entry, which is a batch of records. It has the stored bytes and the decoded header fields. */
export interface BatchInfo {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly recordCount: number;
  /** The size of the batch in bytes, including its header. */
  readonly bytes: number;
  /** The CommitLog position at which the batch starts. It is the same on all replicas. */
  readonly offset: number;
  readonly storeTimestampMs: number;
  /** The batch's header and records, exactly as they are stored in the log. */
  readonly data: Buffer;
  /** The decoded Raft configuration, if `kind` is 'config'. */
  readonly config?: GroupConfig | undefined;
}

/** The identity of the log on this disk, assigned when the directory was formatted. */
export interface LogIdentity {
  readonly clusterId: string;
  readonly groupId: string;
  readonly nodeId: NodeId;
  readonly diskId: string;
  /** The newest data format that the directory may contain. */
  readonly format: number;
}

/**
 * The log storage that a Raft node uses, implemented by src/commitlog. All methods are called on one thread. Write methods only
 * queue an operation under a sequence number. The log executes the operations in order, and reports the latest durable sequence
 * number to `onWritten`.
 */
export interface RaftLog extends LogSizes {
  readonly identity: LogIdentity;
  readonly restored: RestoredState;
  readonly floor: Floor;
  /** The number of syncs that the writer has completed, including those of operations that are not durable yet. */
  readonly completedSyncs: number;

  /**
   * Reports that all operations up to `seq` are durable. The Raft node sets this callback and `onFailed` before the first write.
   * After the log has called `onFailed`, it writes nothing more (S15).
   */
  onWritten: (seq: Seq) => void;
  onFailed: (error: Error) => void;

  /** Synchronously and durably records that entries may now use this data format. Older releases then refuse to open the directory. */
  useFormat(format: number): void;
  saveHardState(seq: Seq, state: { term: Term; vote: NodeId | undefined }): void;
  saveCounters(seq: Seq, counters: SavedCounters): void;
  /**
   * Whether the log can be truncated now, so that a leader's entry replaces the conflicting one at its index. If damage prevents that,
   * the log starts a repair. After a positive answer, the caller must truncate the log there.
   */
  canReplace(replacement: BatchInfo): boolean;
  /** Removes entry `from` and all later entries. */
  truncate(seq: Seq, from: Index): void;
  /**
   * Durably records that the log has lost `entry`, which this node had acknowledged. After each restart, `restored.faulty`
   * reports the loss until the entry is stored again (S14).
   */
  claim(seq: Seq, entry: { index: Index; term: Term }): void;
  /** Builds the batch for a new entry at the end of the log, queues the write, and returns the batch, which the caller borrows. */
  appendOwn(
    seq: Seq,
    draft: BatchDraft,
    at: { index: Index; term: Term; kind: EntryKind; commit: Index },
  ): BatchInfo;
  /** Creates the content of the entry that a new leader appends at the start of its term. */
  termStartDraft(leader: NodeId, storeTimestampMs: number): BatchDraft;
  /** Creates the content of an entry that stores a Raft configuration. */
  configDraft(config: GroupConfig, storeTimestampMs: number): BatchDraft;
  /**
   * Queues a write of batches that were received from the leader and decoded by `parse`. Throws if the batches do not directly
   * follow the log's last entry, according to their CommitLog position and hash chain.
   */
  append(seq: Seq, batches: readonly BatchInfo[]): void;
  /** Splits received bytes into batches and verifies their checksums and lengths. Throws if they are damaged. */
  parse(frame: Buffer): BatchInfo[];

  /**
   * Encodes this log's floor for a seed offer. The receiving replica passes the bytes to `installFloor` to start its log at that
   * floor.
   */
  floorPayload(): Buffer;
  /** Decodes the floor from the payload of a received seed offer. Throws if the payload is damaged. */
  parseFloor(payload: Buffer): Floor;
  /** Installs a seed by replacing the whole log with an empty log that starts at the floor that `payload` encodes. */
  installFloor(seq: Seq, floor: Floor, payload: Buffer): void;

  /** Returns entries [from, to] from memory, or undefined if some of them are only on disk. The caller borrows them (S71). */
  recent(from: Index, to: Index): readonly BatchInfo[] | undefined;
  /**
   * Reads the entries [from, to] from memory or disk, but stops early after about `bytesMax` bytes. Returns an empty list only if
   * entry `from` is at or below the floor, or was removed during the read. The entries stay valid indefinitely.
   */
  read(from: Index, to: Index, bytesMax: number): Promise<readonly BatchInfo[]>;

  /** Passes the current commit index to the log. The log uses it as a hint for its caches, and stores it as a hint for recovery. */
  setCommit(index: Index): void;
}
