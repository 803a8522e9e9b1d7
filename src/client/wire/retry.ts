import type { ErrorCode } from '../../errors/codes.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Failure, Outcome } from '../../errors/outcome.ts';
import { isPermanent, isUnavailable } from '../../errors/retry-policy.ts';
import type { CallOptions, Hooks } from '../arguments/options.ts';
import { sleep } from '../../net/aborts.ts';
import type { AttemptLimits, ClusterConnection } from './cluster-connection.ts';
import { explainRefusal, Reauthentication } from './credentials/reauthentication.ts';
import type { Identity } from './identity.ts';

export const defaultTimeoutMs = 10_000;
/** The initial and maximum backoff between attempts. */
const pauseMs = { first: 20, last: 500 } as const;

export interface RetryOptions {
  /** The name of the operation, such as `send`. It is reported to the `repeated` hook before each retry. */
  readonly call: string;
  readonly hooks: Hooks;
  /** The id of the message that is being sent. It is included in the error if the call fails. */
  readonly messageId?: string | undefined;
  /** Retrying stops once this connection is closed. */
  readonly cluster?: Pick<ClusterConnection, 'isClosed'> | undefined;
  /** Provides new credentials after UNAUTHORIZED. */
  readonly identity?: Pick<Identity, 'source'> | undefined;
  /** Whether to stop retrying after this failure, although time remains. */
  readonly givesUp?: (failure: { readonly message: string }) => boolean;
}

/**
 * Calls `attempt` repeatedly until it succeeds, fails permanently or times out. The caller must ensure that `attempt` is
 * idempotent.
 * @throws FlotillaError the last attempt's error code, or OUTCOME_UNKNOWN if any attempt may have taken effect. If the call is
 * aborted before anything was sent, throws the signal's reason instead.
 */
export async function retry<T>(
  attempt: (limits: AttemptLimits) => Promise<Outcome<T>>,
  { signal, timeoutMs = defaultTimeoutMs }: CallOptions,
  { call, hooks, messageId, ...means }: RetryOptions,
): Promise<T> {
  signal?.throwIfAborted();
  const untilMs = Date.now() + timeoutMs;
  let maybeDone = false;
  let failure: FlotillaError | undefined;
  const shouldRetry = retryDecider(means, { untilMs, signal });
  for (let count = 1; ; count += 1) {
    const startMs = Date.now();
    const outcome = await attempt({ untilMs, signal });
    const tookMs = Date.now() - startMs;
    if (outcome.kind === 'done') return outcome.value;
    maybeDone ||= outcome.kind === 'unknown';
    const code = codeOf(outcome);
    failure = failureToReport(failure, failureOf(outcome, maybeDone, { messageId, ...means }));
    if (signal?.aborted === true) throw aborted(failure, signal);
    if (!(await shouldRetry(code, outcome.message))) throw failure;
    const pause = Math.min(pauseMs.last, pauseMs.first * 2 ** (count - 1));
    if (Date.now() + pause + minimumMs(code, tookMs) >= untilMs) throw failure;
    hooks.repeated?.({ call, code, reason: outcome.message, attempt: count });
    await sleep(pause, signal);
  }
}

/** The last attempt often has too little time for a response. Its timeout must not hide an earlier report of damaged data. */
export function failureToReport(earlier: FlotillaError | undefined, latest: FlotillaError): FlotillaError {
  return earlier?.code === 'DATA_CORRUPT' && isUnavailable(latest.code) ? earlier : latest;
}

function failureOf(
  last: Failure,
  maybeDone: boolean,
  { messageId, identity }: Pick<RetryOptions, 'messageId' | 'identity'>,
): FlotillaError {
  const message = explainRefusal(last.message, identity?.source);
  if (!maybeDone) return new FlotillaError(codeOf(last), message, { messageId });
  const details = last.kind === 'refused' ? { lastRefusal: last.code } : undefined;
  return new FlotillaError('OUTCOME_UNKNOWN', message, { messageId, details });
}

function aborted(failure: FlotillaError, { reason }: AbortSignal): unknown {
  if (failure.outcome === 'refused') return reason;
  const { code, message, messageId } = failure;
  return new FlotillaError(code, message, { cause: reason, messageId });
}

/**
 * Returns the minimum time, in milliseconds, that must remain before the deadline for a retry to be worthwhile. The cluster holds an
 * over-quota send for up to 1 s, and an overloaded one holds a retry for about as long as the refused attempt. A retry with less time
 * would time out with an unknown outcome.
 */
function minimumMs(code: ErrorCode, attemptMs: number): number {
  if (code === 'OVERLOADED') return attemptMs;
  return code === 'QUOTA_EXCEEDED' ? 1200 : 0;
}

function codeOf(failed: Exclude<Outcome<never>, { kind: 'done' }>): ErrorCode {
  return failed.kind === 'refused' ? failed.code : 'OUTCOME_UNKNOWN';
}

/** Returns a function that decides whether to retry after a given error. */
function retryDecider(
  { cluster, identity, givesUp }: Pick<RetryOptions, 'cluster' | 'identity' | 'givesUp'>,
  limits: AttemptLimits,
): (code: ErrorCode, message: string) => Promise<boolean> {
  const reauthentication = new Reauthentication(identity?.source);
  return async (code, message) => {
    if (cluster?.isClosed === true || givesUp?.({ message }) === true) return false;
    return code === 'UNAUTHORIZED' ? reauthentication.shouldRetry(message, limits) : !isPermanent(code);
  };
}
