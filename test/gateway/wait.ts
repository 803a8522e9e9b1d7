import { setTimeout as delay } from 'node:timers/promises';

/** Enough for a slow machine, and less than the 20 s of polls that must end early. */
const timeoutMs = 15_000;

/** Waits until the condition holds. @throws if the wait times out */
export async function eventually(condition: () => boolean): Promise<void> {
  const end = performance.now() + timeoutMs;
  while (!condition()) {
    if (performance.now() > end) throw new Error(`not within ${timeoutMs} ms: ${condition.toString()}`);
    await delay(5);
  }
}
