import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isUnanswered, requestFolder, requestPollMs } from './redelivery/kill-requests.ts';

/** The time that the brokers get to notice the closed connections. Otherwise, they could redeliver to the dead process. */
const disconnectMs = 500;

/** Calls `kill` whenever a broker withholds an acknowledgement and requests it, until the signal aborts. */
export async function serveKillRequests(
  outDir: string,
  kill: () => void,
  signal: AbortSignal,
): Promise<void> {
  const folder = requestFolder(outDir);
  mkdirSync(folder);
  try {
    while (!signal.aborted) {
      const files = readdirSync(folder)
        .map((name) => join(folder, name))
        .filter(isUnanswered);
      if (files.length > 0) kill();
      await sleep(files.length > 0 ? disconnectMs : requestPollMs);
      for (const file of files) writeFileSync(file, 'killed');
    }
  } finally {
    rmSync(folder, { recursive: true, maxRetries: 3 });
  }
}
