import { createHash } from 'node:crypto';
import { assert } from '../../errors/flotilla-error.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { md5 } from '../../bytes/md5.ts';

/** The value of the `kind` byte in the CommitLog record of a message that is in a queue. */
export const messageKind = 1;
/** The values of the `kind` byte for a delayed message (`delayedKind`) and for a message in an open transaction (`halfKind`). */
export const delayedKind = 5;
export const halfKind = 6;

/**
 * The byte offsets of the header fields in a message's CommitLog record. A record consists of this fixed-size header, the topic
 * name (UTF-8), and the client's protobuf Message. The Message is stored as received, with one exception: if a non-repeated
 * embedded message occurs several times, the occurrences are merged into one.
 */
export const messageRecord = {
  fixedBytes: 88,
  /** u32: the size of the whole record in bytes. */ bytes: 0,
  /** u8: the record kind, which is `messageKind` for a message in a queue. */ kind: 4,
  /** u8: the message type, as a value of the MessageType enum of apache.rocketmq.v2. */ messageType: 5,
  /** u16: the length in bytes of the topic name that follows the header. */ topicBytes: 6,
  /** u32: the id of the message's queue, which the leader assigns. */ queueId: 8,
  /** u32: the byte offset of the value of `system_properties`, relative to the start of the protobuf Message. */
  systemPropertiesStart: 12,
  /** u64: the message's offset in its queue, which the leader assigns. */ queueOffset: 16,
  /** u64: the time at which the leader stored the message, in ms since 1970. */ storeTimestamp: 24,
  /** 8 bytes: the first 8 bytes of the MD5 of the trimmed tag, or zeros if the message has no tag. */ tagHash: 32,
  /** 16 bytes: the deduplication key. It is the MD5 of `topic + '\0' + messageId`, where `topic` includes the namespace. */
  idHash: 40,
  /** 16 bytes: the MD5 of the message body as the client sent it, which may be compressed. */ bodyMd5: 56,
  /** u32: the length in bytes of the value of `system_properties`. */ systemPropertiesBytes: 72,
  /** u32: the byte offset of the message id, relative to the start of the protobuf Message. */ messageIdStart: 76,
  /** u16: the length of the message id in bytes. */ messageIdBytes: 80,
  /** u16: the byte offset of the message's tag within the value of `system_properties`, or 0xffff if the message has no tag. */
  tagStart: 82,
  /** u16: the length of the message's tag in bytes. */ tagBytes: 84,
  /** u16: the `recordFlag` bits for the optional fields in the stored Message. */
  flags: 86,
} as const;

const M = messageRecord;

/**
 * Reads the fields of a message record in place, without allocating an object per message. The record starts at `at` in `data`.
 * Returned buffers share memory with `data`.
 */
export const messageView = {
  bytes: (data: Buffer, at: number): number => data.readUInt32LE(at + M.bytes),
  isMessage: (data: Buffer, at: number): boolean => data.readUInt8(at + M.kind) === messageKind,
  messageType: (data: Buffer, at: number): number => data.readUInt8(at + M.messageType),
  topicBytes: (data: Buffer, at: number): number => data.readUInt16LE(at + M.topicBytes),
  topic: topicOf,
  queueId: (data: Buffer, at: number): number => data.readUInt32LE(at + M.queueId),
  queueOffset: (data: Buffer, at: number): number => readU64(data, at + M.queueOffset),
  storeTimestampMs: (data: Buffer, at: number): number => readU64(data, at + M.storeTimestamp),
  tagHash: (data: Buffer, at: number): Buffer => data.subarray(at + M.tagHash, at + M.tagHash + 8),
  idHash: (data: Buffer, at: number): Buffer => data.subarray(at + M.idHash, at + M.idHash + 16),
  bodyMd5: (data: Buffer, at: number): Buffer => data.subarray(at + M.bodyMd5, at + M.bodyMd5 + 16),
  /** Returns the client's protobuf Message. */
  message: (data: Buffer, at: number): Buffer =>
    data.subarray(
      at + M.fixedBytes + data.readUInt16LE(at + M.topicBytes),
      at + data.readUInt32LE(at + M.bytes),
    ),
  messageId: (data: Buffer, at: number): string => {
    const start =
      at + M.fixedBytes + data.readUInt16LE(at + M.topicBytes) + data.readUInt32LE(at + M.messageIdStart);
    return data.toString('utf8', start, start + data.readUInt16LE(at + M.messageIdBytes));
  },
  /** Returns the message's tag, or undefined if it has none. */
  tag: (data: Buffer, at: number): string | undefined => {
    const tagStart = data.readUInt16LE(at + M.tagStart);
    if (tagStart === 0xffff) return undefined;
    const start =
      at +
      M.fixedBytes +
      data.readUInt16LE(at + M.topicBytes) +
      data.readUInt32LE(at + M.systemPropertiesStart) +
      tagStart;
    return data.toString('utf8', start, start + data.readUInt16LE(at + M.tagBytes));
  },
  /** Writes the fields that the leader assigns when it stores the message. */
  assign: (
    data: Buffer,
    at: number,
    place: { queueId: number; queueOffset: number; storeTimestampMs: number },
  ): void => {
    assert(Number.isSafeInteger(place.queueOffset), 'queue offset is out of range (I25)');
    data.writeUInt32LE(place.queueId, at + M.queueId);
    writeU64(data, at + M.queueOffset, place.queueOffset);
    writeU64(data, at + M.storeTimestamp, place.storeTimestampMs);
  },
} as const;

let lastTopic = '';

/** Adjacent records usually share a topic. Returning the same string saves decoding it, and hashing it for each map lookup. */
function topicOf(data: Buffer, at: number): string {
  const start = at + M.fixedBytes;
  const bytes = data.readUInt16LE(at + M.topicBytes);
  let same = 0;
  if (bytes === lastTopic.length)
    while (same < bytes && data[start + same] === lastTopic.charCodeAt(same)) same++;
  if (same > 0 && same === bytes) return lastTopic;
  const topic = data.toString('utf8', start, start + bytes);
  // The comparison above is valid only for one byte per character.
  if (topic.length === bytes) lastTopic = topic;
  return topic;
}

/**
 * Returns the MD5 of the tag in `data`, without surrounding whitespace, which a tag filter cannot express. The next MD5
 * computation overwrites the returned bytes.
 */
export function trimmedTagMd5(data: Buffer, start: number, end: number): Uint8Array {
  if (isVisibleAscii(data[start]) && isVisibleAscii(data[end - 1])) return md5(data, start, end);
  const trimmed = Buffer.from(data.toString('utf8', start, end).trim());
  return md5(trimmed, 0, trimmed.length);
}

export function isVisibleAscii(byte = 0): boolean {
  return byte > 0x20 && byte < 0x7f;
}

/** Returns a tag's hash as it is stored in ConsumeQueue entries. */
export function tagHash(tag: string): Buffer {
  return createHash('md5').update(tag).digest().subarray(0, 8);
}

/** The bit masks for `messageRecord.flags`. A bit is set if the stored message contains the optional field of the same name. */
export const recordFlag = {
  digest: 1,
  encoding: 2,
  bornTimestamp: 4,
  jmsGroup: 0x100,
  recipient: 0x200,
} as const;
