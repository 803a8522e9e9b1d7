import type { Clock } from '../runtime/clock.ts';
import type { ChangeId } from '../model/change-ids.ts';
import type { ChangeRequests } from './change-requests.ts';

/**
 * The subset of AbortSignal that the gateway needs to cancel a call to the cluster. Most calls only read `aborted`, so a front
 * can pass a lightweight object, such as a `CancelSignal`.
 */
export interface Cancellation {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void, options?: { readonly once: true }): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

/** The deadline, cancellation signal and other options of one call to the cluster. */
export interface CallLimits {
  /** The deadline, in ms on the gateway's monotonic clock. */
  readonly deadlineMs: number;
  readonly signal: Cancellation;
  /**
   * True if the producer guarantees that no earlier attempt can have stored these messages, so the gateway can skip duplicate
   * checks. @default false
   */
  readonly isFirstAttempt?: boolean;
  /**
   * Set if a producer prefers waiting to a refusal. An overloaded leader then holds its send until the call's deadline. The leader may
   * store the send until this time, which is later if the producer will retry. With Infinity, the send is never dropped. @default the send may be shed early
   */
  readonly patientUntilMs?: number | undefined;
  /**
   * A deadline on the monotonic clock, set when a consumer retries a receive call whose response was lost. Until the deadline,
   * the call asks every broker group for the lost messages before it leases new ones, because any of them may hold the leases.
   */
  readonly recoverUntilMs?: number;
  /**
   * If this callback is set, the call skips any broker group that has been leaderless for longer than an election takes. The
   * callback receives the names of the skipped broker groups. The result is then partial, or the call fails if it needed only the
   * skipped broker group. Without the callback, the call waits for leaders until the deadline.
   */
  readonly onMissing?: ((brokerGroups: readonly string[]) => void) | undefined;
  /** If true, the call does not wait for an election: it treats a broker group without a leader as unavailable at once. */
  readonly failsFast?: boolean;
  /** How long after its start the call stops waiting for a leader. A leader that has the request may still take until the deadline. */
  readonly leaderWaitMs?: number;
  /**
   * How long after the deadline the call still waits for a leader that has the request and responds to pings. It suits a client whose
   * timeout is unknown. @default 0
   */
  readonly graceMs?: number;
  /** The id that the client has given its admin change. */
  readonly changeId?: ChangeId | undefined;
  /** The admin change to which the call belongs. Only `runChange` sets it. */
  readonly change?: ChangeRequests | undefined;
}

/** How long a client waits for its response. */
export interface ClientDeadline {
  /** The deadline on the gateway's monotonic clock, or Infinity if the client set no deadline. */
  readonly deadlineMs: number;
  readonly cancellation: Cancellation;
}

/** The timeout of an operation if the client set no deadline. The timeout is long enough for a leader election. */
const defaultOperationMs = 2500;
/**
 * The upper limit on an operation's timeout, even if the client allows more time. An operation that carries messages gets extra
 * time to transfer them.
 */
const operationMsMax = 10_000;
/**
 * The slowest transfer rate that timeouts allow for. It corresponds to two consecutive hops at 1 Mbit/s each: from the gateway to
 * the leader, and from the leader to a follower.
 */
const slowBytesPerMs = 62.5;
/** An operation ends this long before the client's deadline, so that the response has time to reach the client. */
const responseReserveMs = 300;

/**
 * Returns the `CallLimits` for serving a client's request. Their deadline is shortly before the client's own deadline.
 * @param bytes the total size of the messages in the request, for which extra transfer time is allowed
 */
export function operationLimits(clock: Clock, client: ClientDeadline, bytes = 0): CallLimits {
  const now = clock.monotonicMs();
  const remaining = client.deadlineMs - now;
  const transferMs = bytes / slowBytesPerMs;
  const budget =
    remaining === Infinity
      ? defaultOperationMs + transferMs
      : Math.min(Math.max(remaining - responseReserveMs, remaining / 2), operationMsMax + transferMs);
  return { deadlineMs: now + budget, signal: client.cancellation };
}

/** Returns how long an overloaded leader may hold a patient producer's send before it refuses it. */
export function sendHoldMs(
  clock: Clock,
  { deadlineMs, patientUntilMs = Infinity }: CallLimits,
): number | undefined {
  return patientUntilMs === Infinity ? undefined : Math.max(1, Math.ceil(deadlineMs - clock.monotonicMs()));
}

/** Returns for how long the leader may still store a send, or undefined if it must never drop the send. */
export function sendTimeoutMs(
  clock: Clock,
  { deadlineMs, graceMs = 0, patientUntilMs = deadlineMs + graceMs }: CallLimits,
): number | undefined {
  return patientUntilMs === Infinity
    ? undefined
    : Math.max(0, Math.ceil(patientUntilMs - clock.monotonicMs()));
}

const never: Cancellation = new AbortController().signal;

/** Returns the `CallLimits` for a call that must not be cancelled when a client disconnects. */
export function detachedLimits(clock: Clock, timeoutMs: number): CallLimits {
  return { deadlineMs: clock.monotonicMs() + timeoutMs, signal: never };
}
