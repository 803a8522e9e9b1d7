import { Writer } from '../../bytes/bytes.ts';
import { dataFormats } from '../data-formats.ts';
import { messageTag } from './fields.ts';
import { messageRecord, messageView, recordFlag } from './message-record.ts';
import { isPack } from './pack/layout.ts';
import { fieldAt } from './record-fields.ts';

/*
 * A redriven message is stored in its original topic, but has a recipient: the only consumer group that receives it (S92).
 * The recipient's name is the last field of the protobuf message, and counts only if a flag in the record's header is set.
 * Clients never supply that header, so a producer cannot forge a recipient, and a forwarded message has none.
 */

/** Reads only the record's header. The messages of a pack have no recipient. */
export function hasRecipient(record: Buffer): boolean {
  return !isPack(record) && (record.readUInt16LE(messageRecord.flags) & recordFlag.recipient) !== 0;
}

/** Whether a message or pack may be delivered to a consumer group or, if `group` is undefined, to a reader without one. */
export function isVisibleTo(record: Buffer, group: string | undefined): boolean {
  return !hasRecipient(record) || record.toString('utf8', lastField(record).payload) === group;
}

/** Returns the data format that a broker group needs before it accepts these records from another broker group. */
export function formatOfRecipients(records: readonly Buffer[]): number {
  return records.some(hasRecipient) ? dataFormats.groupRedrives : dataFormats.first;
}

/** Returns a copy of a message record that only `group` receives. */
export function withRecipient(record: Buffer, group: string): Buffer {
  const field = new Writer({ capacity: 256 }).varint(messageTag.recipient).string(group).finish();
  return reframed([record, field], record.readUInt16LE(messageRecord.flags) | recordFlag.recipient);
}

/** Reverses `withRecipient`. Returns the record itself if it has no recipient. */
export function withoutRecipient(record: Buffer): Buffer {
  if (!hasRecipient(record)) return record;
  const flags = record.readUInt16LE(messageRecord.flags) & ~recordFlag.recipient;
  return reframed([record.subarray(0, lastField(record).start)], flags);
}

function reframed(parts: readonly Buffer[], flags: number): Buffer {
  const record = Buffer.concat(parts);
  record.writeUInt32LE(record.length, messageRecord.bytes);
  record.writeUInt16LE(flags, messageRecord.flags);
  return record;
}

/** Returns the offsets in the record at which the message's last field and that field's value start. */
function lastField(record: Buffer): { readonly start: number; readonly payload: number } {
  for (let start = messageRecord.fixedBytes + messageView.topicBytes(record, 0); ;) {
    const { payload, end } = fieldAt(record, start);
    if (end >= record.length) return { start, payload };
    start = end;
  }
}
