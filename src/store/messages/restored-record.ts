import { hash } from 'node:crypto';
import { messageRecord, messageView } from '../../model/message/message-record.ts';
import { isPack, packCrc, packRecord } from '../../model/message/pack/layout.ts';
import { renamedRecord } from './dead-letter.ts';

/** Returns a copy of a stored message, pack or pending message that belongs to `topic`. The ids and the position do not change. */
export function restoredRecord(record: Buffer, topic: string): Buffer {
  if (messageView.topic(record, 0) === topic) return Buffer.from(record);
  const copy = isPack(record) ? renamedPack(record, topic) : renamedRecord(record, topic);
  const id = isPack(record)
    ? messageView.idHash(record, 0).toString('hex')
    : messageView.messageId(record, 0);
  hash('md5', `${topic}\0${id}`, 'buffer').copy(copy, messageRecord.idHash);
  messageView.assign(copy, 0, {
    queueId: messageView.queueId(record, 0),
    queueOffset: messageView.queueOffset(record, 0),
    storeTimestampMs: messageView.storeTimestampMs(record, 0),
  });
  return copy;
}

function renamedPack(pack: Buffer, topic: string): Buffer {
  const name = Buffer.from(topic);
  const contents = pack.subarray(packRecord.fixedBytes + messageView.topicBytes(pack, 0));
  const copy = Buffer.concat([pack.subarray(0, packRecord.fixedBytes), name, contents]);
  copy.writeUInt32LE(copy.length, packRecord.bytes);
  copy.writeUInt16LE(name.length, packRecord.topicBytes);
  copy.writeUInt32LE(packCrc(copy), packRecord.crc);
  return copy;
}
