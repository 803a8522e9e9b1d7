import { Reader, Writer } from '../bytes/bytes.ts';
import { skipField } from '../bytes/protobuf.ts';
import type { ReturnAddress } from '../model/classic/requests.ts';
import { rawMethod } from './frame.ts';
import { requestReader } from '../bytes/request-reader.ts';

/** The gRPC methods defined in proto/flotilla/v1/request.proto. They exchange raw bytes, so that the SDK needs no protobuf library. */
const unary = { requestStream: false, responseStream: false } as const;
export const requestMethod = rawMethod('/flotilla.v1.Requests/Request', unary);
export const replyMethod = rawMethod('/flotilla.v1.Requests/Reply', unary);

const field = {
  message: 0x0a,
  timeoutMs: 0x10,
  replyTo: 0x12,
  correlationId: 0x1a,
  delivered: 0x08,
} as const;
const nothing: Buffer = Buffer.alloc(0);

export interface RequestCall {
  /** An encoded `apache.rocketmq.v2.Message`. */
  readonly message: Buffer;
  readonly timeoutMs: number;
}

export interface ReplyCall extends ReturnAddress {
  /** An encoded `apache.rocketmq.v2.Message`. */
  readonly message: Buffer;
}

function withMessage(message: Buffer): Writer {
  return new Writer({ capacity: message.length + 256 }).u8(field.message).bytes(message);
}

export function encodeRequestCall({ message, timeoutMs }: RequestCall): Buffer {
  return withMessage(message).u8(field.timeoutMs).varint(timeoutMs).finish();
}

/** @throws DecodeError */
export function decodeRequestCall(bytes: Buffer): RequestCall {
  const call = { message: nothing, timeoutMs: 0 };
  for (const reader = requestReader(bytes); reader.remaining > 0;) {
    const tag = reader.varint();
    if (tag === field.message) call.message = reader.bytes();
    else if (tag === field.timeoutMs) call.timeoutMs = reader.varint();
    else skipField(reader, tag);
  }
  return call;
}

export function encodeRequestResponse(reply: Buffer | undefined): Buffer {
  return reply === undefined ? nothing : withMessage(reply).finish();
}

/** Returns the encoded reply, or undefined if none arrived in time. @throws DecodeError */
export function decodeRequestResponse(bytes: Buffer): Buffer | undefined {
  let reply = nothing;
  for (const reader = new Reader(bytes); reader.remaining > 0;) {
    const tag = reader.varint();
    if (tag === field.message) reply = reader.bytes();
    else skipField(reader, tag);
  }
  return reply.length === 0 ? undefined : reply;
}

export function encodeReplyCall({ message, replyTo, correlationId }: ReplyCall): Buffer {
  return withMessage(message)
    .u8(field.replyTo)
    .string(replyTo)
    .u8(field.correlationId)
    .string(correlationId)
    .finish();
}

/** @throws DecodeError */
export function decodeReplyCall(bytes: Buffer): ReplyCall {
  const call = { message: nothing, replyTo: '', correlationId: '' };
  for (const reader = requestReader(bytes); reader.remaining > 0;) {
    const tag = reader.varint();
    if (tag === field.message) call.message = reader.bytes();
    else if (tag === field.replyTo) call.replyTo = reader.string();
    else if (tag === field.correlationId) call.correlationId = reader.string();
    else skipField(reader, tag);
  }
  return call;
}

export function encodeReplyResponse(isDelivered: boolean): Buffer {
  return Buffer.from([field.delivered, Number(isDelivered)]);
}

/** Returns whether the reply was delivered. @throws DecodeError */
export function decodeReplyResponse(bytes: Buffer): boolean {
  let isDelivered = false;
  for (const reader = new Reader(bytes); reader.remaining > 0;) {
    const tag = reader.varint();
    if (tag === field.delivered) isDelivered = reader.varint() !== 0;
    else skipField(reader, tag);
  }
  return isDelivered;
}
