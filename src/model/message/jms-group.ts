import { createHash, randomUUID } from 'node:crypto';
import { Writer } from '../../bytes/bytes.ts';
import { FieldCursor } from '../../bytes/field-cursor.ts';
import { fnv1a } from '../placement.ts';
import { messageTag } from './fields.ts';
import { messageRecord, messageView, recordFlag } from './message-record.ts';
import { packKind } from './pack/layout.ts';
import { hasControlCharacter } from './user-property.ts';

/*
 * How a JMSXGroupID is stored. In a FIFO topic, it becomes the message group of a FIFO message. Any other message keeps its type,
 * and carries the hash of that message group in the field `jmsGroup`, so RocketMQ clients see an ordinary message.
 */

const ungroupedPrefix = '$ungrouped/';
const nameBytesMax = 63;
const fields = new FieldCursor();

/** Converts a JMSXGroupID, which can be any text, to a valid message group. */
export function messageGroupOfId(id: string): string {
  const isValid = Buffer.byteLength(id) <= nameBytesMax && id.trim() !== '' && !hasControlCharacter(id);
  return isValid && !isPlaceholderGroup(id) ? id : createHash('sha256').update(id).digest('base64url');
}

/** Returns a unique message group for a message without a JMSXGroupID, because a FIFO topic requires one. */
export function placeholderGroup(): string {
  return ungroupedPrefix + randomUUID();
}

export function isPlaceholderGroup(messageGroup: string): boolean {
  return messageGroup.startsWith(ungroupedPrefix);
}

/** Encodes the protobuf field `jmsGroup`, including its tag. */
export function encodeJmsGroup(messageGroup: string): Buffer {
  const name = Buffer.from(messageGroup);
  return new Writer({ capacity: 32 })
    .varint(messageTag.jmsGroup)
    .varint(fnv1a(name, 0, name.length))
    .finish();
}

/** Whether the record at offset `at` has the field `jmsGroup`. It reads only the header. The messages of a pack have no group. */
export function hasJmsGroup(data: Buffer, at: number): boolean {
  return (
    data[at + messageRecord.kind] !== packKind &&
    (data.readUInt16LE(at + messageRecord.flags) & recordFlag.jmsGroup) !== 0
  );
}

export function jmsGroupHash(data: Buffer, at: number): number | undefined {
  if (!hasJmsGroup(data, at)) return undefined;
  const message = messageView.message(data, at);
  let hash: number | undefined;
  for (fields.reset(message, 0, message.length); fields.next();)
    if (fields.tag === messageTag.jmsGroup) hash = fields.int32() >>> 0;
  return hash;
}
