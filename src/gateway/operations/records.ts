import { recordKind } from '../../commitlog/format/layout.ts';
import { DecodeError } from '../../bytes/bytes.ts';
import type { PullResult } from '../../model/classic/queues.ts';
import type { Delivery, ReadMessagesResult, SendRequest } from '../../store/api.ts';
import { isWholePack } from '../../store/messages/packed-message.ts';
import { isPack, packRecord } from '../../model/message/pack/layout.ts';
import { messageRecord } from '../../model/message/message-record.ts';
import { smallBytes } from '../../net/memory/budget.ts';
import type { ResultRecords } from './operation.ts';

/**
 * Throws `DecodeError` unless the bytes are exactly `count` message records or one pack. The leader checks forwarded sends in
 * this way because the store does not validate records.
 */
export function checkRecords(records: Buffer, count: number): void {
  if (isWholePack(records)) return;
  let at = 0;
  for (let left = count; left > 0; left -= 1) at = recordEnd(records, at);
  if (count === 0 || at !== records.length)
    throw new DecodeError('the records do not match the message count of the send');
}

export function isOneSmallMessage({ records, count }: Pick<SendRequest, 'records' | 'count'>): boolean {
  return count === 1 && records.length <= smallBytes && !isPack(records);
}

/** Returns the end of the message record at byte `at`. Throws `DecodeError` if there is none. */
export function recordEnd(records: Buffer, at: number): number {
  const room = records.length - at;
  if (room < messageRecord.fixedBytes) throw new DecodeError('truncated record');
  const bytes = records.readUInt32LE(at + messageRecord.bytes);
  const least = messageRecord.fixedBytes + records.readUInt16LE(at + messageRecord.topicBytes);
  if (bytes < least || bytes > room) throw new DecodeError(`record of ${bytes} bytes does not fit`);
  if (records[at + messageRecord.kind] !== recordKind.message) throw new DecodeError('not a message record');
  return at + bytes;
}

/**
 * Copies the records of a send for a retry, and resets the fields that a leader assigns: record kind, queue id, offset and store
 * timestamp. The reset is needed because the leader of the first attempt owns the original buffer and may have written to it.
 */
export function unassigned(records: Buffer): Buffer {
  const copy = Buffer.from(records);
  for (let at = 0; at < copy.length; at += copy.readUInt32LE(at + messageRecord.bytes)) {
    if (isPack(copy)) copy.writeUInt32LE(0, packRecord.headerCrc);
    else copy.writeUInt8(recordKind.message, at + messageRecord.kind);
    copy.writeUInt32LE(0, at + messageRecord.queueId);
    copy.fill(0, at + messageRecord.queueOffset, at + messageRecord.tagHash);
  }
  return copy;
}

export const receivedRecords: ResultRecords<readonly Delivery[]> = {
  of: (deliveries) => deliveries.map(({ record }) => record),
  replace: withRecords,
};

export const pulledRecords: ResultRecords<PullResult> = {
  of: ({ records }) => records.map(({ record }) => record),
  replace: (result, records) => ({ ...result, records: withRecords(result.records, records) }),
};

export const readRecords: ResultRecords<ReadMessagesResult> = {
  of: ({ records }) => records,
  replace: (result, records) => ({ ...result, records }),
};

/** Replaces each item's record with the one at the same index. */
function withRecords<T extends { readonly record: Buffer }>(
  items: readonly T[],
  records: readonly Buffer[],
): T[] {
  return items.map((item, index) => {
    const record = records[index] ?? item.record;
    return record === item.record ? item : { ...item, record };
  });
}
