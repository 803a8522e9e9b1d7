import type { Outcome } from '../../../errors/outcome.ts';
import { isAtLimit, isWriteQueueRefusal, type CallLimits } from '../../../gateway/api.ts';
import { delay, type Clock } from '../../../runtime/clock.ts';

/** How long the server waits for a leader to store a one-way send. The time restarts whenever the leader's write queue is full. */
const oneWayMs = 60_000;
const retryMs = 250;

/**
 * Stores a one-way send, which is never shed, because its producer would not notice. It counts against its connection until it is
 * stored, which slows the producer down.
 */
export async function storeOneWay<T>(
  clock: Clock,
  send: (limits: CallLimits) => Promise<Outcome<T>>,
  { signal, onMissing }: Pick<CallLimits, 'signal' | 'onMissing'>,
): Promise<Outcome<T>> {
  let endMs = clock.monotonicMs() + oneWayMs;
  for (;;) {
    const deadlineMs = clock.monotonicMs() + oneWayMs;
    const outcome = await send({ deadlineMs, signal, onMissing, patientUntilMs: Infinity });
    if (isWriteQueueRefusal(outcome)) endMs = clock.monotonicMs() + oneWayMs;
    if (!isBusy(outcome) || clock.monotonicMs() >= endMs) return outcome;
    await delay(clock, retryMs);
  }
}

/** Whether the gateway or the leader is busy. A configured limit may last, and waiting for it would stall the connection. */
function isBusy(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'refused' && outcome.code === 'OVERLOADED' && !isAtLimit(outcome);
}
