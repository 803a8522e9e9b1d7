import type { Outcome } from '../../errors/outcome.ts';
import { delay, type Clock } from '../../runtime/clock.ts';
import type { CallLimits } from '../call-limits.ts';

const retryForMs = 3000;
const checkIntervalMs = 50;

/**
 * Calls `attempt` repeatedly, for up to `retryForMs`, until it returns something other than CHANGE_PENDING. During this time,
 * elections can finish and newly started broker groups can report their data format.
 */
export async function onceReady<T>(
  clock: Clock,
  attempt: (isLast: boolean) => Outcome<T> | Promise<Outcome<T>>,
  { deadlineMs, signal }: CallLimits,
): Promise<Outcome<T>> {
  const nowMs = clock.monotonicMs();
  const untilMs = nowMs + Math.min(retryForMs, (deadlineMs - nowMs) / 2);
  for (;;) {
    const isLast = signal.aborted || clock.monotonicMs() >= untilMs;
    const outcome = await attempt(isLast);
    const isPending = outcome.kind === 'refused' && outcome.code === 'CHANGE_PENDING';
    if (!isPending || isLast) return outcome;
    await delay(clock, checkIntervalMs);
  }
}
