import { FlotillaError } from '../../errors/flotilla-error.ts';
import { messageRecord, messageView } from './message-record.ts';

/** The parsed fields of a message's CommitLog record. The buffers share memory with `record`. */
export interface StoredMessage {
  readonly topic: string;
  readonly queueId: number;
  readonly queueOffset: number;
  /** The time at which the leader stored the message, in ms since 1970. */
  readonly storeTimestamp: number;
  readonly messageId: string;
  /** The client's encoded protobuf `Message`. */
  readonly message: Buffer;
  readonly bodyMd5: Buffer;
  readonly record: Buffer;
}

/** Parses a message record. Throws DATA_CORRUPT if its length is wrong. */
export function storedMessage(record: Buffer): StoredMessage {
  if (record.length < messageRecord.fixedBytes || messageView.bytes(record, 0) !== record.length)
    throw new FlotillaError('DATA_CORRUPT', 'a stored message has an invalid length');
  return {
    topic: messageView.topic(record, 0),
    queueId: messageView.queueId(record, 0),
    queueOffset: messageView.queueOffset(record, 0),
    storeTimestamp: messageView.storeTimestampMs(record, 0),
    messageId: messageView.messageId(record, 0),
    message: messageView.message(record, 0),
    bodyMd5: messageView.bodyMd5(record, 0),
    record,
  };
}
