import { varintBytes, Writer, writeString, writeVarint } from '../../../bytes/bytes.ts';
import { serialize, type Serializable } from '../../../net/joined-messages.ts';
import { fieldBytes } from '../../../bytes/protobuf.ts';
import { readU64 } from '../../../bytes/u64.ts';
import type { Delivery } from '../../../gateway/api.ts';
import { recordFlag, messageRecord } from '../../../model/message/message-record.ts';
import { timeBytes, writeTime } from '../../../model/message/time.ts';
import { bodyEncoding, digestTag, messageTag, systemTag } from '../../../model/message/fields.ts';

const digestBytes = 38;
/** The protobuf tag of the field `message` in ReceiveMessageResponse. */
const responseMessageTag = 0x12;
const upperHex = Buffer.from('0123456789ABCDEF', 'latin1');

/**
 * Encodes a ReceiveMessageResponse for one leased message, without decoding the stored bytes.
 *
 * The receipt handle and other delivery fields are appended to the message's system_properties. The appended fields override any
 * values from the producer, because protobuf decoders keep the last value of a field. An appended time always includes both
 * `seconds` and `nanos`, even if one is zero. If either were omitted, a decoder would keep the producer's value for it.
 * @param storeHost the host:port to report as the message's store host
 */
export function spliceResponse(delivery: Delivery, storeHost: string): Serializable {
  return new SplicedMessage(delivery, storeHost, responseMessageTag);
}

/** Encodes a stored message with its delivery fields as a protobuf `Message`, without an enclosing ReceiveMessageResponse. */
export function spliceMessage(delivery: Delivery, storeHost: string): Buffer {
  return serialize(new SplicedMessage(delivery, storeHost, 0));
}

/** A delivered message whose size is known. It is serialized only when it is copied into the response. */
class SplicedMessage implements Serializable {
  readonly length: number;
  readonly #delivery: Delivery;
  readonly #storeHost: string;
  readonly #outerTag: number;
  /** The new sizes of the message's system_properties and of the whole message. */
  readonly #systemBytes: number;
  readonly #messageBytes: number;

  constructor(delivery: Delivery, storeHost: string, outerTag: number) {
    const { record } = delivery;
    const storedBytes = record.readUInt32LE(messageRecord.systemPropertiesBytes);
    const otherBytes = record.length - messageStart(record) - fieldBytes(storedBytes);
    this.#delivery = delivery;
    this.#storeHost = storeHost;
    this.#outerTag = outerTag;
    this.#systemBytes = storedBytes + addedBytes(delivery, storeHost);
    this.#messageBytes = otherBytes + fieldBytes(this.#systemBytes);
    this.length = outerTag === 0 ? this.#messageBytes : fieldBytes(this.#messageBytes);
  }

