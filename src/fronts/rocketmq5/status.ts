import { Rejected, type RejectReason } from '../../gateway/api.ts';

/** The status codes of apache.rocketmq.v2 that this front returns, with their wire values. */
export const statusCode = {
  OK: 20000,
  MULTIPLE_RESULTS: 30000,
  BAD_REQUEST: 40000,
  ILLEGAL_TOPIC: 40002,
  ILLEGAL_CONSUMER_GROUP: 40003,
  ILLEGAL_MESSAGE_TAG: 40004,
  ILLEGAL_MESSAGE_KEY: 40005,
  ILLEGAL_MESSAGE_GROUP: 40006,
  ILLEGAL_MESSAGE_PROPERTY_KEY: 40007,
  INVALID_TRANSACTION_ID: 40008,
  ILLEGAL_MESSAGE_ID: 40009,
  ILLEGAL_FILTER_EXPRESSION: 40010,
  ILLEGAL_INVISIBLE_TIME: 40011,
  ILLEGAL_DELIVERY_TIME: 40012,
  INVALID_RECEIPT_HANDLE: 40013,
  MESSAGE_PROPERTY_CONFLICT_WITH_TYPE: 40014,
  UNRECOGNIZED_CLIENT_TYPE: 40015,
  MESSAGE_CORRUPTED: 40016,
  CLIENT_ID_REQUIRED: 40017,
  UNAUTHORIZED: 40100,
  FORBIDDEN: 40300,
  MESSAGE_NOT_FOUND: 40401,
  TOPIC_NOT_FOUND: 40402,
  CONSUMER_GROUP_NOT_FOUND: 40403,
  PAYLOAD_TOO_LARGE: 41300,
  MESSAGE_BODY_TOO_LARGE: 41301,
  MESSAGE_BODY_EMPTY: 41302,
  TOO_MANY_REQUESTS: 42900,
  MESSAGE_PROPERTIES_TOO_LARGE: 43101,
  INTERNAL_SERVER_ERROR: 50001,
  HA_NOT_AVAILABLE: 50002,
  MASTER_PERSISTENCE_TIMEOUT: 50401,
} as const;

export type StatusCode = (typeof statusCode)[keyof typeof statusCode];

/** The `Status` message in which RocketMQ reports a call's result. It is part of the response body, unlike the gRPC status. */
export interface BodyStatus {
  readonly code: StatusCode;
  readonly message: string;
}

export const okStatus: BodyStatus = { code: statusCode.OK, message: 'OK' };

/**
 * The status of a receive call that found no message. The front also uses the code MESSAGE_NOT_FOUND when no leader responded,
 * but with a different text.
 */
export const nothingFound: BodyStatus = { code: statusCode.MESSAGE_NOT_FOUND, message: 'no new message' };

const codeNames = new Map<number, string>(Object.entries(statusCode).map(([name, code]) => [code, name]));

function codeName(code: number): string {
  return codeNames.get(code) ?? String(code);
}

/** Prefixes a status's text with the name of its code, because the Java client's exceptions show only the text. */
export function named(status: BodyStatus): BodyStatus {
  const { code, message } = status;
  const name = codeName(code);
  return message.startsWith(name) ? status : { code, message: `${name}: ${message}` };
}

const reasonCodes: Readonly<Record<RejectReason, StatusCode>> = {
  badRequest: statusCode.BAD_REQUEST,
  malformed: statusCode.MESSAGE_CORRUPTED,
  clientId: statusCode.CLIENT_ID_REQUIRED,
  topicName: statusCode.ILLEGAL_TOPIC,
  groupName: statusCode.ILLEGAL_CONSUMER_GROUP,
  tag: statusCode.ILLEGAL_MESSAGE_TAG,
  key: statusCode.ILLEGAL_MESSAGE_KEY,
  messageGroup: statusCode.ILLEGAL_MESSAGE_GROUP,
  messageId: statusCode.ILLEGAL_MESSAGE_ID,
  propertyKey: statusCode.ILLEGAL_MESSAGE_PROPERTY_KEY,
  messageType: statusCode.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
  deliveryTime: statusCode.ILLEGAL_DELIVERY_TIME,
  bodyEmpty: statusCode.MESSAGE_BODY_EMPTY,
  bodyTooLarge: statusCode.MESSAGE_BODY_TOO_LARGE,
  propertiesTooLarge: statusCode.MESSAGE_PROPERTIES_TOO_LARGE,
  requestTooLarge: statusCode.PAYLOAD_TOO_LARGE,
  filter: statusCode.ILLEGAL_FILTER_EXPRESSION,
  invisibleTime: statusCode.ILLEGAL_INVISIBLE_TIME,
  transactionId: statusCode.INVALID_TRANSACTION_ID,
  topicNotFound: statusCode.TOPIC_NOT_FOUND,
  topicNotReadable: statusCode.FORBIDDEN,
  overloaded: statusCode.TOO_MANY_REQUESTS,
  drained: statusCode.HA_NOT_AVAILABLE,
};

export function rejectedStatus({ reason, message }: Rejected): BodyStatus {
  return { code: reasonCodes[reason], message };
}

/** An RPC handler throws this error to return the given RocketMQ status in the response body. */
export class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: BodyStatus;

  constructor(status: BodyStatus) {
    super(status.message);
    this.status = status;
  }
}

/** Converts an error that an RPC handler threw to the RocketMQ status for the response body. Rethrows unexpected errors. */
export function thrownStatus(error: unknown): BodyStatus {
  if (error instanceof StatusError) return error.status;
  if (error instanceof Rejected) return rejectedStatus(error);
  throw error;
}

/**
 * Returns the overall status for a request with several entries: the first entry's status if all entries have the same code, and
 * otherwise MULTIPLE_RESULTS.
 */
export function commonStatus(statuses: readonly BodyStatus[]): BodyStatus {
  const first = statuses[0];
  if (first === undefined) return okStatus;
  if (statuses.every((status) => status.code === first.code)) return first;
  return named({ code: statusCode.MULTIPLE_RESULTS, message: 'the entries have different results' });
}

/** Returns the name of the status code in a response body, for metrics. */
export function codeInBody(response: unknown): string {
  if (typeof response !== 'object' || response === null || !('status' in response)) return 'OK';
  const { status } = response;
  return typeof status === 'object' && status !== null && 'code' in status
    ? codeName(Number(status.code))
    : 'OK';
}
