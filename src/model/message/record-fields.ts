import { fnv1a } from '../placement.ts';
import { messageKind, messageRecord as at, messageView } from './message-record.ts';
import { systemTag, timeTag } from './fields.ts';
import { FieldCursor } from '../../bytes/field-cursor.ts';

/** Returns the end offset of the message record that begins at `start`. Returns -1 if no complete message record begins there. */
export function messageEnd(data: Buffer, start: number): number {
  if (start + at.fixedBytes > data.length) return -1;
  const end = start + data.readUInt32LE(start + at.bytes);
  const fixed = at.fixedBytes + data.readUInt16LE(start + at.topicBytes);
  if (data.readUInt8(start + at.kind) !== messageKind) return -1;
  return end > data.length || end - start < fixed ? -1 : end;
}

/** Returns whether the message record at offset `start` belongs to `topic`, which is given as UTF-8 bytes. */
export function hasTopic(data: Buffer, start: number, topic: Buffer): boolean {
  const bytes = data.readUInt16LE(start + at.topicBytes);
  const from = start + at.fixedBytes;
  if (bytes !== topic.length) return false;
  // For a short name, a loop is faster than `compare`.
  for (let i = 0; i < bytes; i++) if (data[from + i] !== topic[i]) return false;
  return true;
}

/** Returns whether the buffer holds exactly one message record, and that record has the given topic, queue id and queue offset. */
export function isMessageAt(record: Buffer, topic: Buffer, queueId: number, queueOffset: number): boolean {
  return (
    messageEnd(record, 0) === record.length &&
    messageView.queueId(record, 0) === queueId &&
    messageView.queueOffset(record, 0) === queueOffset &&
    hasTopic(record, 0, topic)
  );
}

const fields = new FieldCursor();
const embedded = new FieldCursor();

/** Parses the protobuf field at offset `start`. Returns the field's tag and the offsets at which its value starts and ends. */
export function fieldAt(
  data: Buffer,
  start: number,
): { readonly tag: number; readonly payload: number; readonly end: number } {
  fields.reset(data, start, start + 1).next();
  const field = { tag: fields.tag, payload: fields.start, end: fields.end };
  fields.next();
  return field;
}

// The functions below read system properties from the message record at offset `start`. As in protobuf, if a field occurs more
// than once, the last occurrence wins.

/** Returns the 32-bit FNV-1a hash of the message's ordering key (message group), or undefined if the message has none. */
export function messageGroupHash(data: Buffer, start: number): number | undefined {
  let hash: number | undefined;
  for (const field = systemFields(data, start); field.next();)
    if (field.tag === systemTag.messageGroup) hash = fnv1a(data, field.start, field.end);
  return hash;
}

export function messageGroupOf(data: Buffer, start: number): string | undefined {
  let name: string | undefined;
  for (const field = systemFields(data, start); field.next();)
    if (field.tag === systemTag.messageGroup) name = data.toString('utf8', field.start, field.end);
  return name;
}

/** Returns a delayed message's delivery time in ms since 1970, or 0 if the time is absent or negative. */
export function deliveryMs(data: Buffer, start: number): number {
  return timeMs(data, start, systemTag.deliveryTimestamp) ?? 0;
}

/**
 * Returns the delay, in ms, before the broker first asks a producer for the outcome of the message's transaction. Returns
 * undefined if the message does not specify a delay.
 */
export function recoveryMs(data: Buffer, start: number): number | undefined {
  return timeMs(data, start, systemTag.orphanedTransactionRecoveryDuration);
}

/** Returns the message's priority, or 0 if the priority is absent or negative. */
export function priorityOf(data: Buffer, start: number): number {
  let priority = 0;
  for (const field = systemFields(data, start); field.next();)
    if (field.tag === systemTag.priority) priority = field.int32();
  return Math.max(0, priority);
}

/** Returns the message's keys. As in RocketMQ, an empty key counts as unset. */
export function keysOf(data: Buffer, start: number): string[] {
  const keys: string[] = [];
  for (const field = systemFields(data, start); field.next();)
    if (field.tag === systemTag.keys && field.end > field.start)
      keys.push(data.toString('utf8', field.start, field.end));
  return keys;
}

export function hasKey(data: Buffer, start: number, key: Buffer): boolean {
  let isFound = false;
  for (const field = systemFields(data, start); field.next();)
    isFound ||= field.tag === systemTag.keys && key.compare(data, field.start, field.end) === 0;
  return isFound;
}

/**
 * Reads a Timestamp or Duration system property and returns it in ms. Protobuf allows such a field to be split into several
 * occurrences, but the gateway has merged them before the message was stored.
 */
function timeMs(data: Buffer, start: number, tag: number): number | undefined {
  let ms: number | undefined;
  for (const field = systemFields(data, start); field.next();) {
    if (field.tag !== tag) continue;
    let seconds = 0;
    let nanos = 0;
    for (embedded.reset(data, field.start, field.end); embedded.next();)
      if (embedded.tag === timeTag.seconds) seconds = embedded.int64();
      else if (embedded.tag === timeTag.nanos) nanos = embedded.int32();
    ms = Math.max(0, seconds * 1000 + Math.floor(nanos / 1_000_000));
  }
  return ms;
}

function systemFields(data: Buffer, start: number): FieldCursor {
  const message = start + at.fixedBytes + data.readUInt16LE(start + at.topicBytes);
  const from = message + data.readUInt32LE(start + at.systemPropertiesStart);
  return fields.reset(data, from, from + data.readUInt32LE(start + at.systemPropertiesBytes));
}
