import type { LogSink } from '../../../commitlog/log-sink.ts';
import type { QueueFiles } from '../../../commitlog/queue-files/queue-files.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { isDiskError, unlessRefused } from '../../../runtime/disk-error.ts';

const warningIntervalMs = 60_000;

/** Whether a background task can retry after this error, because it comes from a full, failing or damaged disk. */
export function isStorageFailure(error: unknown): boolean {
  return isDiskError(error) || FlotillaError.is(error, 'DATA_CORRUPT', 'STORAGE_FAILED', 'DISK_FULL');
}

/** Returns an error handler that logs storage failures at most once a minute, and rethrows all other errors. */
export function storageFailureLogger(
  { clock, logger }: { readonly clock: Clock; readonly logger: LogSink },
  message: string,
): (error: unknown) => void {
  let warnedMs = -Infinity;
  return (error) => {
    if (!isStorageFailure(error)) throw error;
    if (clock.monotonicMs() - warnedMs < warningIntervalMs) return;
    warnedMs = clock.monotonicMs();
    logger.warn({ err: error }, message);
  };
}

/** Resolves to false if the sync can be retried, for example after EMFILE. Rejects after an I/O error, which must end the process. */
export async function trySync(queueFiles: QueueFiles): Promise<boolean> {
  return (await unlessRefused(queueFiles.sync().then(() => true))) ?? false;
}
