import { formatDuration } from '../../model/unit-syntax.ts';
import { Rejected, type RejectReason } from './rejected.ts';
import { inspectText, textFlag } from './text.ts';
import { isReservedProperty } from '../../model/message/reserved-properties.ts';
import { limits } from './limits.ts';
import {
  shape,
  systemShapes,
  bodyEncoding,
  digestTag,
  messageTag,
  systemTag,
  timeTag,
} from '../../model/message/fields.ts';
import { varintBytes } from '../../bytes/bytes.ts';
import { malformed, WireReader } from './wire-reader.ts';
import { wireType } from '../../bytes/protobuf.ts';
import { recordFlag } from '../../model/message/message-record.ts';

function reject(reason: RejectReason, message: string): never {
  throw new Rejected(reason, message);
}

/**
 * Validates one serialized protobuf `Message` without decoding it, and records the byte offsets of its fields. One instance is
 * reused for all messages, so a scan allocates nothing.
 *
 * If a scalar field occurs twice, protobuf uses the last value, so values are validated after the whole message has been read.
 * Keys and user properties are the exception: every occurrence is validated and counts toward the limits. If an embedded message
 * is split into several parts, `normal` becomes false. A known field with the wrong wire type is rejected, because decoders
 * disagree on how to handle that case.
 */
export class MessageScan {
  readonly #reader = new WireReader();
  /** How far in the future a delivery timestamp may be. The caller sets it before scanning. */
  delayMsMax: number = limits.delayMs;
  /**
   * Whether the message to scan is part of a pack. Such a message must not have its own id, because its id is derived from the
   * pack.
   */
  packed = false;
  allowsEmptyBody = false;
  namespaceStart = 0;
  namespaceEnd = 0;
  nameStart = 0;
  nameEnd = 0;
  bodyStart = 0;
  bodyEnd = 0;
  /** The start and end offsets of the contents of the message's system_properties field. */
  systemStart = 0;
  systemEnd = 0;
  /**
   * Whether the message has the usual protobuf encoding. It is false if an embedded message is split into parts, or if the tag or
   * length of system_properties is a padded varint. The other results of the scan are then invalid, and the caller must normalize
   * the message with `joinParts` and scan again.
   */
  normal = true;
  messageIdStart = 0;
  messageIdEnd = 0;
  /** The start and end offsets of the message's tag (the text that filters match), or both -1 if the message has no tag. */
  tagStart = -1;
  tagEnd = -1;
  hasGroup = false;
  /** The message's delivery timestamp in ms since 1970, or undefined if the message is not delayed. */
  deliveryMs: number | undefined;
  /** The message type that the producer declared, or 0 if it declared none. */
  messageType = 0;
  flags = 0;
  /** The message's priority, or undefined if the producer set none. */
  priority: number | undefined;
  /**
   * Bit masks (`1 << field number`) of the embedded-message fields seen so far, used to detect a field that occurs twice.
   * `#embedded` covers the fields of `Message`, and `#embeddedInSystem` covers its system properties.
   */
  #embedded = 0;
  #embeddedInSystem = 0;
  #encoding = 0;
  #properties = 0;
  #propertyBytes = 0;
  /** The `textFlag` bits of the message's tag, message id and message group. If a field occurs twice, the last occurrence counts. */
  #tagFlags = 0;
  #messageIdFlags = 0;
  #groupFlags = 0;
  #groupBytes = 0;
  #recoveryMs = 0;

  /**
   * Scans the message between `start` and `end`, and stores the results in this object's fields.
   * @param nowMs the wall-clock time, for checking delivery timestamps
   * @throws Rejected with the reason for the first violation
   */
  scan(buffer: Buffer, start: number, end: number, nowMs: number): void {
    this.#clear();
    const reader = this.#reader;
    reader.reset(buffer, start);
    while (reader.at < end) {
      const fieldStart = reader.at;
      const tag = reader.tag(end);
      if (tag === messageTag.classic) throw malformed('field 1000 of a message is reserved for the server');
      if (tag === messageTag.jmsGroup) this.flags |= recordFlag.jmsGroup;
      if (tag >>> 3 > messageTag.body >>> 3) reader.skip(tag, end);
      else this.#field(tag, fieldStart, end);
    }
    if (this.normal) this.#conclude(nowMs);
  }

