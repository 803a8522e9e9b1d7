import { unknown, type Failure, type Outcome } from '../errors/outcome.ts';
import { isOverQuota, isTransient } from '../errors/retry-policy.ts';
import { isWriteQueueRefusal, operationLimits, type CallLimits } from '../gateway/api.ts';
import { delay, type Clock } from '../runtime/clock.ts';

export interface RetryLimits {
  readonly timeoutMs: number;
  /** Returns the additional time for a call whose outcome is unknown. @default none */
  readonly graceMs?: () => number;
  readonly signal: AbortSignal;
  /** The size of the request's messages, for which each attempt gets extra time. @default 0 */
  readonly bytes?: number;
  /** The failures to retry. After an unknown outcome, an exceeded send quota is also retried. @default isTransient */
  readonly retriesOn?: (failure: Failure) => boolean;
}

const firstBackoffMs = 20;
const backoffMsMax = 400;

/**
 * Retries an idempotent call until it succeeds, is refused permanently or times out. A refusal that follows an unknown outcome is
 * returned as unknown, because the earlier attempt may have taken effect. The timeout restarts whenever an overloaded leader sheds
 * the call, so that overload only slows the client down.
 */
export async function retry<T>(
  clock: Clock,
  call: (limits: CallLimits) => Promise<Outcome<T>>,
  limits: RetryLimits,
): Promise<Outcome<T>> {
  const { signal, bytes, retriesOn = isTransient } = limits;
  let timeoutAtMs = clock.monotonicMs() + limits.timeoutMs;
  let isUncertain = false;
  const endMs = (): number => timeoutAtMs + (isUncertain ? (limits.graceMs?.() ?? 0) : 0);
  const maySucceed = (failure: Failure): boolean =>
    retriesOn(failure) || (isUncertain && isOverQuota(failure));
  for (let backoffMs = firstBackoffMs; ; backoffMs = Math.min(2 * backoffMs, backoffMsMax)) {
    const attempt = operationLimits(clock, { deadlineMs: Infinity, cancellation: signal }, bytes);
    const deadlineMs = Math.min(attempt.deadlineMs, endMs());
    // A retry needs a whole commit of its own, so giving up on a slow leader that still responds would fail every attempt.
    const outcome = await call({ deadlineMs, graceMs: endMs() - deadlineMs, signal });
    if (outcome.kind === 'done') return outcome;
    if (isWriteQueueRefusal(outcome)) timeoutAtMs = clock.monotonicMs() + limits.timeoutMs;
    isUncertain ||= outcome.kind === 'unknown';
    const isRetried = maySucceed(outcome) && clock.monotonicMs() + backoffMs < endMs();
    if (isRetried) await delay(clock, backoffMs, signal);
    if (!isRetried || signal.aborted) return isUncertain ? unknown(outcome.message) : outcome;
  }
}
