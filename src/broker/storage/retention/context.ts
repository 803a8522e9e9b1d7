import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { BoundaryStates } from '../../../commitlog/floor/boundary-states.ts';
import type { LogSink } from '../../../commitlog/log-sink.ts';
import type { RetentionSettings } from '../../../config/types.ts';
import type { Index } from '../../../raft/core/types.ts';
import type { Leader } from '../../../store/leader/leader.ts';
import type { Store } from '../../../store/store.ts';
import type { DiskRoom } from './retention-policy.ts';
import type { Trims } from './trimmer.ts';
import type { TaskDeps } from '../../../runtime/tasks.ts';

export interface FloorLeader extends Pick<Leader, 'advanceLegacyFloor' | 'moveFloor' | 'storePendingAgain'> {
  readonly trims: Trims;
  readonly time: Pick<Leader['time'], 'appliedMs'>;
  readonly sessions?: { readonly backlogs: { sweep(): Promise<void> } };
}

export interface RetentionDeps extends TaskDeps {
  readonly log: Pick<CommitLog, 'boundaries' | 'bytesBetween' | 'floor' | 'read' | 'stats'>;
  readonly segmentBytes: number;
  readonly snapshots?: Pick<BoundaryStates, 'bytesAt'>;
  readonly store: Pick<Store, 'log' | 'persistedIndex' | 'queues' | 'state'>;
  readonly settings: RetentionSettings;
  readonly logger: LogSink;
  /** Returns the `Leader`, through which retention proposes a new floor. Returns undefined if this broker is not the leader. */
  leader(): FloorLeader | undefined;
  /** Whether a leader is known. Until then, `clock` may not have adopted the broker group's time. */
  hasLeader(): boolean;
  /** Whether the disk has reached its soft limit. */
  spaceShort(): boolean;
  readonly space: DiskRoom & { readonly needsCleanup: boolean; readonly volumeBytes: number };
  /**
   * Returns the highest log index that retention may delete while a follower is receiving a snapshot (seed) or catching up after
   * one. Returns undefined if no follower is doing so.
   */
  neededFrom(): Index | undefined;
  /** Returns the highest log index that the archive no longer needs. @param isUrgent whether the disk is filling up */
  archivedTo?(isUrgent: boolean): number;
}

/**
 * Copies the delayed messages and open transactions that are stored below the CommitLog position `below` to the end of the log.
 * Returns whether all of the copies are safely stored.
 */
export function storePendingAgain(leader: FloorLeader, below: number): Promise<boolean> {
  return new Promise((resolve) => leader.storePendingAgain(below, resolve));
}