  /** The number of protobuf fields in the message, at all depths. */
  get fields(): number {
    return this.#reader.fields;
  }

  #clear(): void {
    this.namespaceStart = this.namespaceEnd = this.nameStart = this.nameEnd = 0;
    this.bodyStart = this.bodyEnd = this.systemStart = this.systemEnd = 0;
    this.messageIdStart = this.messageIdEnd = 0;
    this.tagStart = this.tagEnd = -1;
    this.normal = true;
    this.hasGroup = false;
    this.deliveryMs = this.priority = undefined;
    this.messageType = this.flags = this.#encoding = this.#recoveryMs = 0;
    this.#embedded = this.#embeddedInSystem = this.#properties = this.#propertyBytes = 0;
  }

  #field(tag: number, fieldStart: number, end: number): void {
    const reader = this.#reader;
    if ((tag & 7) !== wireType.bytes) throw malformed('a field has the wrong type');
    const length = reader.length(end);
    const payload = reader.at;
    const payloadEnd = payload + length;
    switch (tag) {
      case messageTag.topic:
        this.#once(tag >>> 3);
        this.#topic(payloadEnd);
        break;
      case messageTag.userProperties:
        this.#userProperty(payloadEnd);
        break;
      case messageTag.systemProperties:
        this.systemStart = payload;
        this.systemEnd = payloadEnd;
        this.#once(tag >>> 3);
        if (payload - fieldStart !== 1 + varintBytes(length)) this.normal = false;
        this.#systemProperties(payloadEnd);
        break;
      default:
        this.bodyStart = payload;
        this.bodyEnd = payloadEnd;
    }
    reader.at = payloadEnd;
  }

  /** Records that an embedded message occurred, and sets `normal` to false if the same field occurred before. */
  #once(field: number): void {
    if ((this.#embedded & (1 << field)) !== 0) this.normal = false;
    this.#embedded |= 1 << field;
  }

  #topic(end: number): void {
    const reader = this.#reader;
    while (reader.at < end) {
      const field = this.#textField(end, 2);
      if (field === 1) {
        this.namespaceStart = this.#textStart;
        this.namespaceEnd = reader.at;
      } else if (field === 2) {
        this.nameStart = this.#textStart;
        this.nameEnd = reader.at;
      }
    }
  }

  #textStart = 0;
  #textFlags = 0;

  /**
   * Reads the next field of an embedded message whose known fields are strings, numbered 1 to `known`. Returns the field number,
   * or 0 after skipping an unknown field.
   */
  #textField(end: number, known: number): number {
    const reader = this.#reader;
    const tag = reader.tag(end);
    if (tag >>> 3 > known) {
      reader.skip(tag, end);
      return 0;
    }
    if ((tag & 7) !== wireType.bytes) throw malformed('a string has the wrong type');
    this.#text(end);
    return tag >>> 3;
  }

  /**
   * Reads a string. Afterwards, the string spans `#textStart` to the reader's position, and `#textFlags` holds its `textFlag`
   * bits.
   */
  #text(end: number): void {
    const reader = this.#reader;
    const length = reader.length(end);
    this.#textStart = reader.at;
    reader.at += length;
    this.#textFlags = inspectText(reader.buffer, this.#textStart, reader.at);
  }

  #userProperty(end: number): void {
    const reader = this.#reader;
    this.#properties += 1;
    if (this.#properties > limits.userProperties)
      reject('propertiesTooLarge', `more than ${limits.userProperties} user properties`);
    let keyStart = 0;
    let keyEnd = 0;
    let valueBytes = 0;
    let keyFlags = 0;
    let valueFlags = 0;
    while (reader.at < end) {
      const field = this.#textField(end, 2);
      if (field === 1) {
        keyStart = this.#textStart;
        keyEnd = reader.at;
        keyFlags = this.#textFlags;
      } else if (field === 2) {
        valueBytes = reader.at - this.#textStart;
        valueFlags = this.#textFlags;
      }
    }
    if (((keyFlags | valueFlags) & textFlag.control) !== 0)
      reject('propertyKey', 'a user property has a control character');
    this.#propertyBytes += keyEnd - keyStart + valueBytes;
    if (isReservedProperty(reader.buffer, keyStart, keyEnd))
      reject(
        'propertyKey',
        `user property key ${reader.buffer.toString('latin1', keyStart, keyEnd)} is reserved`,
      );
  }

  #systemProperties(end: number): void {
    const reader = this.#reader;
    while (reader.at < end) {
      const tag = reader.tag(end);
      const field = tag >>> 3;
      const kind = field < systemShapes.length ? systemShapes[field] : shape.unknown;
      if (kind === shape.unknown) {
        reader.skip(tag, end);
        continue;
      }
      const wanted = kind === shape.number ? wireType.varint : wireType.bytes;
      if ((tag & 7) !== wanted) throw malformed('a system property has the wrong type');
      if (kind === shape.number) {
        // The queue offset is the only 64-bit number among the system properties.
        const wide = tag === systemTag.queueOffset;
        this.#systemNumber(tag, wide ? reader.varint(end) : reader.varint32(end));
      } else if (kind === shape.text) {
        this.#text(end);
        this.#systemText(tag);
      } else this.#systemMessage(tag, kind ?? shape.unknown, end);
    }
  }

  #systemNumber(tag: number, value: number): void {
    if (tag === systemTag.messageType) this.messageType = value;
    else if (tag === systemTag.bodyEncoding) this.#encoding = value;
    else if (tag === systemTag.priority) this.priority = value | 0;
  }

  /** Records a string-valued system property. As in RocketMQ, an empty tag, key or message group counts as unset. */
  #systemText(tag: number): void {
    const end = this.#reader.at;
    const isEmpty = end === this.#textStart;
    switch (tag) {
      case systemTag.tag:
        this.tagStart = isEmpty ? -1 : this.#textStart;
        this.tagEnd = isEmpty ? -1 : end;
        this.#tagFlags = this.#textFlags;
        break;
      case systemTag.keys:
        if (!isEmpty && !isPlain(this.#textFlags)) reject('key', 'a key is blank or has a control character');
        this.#propertyBytes += end - this.#textStart;
        break;
      case systemTag.messageId:
        this.messageIdStart = this.#textStart;
        this.messageIdEnd = end;
        this.#messageIdFlags = this.#textFlags;
        break;
      case systemTag.messageGroup:
        this.hasGroup = !isEmpty;
        this.#groupBytes = end - this.#textStart;
        this.#groupFlags = this.#textFlags;
        break;
      default:
    }
  }

  #systemMessage(tag: number, kind: number, outerEnd: number): void {
    const reader = this.#reader;
    const end = reader.length(outerEnd) + reader.at;
    if ((this.#embeddedInSystem & (1 << (tag >>> 3))) !== 0) this.normal = false;
    this.#embeddedInSystem |= 1 << (tag >>> 3);
    if (kind === shape.time) this.#time(tag, end);
    else if (kind === shape.texts) while (reader.at < end) this.#textField(end, 2);
    else this.#digest(end);
  }

  #digest(end: number): void {
    const reader = this.#reader;
    this.flags |= recordFlag.digest;
    while (reader.at < end) {
      const tag = reader.tag(end);
      if (tag >>> 3 > 2) reader.skip(tag, end);
      else if (tag === digestTag.type) reader.varint32(end);
      else if (tag === digestTag.checksum) this.#text(end);
      else throw malformed('a digest has a field of the wrong type');
    }
  }

  #time(tag: number, end: number): void {
    const ms = this.#readTime(end);
    if (tag === systemTag.bornTimestamp) this.flags |= recordFlag.bornTimestamp;
    else if (tag === systemTag.deliveryTimestamp) this.deliveryMs = ms;
    else if (tag === systemTag.orphanedTransactionRecoveryDuration) this.#recoveryMs = ms;
  }

  /** Reads a Timestamp or Duration as milliseconds. */
  #readTime(end: number): number {
    const reader = this.#reader;
    let seconds = 0;
    let nanos = 0;
    while (reader.at < end) {
      const tag = reader.tag(end);
      if (tag >>> 3 > 2) reader.skip(tag, end);
      else if (tag === timeTag.seconds) seconds = reader.signed(reader.varint(end));
      else if (tag === timeTag.nanos) nanos = reader.varint32(end) | 0;
      else throw malformed('a time has a field of the wrong type');
    }
    return seconds * 1000 + Math.floor(nanos / 1_000_000);
  }

  #conclude(nowMs: number): void {
    this.#checkTexts();
    this.#checkSizes();
    this.#checkTimes(nowMs);
    if (this.priority !== undefined && this.priority < 0)
      reject('badRequest', `priority ${this.priority} is below 0`);
    if (this.#encoding > bodyEncoding.GZIP) throw malformed('unknown body encoding');
    if (this.#encoding !== 0) this.flags |= recordFlag.encoding;
  }

  #checkTexts(): void {
    if (this.packed) {
      if (this.messageIdEnd > 0) reject('messageId', 'a message in a pack must not have its own id');
    } else if (this.messageIdEnd === this.messageIdStart || (this.#messageIdFlags & textFlag.visible) === 0)
      reject('messageId', 'the message id is blank');
    if (this.tagStart >= 0 && (!isPlain(this.#tagFlags) || (this.#tagFlags & textFlag.bar) !== 0))
      reject('tag', 'the tag is blank, or has | or a control character');
    if (this.hasGroup && (!isPlain(this.#groupFlags) || this.#groupBytes >= limits.messageGroupBytes))
      reject(
        'messageGroup',
        `the message group is blank, has a control character, or is not shorter than ${limits.messageGroupBytes} bytes`,
      );
  }

  #checkSizes(): void {
    const body = this.bodyEnd - this.bodyStart;
    const properties = this.#propertyBytes + this.tagEnd - this.tagStart;
    if (body === 0 && !this.allowsEmptyBody) reject('bodyEmpty', 'the body is empty');
    if (body > limits.bodyBytes)
      reject('bodyTooLarge', `the body has ${body} bytes; the limit is ${limits.bodyBytes}`);
    if (properties > limits.propertyBytes)
      reject(
        'propertiesTooLarge',
        `user properties, tag and keys have ${properties} bytes; the limit is ${limits.propertyBytes}`,
      );
    if (this.systemEnd - this.systemStart > limits.systemPropertyBytes)
      reject('propertiesTooLarge', `system properties exceed ${limits.systemPropertyBytes} bytes`);
  }

  #checkTimes(nowMs: number): void {
    if (this.deliveryMs !== undefined && this.deliveryMs > nowMs + this.delayMsMax)
      reject(
        'deliveryTime',
        `the delivery time is more than ${formatDuration(this.delayMsMax)} in the future; raise messages.maxDelay on the brokers`,
      );
    if (this.#recoveryMs > limits.recoveryMs)
      reject('badRequest', `orphaned_transaction_recovery_duration is above ${limits.recoveryMs / 1000} s`);
  }
}

/** Whether the `textFlag` bits describe a text that is not blank and has no control characters. */
function isPlain(flags: number): boolean {
  return (flags & (textFlag.visible | textFlag.control)) === textFlag.visible;
}
