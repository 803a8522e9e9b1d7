import type { QueueObject } from '../../commitlog/archive/folder.ts';
import type { CommitLog } from '../../commitlog/commit-log.ts';
import type { BoundaryStates } from '../../commitlog/floor/boundary-states.ts';
import type { LogSink } from '../../commitlog/log-sink.ts';
import type { QueueFiles } from '../../commitlog/queue-files/queue-files.ts';
import type { ArchiveSettings } from '../../config/archive-config.ts';
import type { Sabotage } from '../../config/types.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Outcome } from '../../errors/outcome.ts';
import type { RaftNode } from '../../raft/driver/raft-node.ts';
import type { Transport } from '../../raft/driver/transport/transport.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { ArchiveCommand } from '../../store/commands/archive.ts';
import type { Leader } from '../../store/leader/leader.ts';
import type { Store } from '../../store/store.ts';
import type { Archives } from './archives.ts';

/** The parts of a replica that archiving uses. */
export interface ArchiveDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: CommitLog;
  readonly store: Store;
  readonly node: RaftNode;
  readonly transport: Pick<Transport, 'fetch' | 'reachable'>;
  readonly queueFiles: QueueFiles;
  readonly boundaries: BoundaryStates;
  readonly archives: Archives;
  readonly settings: Omit<ArchiveSettings, 'access'>;
  readonly sabotage: readonly Sabotage[];
  readonly logger: LogSink;
  readonly onFatal: (error: Error) => void;
}

export const noArchive: ArchiveDeps['settings'] = {
  url: undefined,
  intervalMs: 1000,
  restoreWindowMs: Infinity,
  maxLocalBytes: Infinity,
};

/** What the archive's tasks share during one term of leadership. */
export interface ArchiveContext extends ArchiveDeps {
  readonly leader: Leader;
  /** Aborts when the leadership ends. */
  readonly signal: AbortSignal;
  readonly counters: { uploadedBytes: number; failures: number };
  /** Returns the objects that have failed a verification before an eviction since the last call. */
  takeSuspects(): readonly QueueObject[];
  /** Whether a read or an eviction has failed recently. */
  hasSymptoms(): boolean;
}

/** Waits for a callback. @throws FlotillaError CLOSED */
export function untilAborted<T>(signal: AbortSignal, start: (reply: (value: T) => void) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new FlotillaError('CLOSED', 'the broker no longer leads'));
    if (signal.aborted) return abort();
    signal.addEventListener('abort', abort);
    start((value) => {
      signal.removeEventListener('abort', abort);
      resolve(value);
    });
  });
}

/** Resolves when the command has been applied. */
export async function commit({ leader, signal }: ArchiveContext, command: ArchiveCommand): Promise<void> {
  const outcome = await untilAborted<Outcome<null>>(signal, (reply) => leader.changeArchive(command, reply));
  if (outcome.kind !== 'done')
    throw new FlotillaError(outcome.kind === 'refused' ? outcome.code : 'OUTCOME_UNKNOWN', outcome.message);
}
