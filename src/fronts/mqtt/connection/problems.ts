import type { ErrorCode } from '../../../errors/codes.ts';
import type { Failure, Refusal } from '../../../errors/outcome.ts';
import { isRetryable, isTransient } from '../../../errors/retry-policy.ts';
import { reason, type Problem } from '../wire/packets.ts';

export const problems = {
  takeover: { code: reason.sessionTakenOver, text: 'another connection has taken over this client id' },
  deleted: { code: reason.administrativeAction, text: 'the session was deleted' },
  stale: {
    code: reason.unspecifiedError,
    text: 'the session was taken over, deleted or disconnected by the cluster; connect again',
  },
  rightsGranted: {
    code: reason.unspecifiedError,
    text: 'the user had no rights when this client connected; connect again to use its new rights',
  },
  unavailable: {
    code: reason.serverBusy,
    text: 'this broker cannot reach the leader of its broker group; connect again, or use another broker',
    isTransient: true,
  },
  stopping: {
    code: reason.serverShuttingDown,
    text: 'this broker is stopping; connect to another broker',
    isTransient: true,
  },
  drained: {
    code: reason.useAnotherServer,
    text: 'this broker is drained; connect to another broker',
    isTransient: true,
  },
  lateExpiry: {
    code: reason.protocolError,
    text: 'DISCONNECT must not set a session expiry if the session expiry in CONNECT was 0',
  },
  sessionTooLarge: {
    code: reason.quotaExceeded,
    text: "the session cannot be stored, because it or the broker group's session table is full",
  },
  retainedTooLarge: {
    code: reason.quotaExceeded,
    text: 'the payload is too large to be retained; send less, or raise mqtt.maxRetainedBytes',
  },
  retainedFull: {
    code: reason.quotaExceeded,
    text: 'the quota of retained messages is full; delete some, or raise limits.retained or limits.retainedPerUser',
  },
} as const satisfies Record<string, Problem>;

const reasons: Partial<Record<ErrorCode, number>> = {
  UNAUTHORIZED: reason.badUserNameOrPassword,
  FORBIDDEN: reason.notAuthorized,
  TOPIC_FORBIDDEN: reason.notAuthorized,
  LIMIT_EXCEEDED: reason.quotaExceeded,
  QUOTA_EXCEEDED: reason.quotaExceeded,
  OVERLOADED: reason.quotaExceeded,
  DISK_FULL: reason.quotaExceeded,
  INVALID_ARGUMENT: reason.implementationSpecificError,
};

/** A deleted topic or a restored broker group ends only the current holder, and the next connection starts a new one. */
function mayReconnect(refusal: Refusal): boolean {
  return isRetryable(refusal) || refusal.code === 'TOPIC_NOT_FOUND' || refusal.code === 'POSITION_INVALID';
}

/** Translates the failure that has ended a holder. */
export function holderProblem(failure: Failure): Problem {
  if (failure.kind === 'unknown' || isTransient(failure)) return problems.unavailable;
  return { code: problems.unavailable.code, text: failure.message, isTransient: mayReconnect(failure) };
}

/** Translates a refusal for a CONNACK. */
export function connectProblem(refusal: Refusal): Problem {
  return {
    code: reasons[refusal.code] ?? reason.serverUnavailable,
    text: refusal.message,
    isTransient: mayReconnect(refusal),
  };
}

/** Translates a refusal for a PUBACK, PUBREC or DISCONNECT. */
export function publishProblem({ code, message }: Refusal): Problem {
  return { code: reasons[code] ?? reason.unspecifiedError, text: message };
}

/** Translates the reason for which the gateway closes a connection. */
export function closeProblem({ code, message }: Refusal): Problem {
  return {
    code: code === 'UNAUTHORIZED' ? reason.notAuthorized : reason.administrativeAction,
    text: message,
  };
}

/** A CONNACK reports as "server unavailable" what a DISCONNECT reports as "server busy" or "server shutting down". */
export function beforeConnack(problem: Problem): Problem {
  const { code } = problem;
  const isUnavailable = code === reason.serverBusy || code === reason.serverShuttingDown;
  return isUnavailable ? { ...problem, code: reason.serverUnavailable } : problem;
}

/** Whether the broker closes the connection because it is stopping or drained. */
export function isPlanned({ code }: Problem): boolean {
  return code === reason.serverShuttingDown || code === reason.useAnotherServer;
}

const violations = new Set<number>([
  reason.malformedPacket,
  reason.protocolError,
  reason.packetTooLarge,
  reason.topicAliasInvalid,
]);

/** Whether the client sent a packet that the protocol does not allow. */
export function isViolation({ code }: Problem): boolean {
  return violations.has(code);
}
