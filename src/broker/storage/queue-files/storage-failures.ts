import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { isDiskError, unlessRefused } from '../../../runtime/disk-error.ts';
import { isFatal, throttledWarning, type TaskDeps } from '../../../runtime/tasks.ts';

/** Whether a background task can retry after this error, because it comes from a full, failing or damaged disk. */
export function isStorageFailure(error: unknown): boolean {
  if (isFatal(error)) return false;
  return isDiskError(error) || FlotillaError.is(error, 'DATA_CORRUPT', 'STORAGE_FAILED', 'DISK_FULL');
}

/** Returns an error handler that logs storage failures at most once a minute, and rethrows all other errors. */
export function storageFailureLogger(
  deps: Pick<TaskDeps, 'clock' | 'logger'>,
  message: string,
): (error: unknown) => void {
  const warn = throttledWarning(deps);
  return (error) => {
    if (!isStorageFailure(error)) throw error;
    warn({ err: error }, message);
  };
}

/** Resolves to false if the sync can be retried, for example after EMFILE. Rejects after an I/O error, which must end the process. */
export async function trySync(queueFiles: QueueFiles): Promise<boolean> {
  return (await unlessRefused(queueFiles.sync().then(() => true))) ?? false;
}
