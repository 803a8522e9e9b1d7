import type { SendResult } from '../../../gateway/api.ts';
import { okStatus, type BodyStatus } from '../status.ts';
import { varintBytes, writeVarint } from '../../../bytes/bytes.ts';
import { messageRecord } from '../../../model/message/message-record.ts';

/**
 * Copies the message ids out of a send request's records, for use in the response. Each id is stored as a u16 length followed by
 * its bytes, in record order. A copy is needed because sending transfers ownership of the records' buffer.
 */
export function copyMessageIds(records: Buffer): Buffer {
  let bytes = 0;
  for (let at = 0; at < records.length; at += records.readUInt32LE(at + messageRecord.bytes))
    bytes += 2 + records.readUInt16LE(at + messageRecord.messageIdBytes);
  const ids = Buffer.allocUnsafe(bytes);
  let to = 0;
  for (let at = 0; at < records.length; at += records.readUInt32LE(at + messageRecord.bytes)) {
    const length = records.readUInt16LE(at + messageRecord.messageIdBytes);
    const message = at + messageRecord.fixedBytes + records.readUInt16LE(at + messageRecord.topicBytes);
    const start = message + records.readUInt32LE(at + messageRecord.messageIdStart);
    to = ids.writeUInt16LE(length, to);
    to += records.copy(ids, to, start, start + length);
  }
  return ids;
}

/**
 * Returns `count` empty message ids in the format of `copyMessageIds`. They serve as placeholders when a request cannot be
 * parsed, because the response still needs one entry per message.
 */
export function emptyMessageIds(count: number): Buffer {
  return Buffer.alloc(2 * count);
}

export function encodeStatus(status: BodyStatus): Buffer {
  const text = Buffer.byteLength(status.message);
  const into = Buffer.allocUnsafe(2 + varintBytes(status.code) + varintBytes(text) + text);
  into[0] = 0x08;
  let at = writeVarint(into, 1, status.code);
  into[at] = 0x12;
  at = writeVarint(into, at + 1, text);
  into.write(status.message, at);
  return into;
}

/**
 * The result of a successful send: the queue and offset of each message. For delayed messages, `handles` lists the recall
 * handles. For transactional messages, it lists the transaction ids.
 */
export interface Stored extends SendResult {
  readonly handles?: readonly string[] | undefined;
  /** The response field in which `handles` are returned. @default 'recallHandle' */
  readonly handleField?: keyof typeof handleTag | undefined;
}

/** The protobuf tags of the two SendResultEntry fields that can hold a message's handle. */
const handleTag = { transactionId: 0x1a, recallHandle: 0x2a } as const;

const okBytes = encodeStatus(okStatus);

/**
 * Encodes a SendMessageResponse. Each message gets an entry with its id, its queue offset and the status of the whole request.
 * @param ids the message ids, from `copyMessageIds`
 * @param result where the messages were stored, or undefined if the send failed
 */
export function encodeSendResponse(status: BodyStatus, ids: Buffer, result: Stored | undefined): Buffer {
  const statusBytes = status === okStatus ? okBytes : encodeStatus(status);
  const statusField = 1 + varintBytes(statusBytes.length) + statusBytes.length;
  const into = Buffer.allocUnsafe(statusField + entriesBytes(ids, statusField, result));
  let at = writeBytes(into, 0, 0x0a, statusBytes);
  let index = 0;
  for (let from = 0; from < ids.length; index += 1) {
    const length = ids.readUInt16LE(from);
    const offset = result?.queueOffsets[index] ?? 0;
    const handle = result?.handles?.[index];
    into[at] = 0x12;
    at = writeVarint(into, at + 1, entryBytes(length, statusField, offset) + handleBytes(handle));
    at = writeBytes(into, at, 0x0a, statusBytes);
    into[at] = 0x12;
    at = writeVarint(into, at + 1, length);
    at += ids.copy(into, at, from + 2, from + 2 + length);
    into[at] = 0x20;
    at = writeVarint(into, at + 1, offset);
    const tag = handleTag[result?.handleField ?? 'recallHandle'];
    if (handle !== undefined) at = writeBytes(into, at, tag, Buffer.from(handle));
    from += 2 + length;
  }
  return into;
}

function entryBytes(idBytes: number, statusField: number, offset: number): number {
  return statusField + 1 + varintBytes(idBytes) + idBytes + 1 + varintBytes(offset);
}

/**
 * Returns the encoded size in bytes of the field that holds a recall handle or transaction id. Both are ASCII, so each character
 * is one byte.
 */
function handleBytes(handle: string | undefined): number {
  return handle === undefined ? 0 : 1 + varintBytes(handle.length) + handle.length;
}

function entriesBytes(ids: Buffer, statusField: number, result: Stored | undefined): number {
  let bytes = 0;
  let index = 0;
  for (let from = 0; from < ids.length; index += 1) {
    const length = ids.readUInt16LE(from);
    const handle = handleBytes(result?.handles?.[index]);
    const entry = entryBytes(length, statusField, result?.queueOffsets[index] ?? 0) + handle;
    bytes += 1 + varintBytes(entry) + entry;
    from += 2 + length;
  }
  return bytes;
}

function writeBytes(into: Buffer, offset: number, tag: number, bytes: Buffer): number {
  into[offset] = tag;
  const at = writeVarint(into, offset + 1, bytes.length);
  return at + bytes.copy(into, at);
}
