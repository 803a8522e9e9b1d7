import type { BatchDraft, BatchInfo } from './raft-log.ts';
import type { Index, ProposalRefusal, SoftState } from '../core/types.ts';

/** Applies committed entries and, on a leader, supplies new entries. All calls are synchronous and on one thread. */
export interface StateMachine {
  /** Applies committed entries in order. Each entry is passed exactly once during the lifetime of the process. */
  apply(batches: readonly BatchInfo[]): void;
  /**
   * Lets the state machine apply backpressure to the log. Returns undefined if it can accept entries now, and otherwise a promise
   * that resolves when it can.
   */
  blocked(): Promise<void> | undefined;
  /** Replaces the state with the snapshot as of entry `index`. The snapshot must already have been fetched from another replica. */
  install(index: Index): void;
  /** The approximate size in bytes of the data that is waiting to be proposed. Used only on the leader. */
  readonly waitingBytes: number;
  /**
   * Returns the next batch to propose, of up to about `bytesMax` bytes, or undefined if no data is waiting. Called only on the
   * leader.
   */
  gather(bytesMax: number): BatchDraft | undefined;
  /**
   * Called when a batch that `gather` returned was appended as entry `index` in this leader's term. The entry is not committed
   * yet.
   */
  proposed(draft: BatchDraft, index: Index): void;
  /** Called when the Raft core refuses a batch that `gather` returned. The batch was not appended and never will be. */
  refused(draft: BatchDraft, reason: ProposalRefusal): void;
  /** Called when the role, term or known leader changes. */
  softChanged(soft: SoftState): void;
}
