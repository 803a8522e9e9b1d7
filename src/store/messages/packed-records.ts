import { ConversionCache, largeBytes } from '../../bytes/shared-bytes.ts';
import { recordKind } from '../../commitlog/format/layout.ts';
import { varintBytes, Writer, writeVarint } from '../../bytes/bytes.ts';
import { md5 } from '../../bytes/md5.ts';
import { packColumn, packParts, packRecord } from '../../model/message/pack/layout.ts';
import { packedMessageId } from '../../model/message/pack/pack-reader.ts';
import { readU64, writeU64 } from '../../bytes/u64.ts';
import { fieldAt } from '../../model/message/record-fields.ts';
import { resourceField, splitKey } from '../../model/resource-key.ts';
import { messageRecord, messageView, recordFlag } from '../../model/message/message-record.ts';
import { messageTag, systemTag } from '../../model/message/fields.ts';
import { encodeTime } from '../../model/message/time.ts';

const noTag = 0xffff;
const hexDigits = Buffer.from('0123456789ABCDEF');
const idBytes = 34;
const numberDigits = 8;
const unpacked = new ConversionCache();

export interface UnpackOptions {
  /** Allows `bodyMd5` and `idHash` to stay zero. They cost more than the rest of a record, and classic pulls use neither. */
  readonly omitsHashes: boolean;
}

/** The positions of a message's fields within its pack. */
interface Fields {
  /** Where the contents of the message's system_properties field start and end. */
  systemStart: number;
  systemEnd: number;
  bodyStart: number;
  bodyEnd: number;
  /** The byte ranges of all protobuf fields except topic and system_properties, as a flat array of (start, end) pairs. */
  readonly rest: number[];
  restBytes: number;
}

/**
 * Converts the messages of a stored pack into standalone records. Adjacent messages are usually read together, so the bytes that
 * all the records share are built only once.
 */
export class PackedRecords {
  readonly count: number;
  readonly #pack: Buffer;
  readonly #parts: ReturnType<typeof packParts>;
  /** The queue offset of the pack's first message. */
  readonly firstOffset: number;
  readonly #firstNumber: number;
  /** The bytes with which every unpacked record starts: the fixed header, the topic name and the message's protobuf `topic` field. */
  readonly #head: Buffer;
  /** The last two system properties of every unpacked message, already encoded: the producer's timestamp and the message id. */
  readonly #tail: Buffer;
  /** The input for a message's dedup key hash: the topic name, a zero byte and the message id. */
  readonly #identity: Buffer;

  constructor(pack: Buffer) {
    this.#pack = pack;
    this.#parts = packParts(pack, 0);
    this.count = pack.readUInt32LE(packRecord.count);
    this.firstOffset = messageView.queueOffset(pack, 0);
    this.#firstNumber = pack.readUInt32LE(packRecord.firstNumber);
    const topic = messageView.topic(pack, 0);
    const id = packedMessageId(pack, 0);
    this.#identity = Buffer.from(`${topic}\0${id}`);
    this.#tail = new Writer()
      .u8(systemTag.bornTimestamp)
      .bytes(encodeTime(readU64(pack, packRecord.bornTimestamp)))
      .u8(systemTag.messageId)
      .string(id)
      .finish();
    this.#head = new Writer()
      .raw(sharedFixedPart(pack))
      .raw(Buffer.from(topic))
      .u8(messageTag.topic)
      .bytes(resourceField(splitKey(topic)))
      .finish();
  }

