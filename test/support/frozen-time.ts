import { mock } from 'node:test';
import type { ExecutionContext } from 'ava';

/**
 * Stops `performance.now()`, so that a short deadline cannot pass before the test is ready for it. Timers still fire. This affects
 * the whole thread, so the test must be serial.
 * @returns a function that restores the real time
 */
export function freezeTime(t: ExecutionContext): () => void {
  // Waits for a condition cannot time out meanwhile.
  t.timeout(60_000);
  const nowMs = performance.now();
  const frozen = mock.method(performance, 'now', () => nowMs);
  const resume = (): void => frozen.mock.restore();
  t.teardown(resume);
  return resume;
}
