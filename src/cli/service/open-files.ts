import type { Logger } from 'pino';
import { openFiles, openFilesWanted } from '../../runtime/open-files.ts';
import { raiseLimitAdvice } from '../shared/open-file-limit.ts';

const checkIntervalMs = 10_000;

/**
 * Logs a warning at startup if the open file limit is low. Afterwards, logs a warning whenever the process has refused
 * connections because of that limit.
 */
export function watchOpenFiles(logger: Logger): void {
  const { limit } = openFiles;
  if (limit < openFilesWanted) {
    logger.warn(
      { limit, wanted: openFilesWanted },
      `the open file limit is low, so only a few clients can connect: ${raiseLimitAdvice}`,
    );
  }
  let before = 0;
  setInterval(() => {
    const { client, peer, admin } = openFiles.rejected;
    const now = client + peer + admin;
    if (now > before) {
      const connections = now - before;
      logger.warn(
        { connections, limit: openFiles.limit },
        `connections were refused because too many files are open: ${raiseLimitAdvice}`,
      );
    }
    before = now;
  }, checkIntervalMs).unref();
}