  copy(into: Buffer, start: number): void {
    const { record } = this.#delivery;
    const message = messageStart(record);
    const payload = message + record.readUInt32LE(messageRecord.systemPropertiesStart);
    const payloadBytes = record.readUInt32LE(messageRecord.systemPropertiesBytes);
    let at = start;
    if (this.#outerTag !== 0) {
      into[at] = this.#outerTag;
      at = writeVarint(into, at + 1, this.#messageBytes);
    }
    at += record.copy(into, at, message, payload - varintBytes(payloadBytes) - 1);
    into[at] = messageTag.systemProperties;
    at = writeVarint(into, at + 1, this.#systemBytes);
    at += record.copy(into, at, payload, payload + payloadBytes);
    at = writeAdded(into, at, this.#delivery, this.#storeHost);
    record.copy(into, at, payload + payloadBytes, record.length);
  }

  parts(): Buffer[] {
    const { record } = this.#delivery;
    const message = messageStart(record);
    const payload = message + record.readUInt32LE(messageRecord.systemPropertiesStart);
    const payloadBytes = record.readUInt32LE(messageRecord.systemPropertiesBytes);
    const added = Buffer.allocUnsafe(this.#systemBytes - payloadBytes);
    writeAdded(added, 0, this.#delivery, this.#storeHost);
    return [
      ...(this.#outerTag === 0 ? [] : [new Writer().u8(this.#outerTag).varint(this.#messageBytes).finish()]),
      record.subarray(message, payload - varintBytes(payloadBytes) - 1),
      new Writer().u8(messageTag.systemProperties).varint(this.#systemBytes).finish(),
      record.subarray(payload, payload + payloadBytes),
      added,
      record.subarray(payload + payloadBytes),
    ].filter(({ length }) => length > 0);
  }
}

function messageStart(record: Buffer): number {
  return messageRecord.fixedBytes + record.readUInt16LE(messageRecord.topicBytes);
}

function addedBytes(delivery: Delivery, storeHost: string): number {
  const { record, handle } = delivery;
  const flags = record.readUInt16LE(messageRecord.flags);
  const storeTime = timeBytes(readU64(record, messageRecord.storeTimestamp));
  return (
    digestBytes +
    ((flags & recordFlag.encoding) === 0 ? 2 : 0) +
    2 +
    ((flags & recordFlag.bornTimestamp) === 0 ? 2 + storeTime : 0) +
    2 +
    storeTime +
    fieldBytes(Buffer.byteLength(storeHost)) +
    fieldBytes(Buffer.byteLength(handle)) +
    1 +
    varintBytes(record.readUInt32LE(messageRecord.queueId)) +
    1 +
    varintBytes(readU64(record, messageRecord.queueOffset)) +
    2 +
    timeBytes(delivery.invisibleMs) +
    2 +
    varintBytes(delivery.attempt)
  );
}

function writeAdded(into: Buffer, offset: number, delivery: Delivery, storeHost: string): number {
  const { record } = delivery;
  const flags = record.readUInt16LE(messageRecord.flags);
  const storeMs = readU64(record, messageRecord.storeTimestamp);
  let at = writeDigest(into, offset, record);
  if ((flags & recordFlag.encoding) === 0) {
    into[at] = systemTag.bodyEncoding;
    into[at + 1] = bodyEncoding.IDENTITY;
    at += 2;
  }
  into[at] = systemTag.messageType;
  into[at + 1] = record[messageRecord.messageType] ?? 0;
  at += 2;
  if ((flags & recordFlag.bornTimestamp) === 0)
    at = writeTimeField(into, at, systemTag.bornTimestamp, storeMs);
  at = writeTimeField(into, at, systemTag.storeTimestamp, storeMs);
  at = writeText(into, at, systemTag.storeHost, storeHost);
  at = writeText(into, at, systemTag.receiptHandle, delivery.handle);
  into[at] = systemTag.queueId;
  at = writeVarint(into, at + 1, record.readUInt32LE(messageRecord.queueId));
  into[at] = systemTag.queueOffset;
  at = writeVarint(into, at + 1, readU64(record, messageRecord.queueOffset));
  at = writeTimeField(into, at, systemTag.invisibleDuration, delivery.invisibleMs);
  return writeVarint(into, writeVarint(into, at, systemTag.deliveryAttempt), delivery.attempt);
}

/**
 * Writes the message's `body_digest` field as an MD5 checksum in upper-case hex, which is the only format that all clients
 * accept. Returns the offset after the field.
 */
function writeDigest(into: Buffer, offset: number, record: Buffer): number {
  into[offset] = systemTag.bodyDigest;
  into[offset + 1] = digestBytes - 2;
  into[offset + 2] = digestTag.type;
  into[offset + 3] = 2;
  into[offset + 4] = digestTag.checksum;
  into[offset + 5] = 32;
  let at = offset + 6;
  for (let index = 0; index < 16; index += 1) {
    const byte = record[messageRecord.bodyMd5 + index] ?? 0;
    into[at] = upperHex[byte >>> 4] ?? 0;
    into[at + 1] = upperHex[byte & 15] ?? 0;
    at += 2;
  }
  return at;
}

function writeTimeField(into: Buffer, offset: number, tag: number, ms: number): number {
  into[offset] = tag;
  into[offset + 1] = timeBytes(ms);
  return writeTime(into, offset + 2, ms);
}

function writeText(into: Buffer, offset: number, tag: number, text: string): number {
  into[offset] = tag;
  return writeString(into, offset + 1, text);
}
