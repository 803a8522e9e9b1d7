/** Describes the range and format of a broker group's log. The leader reports this to the backup command. */
export interface LogExtent {
  readonly cluster: string;
  readonly group: string;
  readonly segmentBytes: number;
  /** The newest data format that the log may contain. */
  readonly format: number;
  /** The log's floor in encoded form. It gives the start of the log and identifies the state snapshot there. See `decodeSeedOffer`. */
  readonly floor: Buffer;
  /**
   * The index of the last log entry that the backup must copy. The log up to this index contains every write that the leader had
   * confirmed when it received the backup's request.
   */
  readonly endIndex: number;
}

/**
 * A request from the backup command for part of the log or of a snapshot. The response holds at most 1 MiB, unless a single log
 * entry is larger.
 */
export type LogPart =
  /** Requests whole, committed log entries, starting at `index`. */
  | { readonly of: 'log'; readonly index: number; readonly bytes: number }
  /** Requests a chunk of the state snapshot that was taken at the CommitLog position `position`, which is the start of a segment. */
  | { readonly of: 'state'; readonly position: number; readonly offset: number; readonly bytes: number };
