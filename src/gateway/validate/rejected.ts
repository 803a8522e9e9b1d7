import type { ErrorCode } from '../../errors/codes.ts';
import { done, type Refusal, type Checked } from '../../errors/outcome.ts';

/** Each reason for which the gateway rejects a request, with its Flotilla error code. */
const codes = {
  badRequest: 'INVALID_ARGUMENT',
  malformed: 'INVALID_ARGUMENT',
  clientId: 'INVALID_ARGUMENT',
  topicName: 'INVALID_ARGUMENT',
  groupName: 'INVALID_ARGUMENT',
  tag: 'INVALID_ARGUMENT',
  key: 'INVALID_ARGUMENT',
  messageGroup: 'INVALID_ARGUMENT',
  messageId: 'INVALID_ARGUMENT',
  propertyKey: 'INVALID_ARGUMENT',
  messageType: 'INVALID_ARGUMENT',
  deliveryTime: 'INVALID_ARGUMENT',
  bodyEmpty: 'INVALID_ARGUMENT',
  bodyTooLarge: 'INVALID_ARGUMENT',
  propertiesTooLarge: 'INVALID_ARGUMENT',
  requestTooLarge: 'INVALID_ARGUMENT',
  filter: 'INVALID_ARGUMENT',
  invisibleTime: 'INVALID_ARGUMENT',
  transactionId: 'INVALID_ARGUMENT',
  topicNotFound: 'TOPIC_NOT_FOUND',
  topicNotReadable: 'TOPIC_FORBIDDEN',
  overloaded: 'OVERLOADED',
  drained: 'CLOSED',
} as const satisfies Record<string, ErrorCode>;

export type RejectReason = keyof typeof codes;

/**
 * A request that the gateway refused before it reached a leader. Validators throw this error, and the gateway's methods return it
 * like any other refusal. `reason` is more specific than `code`, for fronts whose protocol has finer status codes.
 */
export class Rejected extends Error implements Refusal {
  override readonly name = 'Rejected';
  readonly kind = 'refused';
  readonly code: ErrorCode;
  readonly reason: RejectReason;

  constructor(reason: RejectReason, message: string) {
    super(message);
    this.code = codes[reason];
    this.reason = reason;
  }
}

/** Runs a validator and returns its result as an outcome. If the validator throws `Rejected`, that error is returned as a refusal. */
export function validated<T>(validate: () => T): Checked<T> {
  try {
    return done(validate());
  } catch (error) {
    return asRefusal(error);
  }
}

/** Returns a `Rejected`, and throws any other error. */
export function asRefusal(error: unknown): Rejected {
  if (error instanceof Rejected) return error;
  throw error;
}
