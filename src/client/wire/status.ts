import { isErrorCode, type ErrorCode } from '../../errors/codes.ts';
import { done, refused, unknown, type Outcome } from '../../errors/outcome.ts';
import { DecodeError, Reader } from '../../bytes/bytes.ts';
import { skipField } from '../../bytes/protobuf.ts';

/** The `Status` message in a RocketMQ (`apache.rocketmq.v2`) response. */
export interface Status {
  readonly code: number;
  readonly message: string;
}

const statusField = { code: 0x08, message: 0x12 } as const;

export function readStatus(bytes: Buffer): Status {
  const reader = new Reader(bytes);
  let code = 0;
  let message = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === statusField.code) code = reader.varint();
    else if (tag === statusField.message) message = reader.string();
    else skipField(reader, tag);
  }
  return { code, message };
}

const ok = 20000;
const refusals: Readonly<Record<number, ErrorCode>> = {
  40008: 'TRANSACTION_INVALID',
  40013: 'RECEIPT_INVALID',
  40014: 'TOPIC_TYPE_MISMATCH',
  40100: 'UNAUTHORIZED',
  40300: 'FORBIDDEN',
  40402: 'TOPIC_NOT_FOUND',
  40403: 'GROUP_NOT_FOUND',
  41300: 'LIMIT_EXCEEDED',
  41301: 'LIMIT_EXCEEDED',
  42900: 'OVERLOADED',
  43101: 'LIMIT_EXCEEDED',
};

/**
 * Converts a RocketMQ status to an outcome: done, refused (the request had no effect) or unknown. Flotilla servers put their own
 * error code into the status text, possibly after the status name, as in `MESSAGE_NOT_FOUND: NO_LEADER: ...`. With other servers,
 * only a client error code (40000 to 49999) proves that the request had no effect.
 */
export function outcomeOf({ code, message }: Status): Outcome<null> {
  if (code === ok) return done(null);
  const reported = message.split(': ', 2).findLast(isErrorCode);
  if (reported === 'OUTCOME_UNKNOWN') return unknown(message);
  const refusal =
    reported ?? refusals[code] ?? (code >= 40000 && code < 50000 ? 'INVALID_ARGUMENT' : undefined);
  return refusal === undefined ? unknown(message) : refused(refusal, message);
}

/** Decodes a successful call's response with the function `read`. If the response is malformed, the call's outcome is unknown. */
export function readResponse<Bytes, T>(
  response: Outcome<Bytes>,
  read: (bytes: Bytes) => Outcome<T>,
): Outcome<T> {
  if (response.kind !== 'done') return response;
  try {
    return read(response.value);
  } catch (error) {
    if (error instanceof DecodeError) return unknown(`malformed response: ${error.message}`);
    throw error;
  }
}
