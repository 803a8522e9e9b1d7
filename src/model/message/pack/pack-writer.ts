import { hash } from 'node:crypto';
import { Writer } from '../../../bytes/bytes.ts';
import {
  packColumn,
  packCrc,
  packFlag,
  packKind,
  packLimits,
  packRecord,
  packVersion,
  producerBytes,
} from './layout.ts';
import { messageTag, messageType, systemTag } from '../fields.ts';
import { writeProperty } from '../user-property.ts';

/** The fields that a message in a pack can have. */
export interface PackedMessage {
  readonly body: string | Uint8Array;
  readonly tag?: string | undefined;
  readonly keys?: readonly string[] | undefined;
  readonly properties?: Readonly<Record<string, string>> | undefined;
  readonly traceContext?: string | undefined;
}

export interface PackHead {
  /** The topic's name, written as `name` or `namespace%name`. */
  readonly topic: string;
  /** 12 random bytes that identify the producer. */
  readonly producer: Uint8Array;
  /** The sequence number of the pack's first message. Each message id is built from the producer's id and the sequence number. */
  readonly firstNumber: number;
  /** The time at which the pack's first message was created, in ms since 1970. */
  readonly bornMs: number;
}

const noTag = Buffer.alloc(packColumn.tagHash);

/** Builds a pack in its on-disk format. */
export class PackWriter {
  readonly #writer: Writer;
  readonly #messages: number;
  readonly #ends: number[] = [];
  /** One hash per message, or undefined until a message has a tag. */
  #tagHashes: Buffer[] | undefined;
  /** The hash of each distinct tag in the pack. Hashing a tag costs more than encoding a whole message. */
  readonly #hashesByTag = new Map<string, Buffer>();

  /** @param bytes the expected total size of the messages, which sets the initial buffer capacity */
  constructor(head: PackHead, bytes = 4096) {
    const topic = Buffer.from(head.topic);
    const fixed = Buffer.alloc(packRecord.fixedBytes);
    fixed[packRecord.kind] = packKind;
    fixed[packRecord.version] = packVersion;
    fixed[packRecord.messageType] = messageType.NORMAL;
    fixed.writeUInt16LE(topic.length, packRecord.topicBytes);
    fixed.set(head.producer.subarray(0, producerBytes), packRecord.producer);
    fixed.writeUInt32LE(head.firstNumber, packRecord.firstNumber);
    fixed.writeBigUInt64LE(BigInt(head.bornMs), packRecord.bornTimestamp);
    this.#writer = new Writer({ capacity: fixed.length + topic.length + bytes }).raw(fixed).raw(topic);
    this.#messages = this.#writer.length;
  }

  get count(): number {
    return this.#ends.length;
  }

  /** The size in bytes that the pack would have if it were finished now. */
  get bytes(): number {
    return this.#writer.length + this.count * (packColumn.end + (this.#tagHashes ? packColumn.tagHash : 0));
  }

  /** Whether the pack has reached its target size or message limit, so that the producer should start a new pack. */
  get full(): boolean {
    return this.bytes >= packLimits.fullBytes || this.count === packLimits.messages;
  }

  /**
   * Appends a message to the pack. If a field of the message has the wrong type, the method throws and leaves the pack unchanged.
   * @param encodedFields further protobuf fields of the message
   */
  append(message: PackedMessage, encodedFields?: Uint8Array): void {
    const start = this.#writer.length;
    try {
      this.#write(message);
    } catch (error) {
      this.#writer.truncate(start);
      throw error;
    }
    if (encodedFields !== undefined) this.#writer.raw(encodedFields);
    if (message.tag === undefined || message.tag === '') this.#tagHashes?.push(noTag);
    else (this.#tagHashes ??= this.#ends.map(() => noTag)).push(this.#hashOf(message.tag));
    this.#ends.push(this.#writer.length - this.#messages);
  }

  #write(message: PackedMessage): void {
    const { body, properties } = message;
    const writer = this.#writer;
    if (properties !== undefined)
      for (const [name, value] of Object.entries(properties)) writeProperty(writer, name, value);
    writeSystemProperties(writer, message);
    writer.u8(messageTag.body);
    if (typeof body === 'string') writer.string(body);
    else writer.bytes(body);
  }

  /**
   * Completes the pack and returns its bytes. The caller must not append messages afterwards.
   * @param slice the pack's slice. If the topic spans several broker groups, the slice selects which one stores the pack. By
   * default, the slice is derived from the pack's deduplication key.
   */
  finish(slice?: number): Buffer {
    const writer = this.#writer;
    const count = this.#ends.length;
    for (const end of this.#ends) writer.u32(end);
    for (const tagHash of this.#tagHashes ?? []) writer.raw(tagHash);
    const record = writer.finish();
    record.writeUInt32LE(record.length, packRecord.bytes);
    record.writeUInt32LE(count, packRecord.count);
    record[packRecord.flags] = this.#tagHashes ? packFlag.tags : 0;
    if (slice !== undefined) record[packRecord.slice] = slice + 1;
    record.writeUInt32LE(packCrc(record), packRecord.crc);
    return record;
  }

  #hashOf(tag: string): Buffer {
    let tagHash = this.#hashesByTag.get(tag);
    if (tagHash === undefined) {
      tagHash = hash('md5', tag, 'buffer').subarray(0, packColumn.tagHash);
      this.#hashesByTag.set(tag, tagHash);
    }
    return tagHash;
  }
}

/** Appends the message's system properties, if it has any. */
function writeSystemProperties(
  writer: Writer,
  { tag = '', keys = [], traceContext = '' }: PackedMessage,
): void {
  if (tag === '' && keys.length === 0 && traceContext === '') return;
  const start = writer.u8(messageTag.systemProperties).startPrefixed();
  if (tag !== '') writer.u8(systemTag.tag).string(tag);
  for (const key of keys) writer.u8(systemTag.keys).string(key);
  if (traceContext !== '') writer.varint(systemTag.traceContext).string(traceContext);
  writer.endPrefixed(start);
}
