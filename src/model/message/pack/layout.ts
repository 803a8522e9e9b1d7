import { crc32 } from '../../../bytes/crc32.ts';

/**
 * The byte offsets of the header fields in a pack. A pack is a producer batch: many messages of one topic in one CommitLog
 * record. The producer builds the pack in its on-disk format. All messages of a pack go to one queue and get consecutive offsets.
 *
 * The fixed-size header is followed by the topic name (UTF-8), the messages, and the columns (arrays with one value per message).
 * Each message is a protobuf `Message` that omits the topic, message id and born timestamp, because those are derived from the
 * header. Integers are little-endian. See docs/internals/file-formats.md for the full format.
 */
export const packRecord = {
  /**
   * The size of a pack's header. A single message's record header has the same size, and has the shared fields at the same
   * offsets.
   */
  fixedBytes: 88,
  /** u32: the size of the whole pack record in bytes. */ bytes: 0,
  /** u8: the record kind, which is 7 for a pack. */ kind: 4,
  /** u8: the type of the pack's messages, as a value of the MessageType enum of apache.rocketmq.v2. */ messageType: 5,
  /** u16: the length in bytes of the topic name that follows the header. */ topicBytes: 6,
  /** u32: the id of the queue that holds the pack's messages, which the leader assigns. */ queueId: 8,
  /** u32: the CRC-32 of the fields that the producer writes. It covers bytes 4 to 7, and all bytes from offset `contents` onward. */
  crc: 12,
  /** u64: the queue offset of the pack's first message, which the leader assigns. */ queueOffset: 16,
  /** u64: the time at which the leader stored the pack, in ms since 1970. */ storeTimestamp: 24,
  /** u32: the CRC-32 of the other bytes before `contents`, which the leader sets from data format 7 on. */ headerCrc: 32,
  /** 16 bytes: the pack's deduplication key, which the gateway sets. */ idHash: 40,
  contents: 56,
  /** u8: the version of the pack format, which is 1. */ version: 56,
  /** u8: bit 0 is set if any message in the pack has a tag. */ flags: 57,
  /** u8: `slice + 1` if the producer chose a slice for the pack. If the value is 0, the deduplication key determines the slice. */
  slice: 58,
  /** u32: the number of messages in the pack. */ count: 60,
  /** 12 bytes: a random id that identifies the producer. */ producer: 64,
  /** u32: the sequence number that the producer gave the pack's first message. */ firstNumber: 76,
  /** u64: the time at which the pack's first message was created, in ms since 1970. */ bornTimestamp: 80,
} as const;

export const packKind = 7;
export const packVersion = 1;
export const producerBytes = 12;
export const packFlag = { tags: 1 } as const;
/**
 * A pack ends with two arrays (columns) that have one element per message. This constant gives their element sizes in bytes.
 * - `end` (u32) is the offset at which the message ends, relative to the start of the first message.
 * - `tagHash` is the first 8 bytes of the MD5 of the message's tag, or zeros if the message has no tag. This array is omitted if
 * no message has a tag.
 */
export const packColumn = { end: 4, tagHash: 8 } as const;

export const packLimits = {
  /** The maximum size of a pack. */
  bytes: 1 << 20,
  /**
   * A producer stops adding messages to a pack at this size. A larger pack would not lower the cost per message, and other
   * messages would wait longer behind it.
   */
  fullBytes: 256 << 10,
  messages: 65_535,
} as const;

/** Computes the checksum that the producer stores in the pack. */
export function packCrc(pack: Buffer): number {
  return crc32(pack.subarray(packRecord.contents), crc32(pack.subarray(packRecord.kind, packRecord.queueId)));
}

function headerCrc(pack: Buffer): number {
  const { headerCrc: at, contents } = packRecord;
  return crc32(pack.subarray(at + 4, contents), crc32(pack.subarray(0, at)));
}

/** Protects the fields that the producer's checksum omits. The leader must have assigned them. */
export function writeHeaderCrc(pack: Buffer): void {
  pack.writeUInt32LE(headerCrc(pack), packRecord.headerCrc);
}

/** Whether the bytes are exactly one pack with two valid checksums, which together cover all its bytes (S73). */
export function isIntactStoredPack(pack: Buffer): boolean {
  if (
    pack.length < packRecord.fixedBytes ||
    !isPack(pack) ||
    pack.readUInt32LE(packRecord.bytes) !== pack.length
  )
    return false;
  if (headerCrc(pack) !== pack.readUInt32LE(packRecord.headerCrc)) return false;
  return packCrc(pack) === pack.readUInt32LE(packRecord.crc);
}

/**
 * Returns the offsets in `data` at which three sections of a pack start: the messages, the array of message end offsets, and the
 * array of tag hashes. The caller must have validated the pack.
 */
export function packParts(data: Buffer, at: number): { messages: number; ends: number; tagHashes: number } {
  const count = data.readUInt32LE(at + packRecord.count);
  const end = at + data.readUInt32LE(at + packRecord.bytes);
  const tagged = ((data[at + packRecord.flags] ?? 0) & packFlag.tags) !== 0;
  const tagHashes = tagged ? end - count * packColumn.tagHash : end;
  return {
    messages: at + packRecord.fixedBytes + data.readUInt16LE(at + packRecord.topicBytes),
    ends: tagHashes - count * packColumn.end,
    tagHashes,
  };
}

export function isPack(record: Buffer): boolean {
  return record[packRecord.kind] === packKind;
}
