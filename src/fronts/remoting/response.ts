import type { ErrorCode } from '../../errors/codes.ts';
import type { Failure, Outcome } from '../../errors/outcome.ts';
import { responseCodes } from '../../proto/remoting/codes.ts';
import type { Fields } from '../../proto/remoting/command.ts';
import { stringifyFastjson } from '../../proto/remoting/fastjson.ts';
import { lateSend } from '../send-queue.ts';

/** The parts of a response that a handler decides. */
export interface Response {
  /** @default success */
  readonly code?: number;
  readonly remark?: string;
  readonly fields?: Fields;
  readonly body?: Buffer;
  /** Replaces `body` if parts of it are shared with other responses. */
  readonly parts?: readonly Buffer[];
  /** Called when the connection has pinned or dropped the body. */
  readonly release?: () => void;
}

export const success: Response = {};

export function jsonResponse(value: unknown): Response {
  return { body: Buffer.from(stringifyFastjson(value)) };
}

/** Ends a request with an error response. */
export class ResponseError extends Error {
  override readonly name = 'ResponseError';
  readonly code: number;
  /** The outcome that the response reports, if it has a Flotilla error code. */
  readonly failure: Failure | undefined;

  constructor(code: number, message: string, failure?: Failure) {
    super(message);
    this.code = code;
    this.failure = failure;
  }
}

/**
 * The response codes for refusals. Every passing fault maps to SERVICE_NOT_AVAILABLE, which all producers retry. The codes 10 to
 * 12 are never used, because applications take them for success.
 */
const codes: Partial<Record<ErrorCode, number>> = {
  NOT_LEADER: responseCodes.serviceNotAvailable,
  NO_LEADER: responseCodes.serviceNotAvailable,
  UNREACHABLE: responseCodes.serviceNotAvailable,
  CLOSED: responseCodes.serviceNotAvailable,
  OVERLOADED: responseCodes.serviceNotAvailable,
  DISK_FULL: responseCodes.serviceNotAvailable,
  STORAGE_FAILED: responseCodes.serviceNotAvailable,
  SLICE_MOVED: responseCodes.serviceNotAvailable,
  SEND_ELSEWHERE: responseCodes.serviceNotAvailable,
  QUOTA_EXCEEDED: responseCodes.flowControl,
  TOPIC_NOT_FOUND: responseCodes.topicNotExist,
  GROUP_NOT_FOUND: responseCodes.subscriptionGroupNotExist,
  TOPIC_FORBIDDEN: responseCodes.noPermission,
  UNAUTHORIZED: responseCodes.noPermission,
  FORBIDDEN: responseCodes.noPermission,
};

/** Returns the response for a failed request. The remark starts with Flotilla's error code, which `flotilla errors` explains. */
export function failureResponse(failure: Failure): Required<Pick<Response, 'code' | 'remark'>> {
  if (failure.kind === 'unknown')
    return { code: responseCodes.systemError, remark: `OUTCOME_UNKNOWN: ${failure.message}` };
  return {
    code: codes[failure.code] ?? responseCodes.systemError,
    remark: `${failure.code}: ${failure.message}`,
  };
}

export const lateSendResponse: Response = failureResponse(lateSend);

/** @throws ResponseError unless the request succeeded */
export function unwrap<T>(outcome: Outcome<T>): T {
  if (outcome.kind === 'done') return outcome.value;
  const { code, remark } = failureResponse(outcome);
  throw new ResponseError(code, remark, outcome);
}

/** Whether a retry of the request may succeed without any change by the user. */
export function isTransient(failure: Failure): boolean {
  return failure.kind === 'unknown' || codes[failure.code] === responseCodes.serviceNotAvailable;
}
