import type { CommitLog } from '../../../commitlog/commit-log.ts';
import type { DataDir } from '../../../commitlog/format/paths.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Store } from '../../../store/store.ts';

/** What the checks of a data directory share. */
export interface ScrubContext extends DataDir {
  readonly clock: Clock;
  readonly log: CommitLog;
  readonly store: Store;
  readonly signal: AbortSignal;
  /** Counts bytes that a check has read, and waits as the rate limit requires. Rejects with CLOSED when the broker stops. */
  readonly pace: (bytes: number) => Promise<void>;
  readonly onDamaged: (path: string) => void;
  readonly onRepaired: (path: string) => void;
}

/** Reports a damaged file and repairs it. */
export async function repairFile(context: ScrubContext, path: string, repair: () => unknown): Promise<void> {
  context.onDamaged(path);
  await repair();
  context.onRepaired(path);
}
