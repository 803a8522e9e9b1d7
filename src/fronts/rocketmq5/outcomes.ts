import type { ErrorCode } from '../../errors/codes.ts';
import type { Outcome, Refusal } from '../../errors/outcome.ts';
import { isUnavailable } from '../../errors/retry-policy.ts';
import {
  named,
  statusCode,
  rejectedStatus,
  StatusError,
  type BodyStatus,
  type StatusCode,
} from './status.ts';
import { Rejected } from '../../gateway/api.ts';

/**
 * The RocketMQ status codes for the failures of one kind of request. The codes determine how clients react:
 * - Clients retry a send on every code except 4xxxx.
 * - Clients treat MESSAGE_NOT_FOUND as a receive call that found no messages.
 * - Clients retry an ack until they get OK or INVALID_RECEIPT_HANDLE. Use that error only if the ack can never succeed.
 */
export interface FailureCodes {
  /** The status code for a request that no leader accepted in time, and that therefore had no effect. */
  readonly unavailable: StatusCode;
  /** The status code for a request that may or may not have taken effect. */
  readonly unknown: StatusCode;
  /** Overrides for this kind of request to the `common` table, which maps Flotilla error codes to RocketMQ status codes. */
  readonly special?: Partial<Record<ErrorCode, StatusCode>>;
}

const routeFailures: FailureCodes = {
  unavailable: statusCode.HA_NOT_AVAILABLE,
  unknown: statusCode.HA_NOT_AVAILABLE,
};
export const sendFailures: FailureCodes = {
  unavailable: statusCode.HA_NOT_AVAILABLE,
  unknown: statusCode.MASTER_PERSISTENCE_TIMEOUT,
  special: { LIMIT_EXCEEDED: statusCode.PAYLOAD_TOO_LARGE },
};
export const receiveFailures: FailureCodes = {
  unavailable: statusCode.MESSAGE_NOT_FOUND,
  unknown: statusCode.MESSAGE_NOT_FOUND,
};
export const ackFailures: FailureCodes = {
  unavailable: statusCode.INTERNAL_SERVER_ERROR,
  unknown: statusCode.INTERNAL_SERVER_ERROR,
  special: {
    INVALID_ARGUMENT: statusCode.INVALID_RECEIPT_HANDLE,
    TOPIC_NOT_FOUND: statusCode.INVALID_RECEIPT_HANDLE,
    GROUP_NOT_FOUND: statusCode.INVALID_RECEIPT_HANDLE,
  },
};
export const recallFailures: FailureCodes = {
  unavailable: statusCode.HA_NOT_AVAILABLE,
  unknown: statusCode.MASTER_PERSISTENCE_TIMEOUT,
};
export const transactionFailures: FailureCodes = recallFailures;

const common: Partial<Record<ErrorCode, StatusCode>> = {
  UNAUTHORIZED: statusCode.UNAUTHORIZED,
  FORBIDDEN: statusCode.FORBIDDEN,
  TOPIC_NOT_FOUND: statusCode.TOPIC_NOT_FOUND,
  TOPIC_FORBIDDEN: statusCode.FORBIDDEN,
  TOPIC_TYPE_MISMATCH: statusCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
  GROUP_NOT_FOUND: statusCode.CONSUMER_GROUP_NOT_FOUND,
  RECALL_INVALID: statusCode.MESSAGE_NOT_FOUND,
  TRANSACTION_INVALID: statusCode.INVALID_TRANSACTION_ID,
  RECEIPT_INVALID: statusCode.INVALID_RECEIPT_HANDLE,
  INVALID_ARGUMENT: statusCode.BAD_REQUEST,
  LIMIT_EXCEEDED: statusCode.TOO_MANY_REQUESTS,
  QUOTA_EXCEEDED: statusCode.TOO_MANY_REQUESTS,
  OVERLOADED: statusCode.TOO_MANY_REQUESTS,
  DISK_FULL: statusCode.TOO_MANY_REQUESTS,
};
/**
 * Converts a failed outcome to the RocketMQ status for the response body. The status text normally starts with the Flotilla error
 * code. If no leader was available or the outcome is unknown, the text starts with the name of the RocketMQ code instead.
 */
export function failureStatus(
  outcome: Exclude<Outcome<never>, { kind: 'done' }>,
  codes: FailureCodes,
): BodyStatus {
  if (outcome instanceof Rejected) return rejectedStatus(outcome);
  if (outcome.kind === 'unknown') return named({ code: codes.unknown, message: outcome.message });
  const message = `${outcome.code}: ${outcome.message}`;
  if (isUnavailable(outcome.code)) return named({ code: codes.unavailable, message });
  const code = codes.special?.[outcome.code] ?? common[outcome.code] ?? statusCode.INTERNAL_SERVER_ERROR;
  return { code, message };
}

/**
 * Returns the value of a successful outcome.
 * @throws StatusError if the outcome is a failure
 */
export function unwrap<T>(outcome: Outcome<T>): T {
  if (outcome.kind === 'done') return outcome.value;
  throw new StatusError(failureStatus(outcome, routeFailures));
}

/** Throws the refusal as a `StatusError`. Does nothing if `refusal` is undefined. */
export function throwIfRefused(refusal: Refusal | undefined): void {
  if (refusal !== undefined) unwrap(refusal);
}