  /** Returns the message with this queue offset, or undefined if it is not in this pack. */
  at(queueOffset: number, options?: UnpackOptions): Buffer | undefined {
    const index = queueOffset - this.firstOffset;
    if (index < 0 || index >= this.count) return undefined;
    const [start, end] = [this.#startOf(index), this.#startOf(index + 1)];
    if (end - start < largeBytes) return this.record(index, options);
    // All readers share a large record, so it must be complete.
    return unpacked.get(this.#pack.subarray(start, end), () => this.record(index));
  }

  record(index: number, options?: UnpackOptions): Buffer {
    const [pack, head, tail] = [this.#pack, this.#head, this.#tail];
    const { systemStart, systemEnd, bodyStart, bodyEnd, rest, restBytes } = this.#fieldsOf(index);
    this.#writeNumber(index);
    const ownBytes = systemEnd - systemStart;
    const systemBytes = ownBytes + tail.length;
    const systemAt = head.length + 1 + varintBytes(systemBytes);
    const record = Buffer.allocUnsafe(systemAt + systemBytes + restBytes);
    record.set(head);
    record[head.length] = messageTag.systemProperties;
    writeVarint(record, head.length + 1, systemBytes);
    let at = systemAt;
    if (ownBytes > 0) at += pack.copy(record, at, systemStart, systemEnd);
    record.set(tail, at);
    at += tail.length;
    const messageAt = messageRecord.fixedBytes + messageView.topicBytes(pack, 0);
    record.writeUInt32LE(record.length, messageRecord.bytes);
    record.writeUInt32LE(systemAt - messageAt, messageRecord.systemPropertiesStart);
    record.writeUInt32LE(systemBytes, messageRecord.systemPropertiesBytes);
    record.writeUInt32LE(at - idBytes - messageAt, messageRecord.messageIdStart);
    writeU64(record, messageRecord.queueOffset, this.firstOffset + index);
    for (let i = 0; i < rest.length; i += 2) at += pack.copy(record, at, rest[i], rest[i + 1]);
    if (ownBytes > 0) this.#writeTag(record, index, systemAt, systemAt + ownBytes);
    if (options?.omitsHashes === true) return record;
    record.set(md5(pack, bodyStart, bodyEnd), messageRecord.bodyMd5);
    record.set(md5(this.#identity, 0, this.#identity.length), messageRecord.idHash);
    return record;
  }

  #startOf(index: number): number {
    const { messages, ends } = this.#parts;
    return messages + (index === 0 ? 0 : this.#pack.readUInt32LE(ends + (index - 1) * packColumn.end));
  }

  #fieldsOf(index: number): Fields {
    const pack = this.#pack;
    const start = this.#startOf(index);
    const end = this.#startOf(index + 1);
    const fields: Fields = { systemStart: 0, systemEnd: 0, bodyStart: 0, bodyEnd: 0, rest: [], restBytes: 0 };
    for (let from = start; from < end;) {
      const field = fieldAt(pack, from);
      if (field.tag === messageTag.systemProperties) {
        fields.systemStart = field.payload;
        fields.systemEnd = field.end;
      } else if (field.tag !== messageTag.topic) {
        fields.rest.push(from, field.end);
        fields.restBytes += field.end - from;
      }
      if (field.tag === messageTag.body) {
        fields.bodyStart = field.payload;
        fields.bodyEnd = field.end;
      }
      from = field.end;
    }
    return fields;
  }

  /**
   * Updates the message id in `#tail` and `#identity` for the message at `index`. The ids in a pack differ only in their last 8
   * hex digits.
   */
  #writeNumber(index: number): void {
    let number = (this.#firstNumber + index) >>> 0;
    for (let digit = 1; digit <= numberDigits; digit++, number >>>= 4) {
      const code = hexDigits[number & 15] ?? 0;
      this.#tail[this.#tail.length - digit] = code;
      this.#identity[this.#identity.length - digit] = code;
    }
  }

  /** Fills in the tag fields of the record's fixed header: the tag's hash, its length and its position in the system properties. */
  #writeTag(record: Buffer, index: number, start: number, end: number): void {
    for (let from = start; from < end;) {
      const field = fieldAt(record, from);
      if (field.tag === systemTag.tag && field.end > field.payload) {
        record.writeUInt16LE(field.payload - start, messageRecord.tagStart);
        record.writeUInt16LE(field.end - field.payload, messageRecord.tagBytes);
        const hashAt = this.#parts.tagHashes + index * packColumn.tagHash;
        this.#pack.copy(record, messageRecord.tagHash, hashAt, hashAt + packColumn.tagHash);
      }
      from = field.end;
    }
  }
}

/** Builds the header fields that are the same for all messages of a pack. */
function sharedFixedPart(pack: Buffer): Buffer {
  const fixed = Buffer.alloc(messageRecord.fixedBytes);
  fixed[messageRecord.kind] = recordKind.message;
  fixed[messageRecord.messageType] = messageView.messageType(pack, 0);
  fixed.writeUInt16LE(messageView.topicBytes(pack, 0), messageRecord.topicBytes);
  fixed.writeUInt32LE(messageView.queueId(pack, 0), messageRecord.queueId);
  writeU64(fixed, messageRecord.storeTimestamp, messageView.storeTimestampMs(pack, 0));
  fixed.writeUInt16LE(idBytes, messageRecord.messageIdBytes);
  fixed.writeUInt16LE(noTag, messageRecord.tagStart);
  fixed.writeUInt16LE(recordFlag.bornTimestamp, messageRecord.flags);
  return fixed;
}
