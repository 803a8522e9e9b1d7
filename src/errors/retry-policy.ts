import { errorCodes, type ErrorCode } from './codes.ts';
import type { Failure } from './outcome.ts';

/** Whether a retry cannot succeed until the user changes something. */
export function isPermanent(code: ErrorCode): boolean {
  return errorCodes[code].retry === 'no';
}

/** Whether no leader accepted the request. A retry may succeed on another broker, or later on the same one. */
export function isUnavailable(code: ErrorCode): boolean {
  return 'isUnavailable' in errorCodes[code];
}

/** Whether a retry may succeed eventually, even if the cause can last for hours, as a full disk can. */
export function isRetryable(failure: Failure): boolean {
  return failure.kind === 'unknown' || !isPermanent(failure.code);
}

/** Whether the cause usually ends within seconds, as an election does, so that a front can retry while its client waits. */
export function isTransient(failure: Failure): boolean {
  return failure.kind === 'unknown' || isUnavailable(failure.code) || failure.code === 'OVERLOADED';
}

export function isOverQuota(failure: Failure): boolean {
  return failure.kind === 'refused' && failure.code === 'QUOTA_EXCEEDED';
}

/** Whether an application should retry after an error. Of the errors with an unknown outcome, only a lost response qualifies. */
export function isRetryAdvised(code: ErrorCode): boolean {
  return errorCodes[code].retry === 'unknown' ? code === 'OUTCOME_UNKNOWN' : !isPermanent(code);
}

/** Whether the server was busy or did not respond. It excludes NO_LEADER, for callers whose client already waits for a leader. */
export function isBusyOrUnresponsive(code: ErrorCode): boolean {
  return code === 'OVERLOADED' || code === 'UNREACHABLE' || code === 'OUTCOME_UNKNOWN';
}
