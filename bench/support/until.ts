import { setTimeout as sleep } from 'node:timers/promises';

const timeoutMs = 300_000;

/**
 * Polls until `isDone` returns true.
 * @param what completes the error message "timed out waiting for ..."
 */
export async function until(
  what: string,
  isDone: () => boolean | Promise<boolean>,
  pollMs = 2,
): Promise<void> {
  for (const deadlineMs = performance.now() + timeoutMs; !(await isDone()); await sleep(pollMs))
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting for ${what}`);
}
