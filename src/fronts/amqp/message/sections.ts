import { isUtf8 } from 'node:buffer';
import { Decoder } from '../codec/decoder.ts';
import { descriptors } from '../codec/descriptors.ts';
import { Described, type Value } from '../codec/values.ts';
import { AmqpError, decodeError } from '../errors.ts';
import { limits } from '../limits.ts';
import { idText } from './ids.ts';

interface Header {
  readonly isDurable: boolean;
  readonly priority: number | undefined;
  readonly ttlMs: number | undefined;
  readonly deliveryCount: number;
}

interface Properties {
  readonly messageId?: string | undefined;
  readonly to?: string | undefined;
  readonly subject?: string | undefined;
  readonly replyTo?: string | undefined;
  readonly correlationId?: string | undefined;
  readonly contentType?: string | undefined;
  readonly expiresAtMs?: number | undefined;
  readonly createdAtMs?: number | undefined;
  readonly groupId?: string | undefined;
  readonly groupSequence?: number | undefined;
}

const defaultHeader: Header = { isDurable: false, priority: undefined, ttlMs: undefined, deliveryCount: 0 };
const noEntries: ReadonlyMap<Value, Value> = new Map();
const binaryFormats = new Set([0xa0, 0xb0]);
const stringFormats = new Set([0xa1, 0xb1]);
const listFormats = new Set([0x45, 0xc0, 0xd0]);

/** A validated AMQP message. The body is located but not decoded. */
export class Sections {
  readonly bytes: Buffer;
  header: Header = defaultHeader;
  annotations = noEntries;
  properties: Properties = {};
  applicationProperties = noEntries;
  headerEnd = 0;
  /** The end of the header and the delivery annotations, which apply to one hop only. */
  hopEnd = 0;
  /** The range that other protocols see as the body: the content of a single binary or string, or else all body sections. */
  bodyStart = 0;
  bodyEnd = 0;
  #firstBodySection: number | undefined;

  /** @throws AmqpError if the bytes are not a message */
  constructor(bytes: Buffer) {
    this.bytes = bytes;
    const decoder = new Decoder(bytes);
    for (let previous = 0, count = 1; decoder.at < bytes.length; count += 1) {
      if (count > limits.values) throw decodeError(`the message has more than ${limits.values} sections`);
      const start = decoder.at;
      const code = decoder.descriptor();
      if (!this.#mayFollow(code, previous))
        throw decodeError('a message section is unknown, repeated or out of order');
      if (isBody(code)) this.#locateBody(code, decoder, start);
      else this.#read(new Described(code, decoder.value(), start, decoder.at));
      previous = code;
    }
    if (bytes.length - (this.bodyEnd - this.bodyStart) > limits.envelopeBytes)
      throw new AmqpError(
        'amqp:link:message-size-exceeded',
        `the message's properties and annotations are larger than ${limits.envelopeBytes} bytes; move data to the body`,
      );
  }

  #mayFollow(code: number, previous: number): boolean {
    if (!isBody(code)) return code > previous && code >= descriptors.header && code <= descriptors.footer;
    // The first body section may even follow the footer, because rhea sends them in that order.
    return this.#firstBodySection === undefined || (code === previous && code !== descriptors.amqpValue);
  }

  #read(section: Described): void {
    const { code, end } = section;
    if (code === descriptors.header) {
      this.header = readHeader(section);
      this.headerEnd = this.hopEnd = end;
    } else if (code === descriptors.properties) this.properties = readProperties(section);
    else {
      const entries = entriesOf(section);
      if (code === descriptors.deliveryAnnotations) this.hopEnd = end;
      else if (code === descriptors.messageAnnotations) this.annotations = entries;
      else if (code === descriptors.applicationProperties) this.applicationProperties = entries;
    }
  }

  #locateBody(code: number, decoder: Decoder, start: number): void {
    const valueStart = decoder.at;
    decoder.skip();
    const format = this.bytes.readUInt8(valueStart);
    checkBodyFormat(code, format);
    const isString = stringFormats.has(format);
    const contentStart = valueStart + (format < 0xb0 ? 2 : 5);
    if (isString && !isUtf8(this.bytes.subarray(contentStart, decoder.at)))
      throw decodeError('the body is not valid UTF-8');
    this.bodyStart = this.#firstBodySection ?? (isString || binaryFormats.has(format) ? contentStart : start);
    this.bodyEnd = decoder.at;
    this.#firstBodySection ??= start;
  }
}

function isBody(code: number): boolean {
  return code >= descriptors.data && code <= descriptors.amqpValue;
}

function checkBodyFormat(code: number, format: number): void {
  if (code === descriptors.data && !binaryFormats.has(format))
    throw decodeError('a data section must be binary');
  if (code === descriptors.amqpSequence && !listFormats.has(format))
    throw decodeError('a sequence section must be a list');
}

function entriesOf({ code, value }: Described): ReadonlyMap<Value, Value> {
  if (value === null) return noEntries;
  if (!(value instanceof Map)) throw decodeError(`the type 0x${code.toString(16)} must be a map`);
  if (code === descriptors.applicationProperties)
    for (const name of value.keys())
      if (typeof name !== 'string') throw decodeError('a property name must be a string');
  return value;
}

function readHeader(fields: Described): Header {
  const priority = fields.uint(1);
  if (priority !== undefined && priority > 0xff) throw decodeError('the priority must be an unsigned byte');
  return { isDurable: fields.flag(0), priority, ttlMs: fields.uint(2), deliveryCount: fields.uint(4) ?? 0 };
}

function readProperties(fields: Described): Properties {
  return {
    messageId: idText(fields.field(0), 'message-id'),
    to: fields.text(2),
    subject: fields.text(3),
    replyTo: nonEmpty(fields.text(4)),
    correlationId: idText(fields.field(5), 'correlation-id'),
    contentType: fields.text(6),
    expiresAtMs: fields.long(8),
    createdAtMs: fields.long(9),
    groupId: nonEmpty(fields.text(10)),
    groupSequence: fields.uint(11),
  };
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text;
}
