import { messageView } from '../../model/message/message-record.ts';
import { packRecord, isPack } from '../../model/message/pack/layout.ts';

/** Counts the messages in a delivery's buffer, which holds a single message record, several concatenated records or a pack. */
export function messagesIn(record: Buffer): number {
  if (isPack(record)) return record.readUInt32LE(packRecord.count);
  let count = 0;
  for (let at = 0; at < record.length; at += messageView.bytes(record, at)) count += 1;
  return count;
}
