import { gunzipSync } from 'node:zlib';
import { ConversionCache } from '../../bytes/shared-bytes.ts';
import { FlotillaError, toError } from '../../errors/flotilla-error.ts';
import { Reader } from '../../bytes/bytes.ts';
import { skipField } from '../../bytes/protobuf.ts';
import type { Views } from '../../bytes/views.ts';
import { bodyEncoding, deadLetterQueueTag, messageTag, propertyTag, systemTag } from './fields.ts';
import { readTime } from './time.ts';

/** The maximum size of a message body after decompression. The limit guards against gzip bombs. */
const bodyBytesMax = 64 * 1024 * 1024;
const nothing: Buffer = Buffer.alloc(0);
const decompressed = new ConversionCache();

/**
 * The decoded fields of an `apache.rocketmq.v2.Message`. The class has its own single-pass parser, because the protobuf library
 * is several times slower.
 */
export class MessageFields {
  /** The body as stored, which may be compressed. */
  rawBody = nothing;
  readonly keys: string[] = [];
  readonly properties: Record<string, string> = {};
  id = '';
  tag: string | undefined;
  messageGroup: string | undefined;
  bornMs = 0;
  priority: number | undefined;
  traceContext: string | undefined;
  /** The encoded `classic` field, which only requests and some messages of classic producers have. */
  declare classic?: Buffer;
  /** The encoded `jms` field, which only messages of AMQP and STOMP clients have. */
  declare jms?: Buffer;
  /** The original topic of a dead letter. */
  declare deadLetterTopic?: string;
  #isCompressed = false;

  /**
   * Parses the message in the range [start, end) of `bytes`. Passing a range saves the caller from creating a buffer view, which
   * would cost as much as the parsing itself.
   * @param views creates views of `bytes`; worthwhile if the buffer holds many messages
   * @throws DecodeError
   */
  constructor(bytes: Buffer, start = 0, end = bytes.length, views?: Views) {
    const limit = Math.min(end, bytes.length);
    const bodyStart = startOfLoneBody(bytes, start, limit);
    if (views !== undefined && bodyStart >= 0) this.rawBody = views.of(bodyStart, limit - bodyStart);
    else this.#read(new Reader(bytes, start, limit), views);
  }

  #read(reader: Reader, views: Views | undefined): void {
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === messageTag.body)
        this.rawBody = views === undefined ? reader.bytes() : viewOf(reader, views);
      else if (tag === messageTag.systemProperties) this.#readSystem(reader.sub(reader.varint()));
      else if (tag === messageTag.userProperties) addProperty(this.properties, reader.sub(reader.varint()));
      else if (tag === messageTag.classic) this.classic = reader.bytes();
      else if (tag === messageTag.jms) this.jms = reader.bytes();
      else skipField(reader, tag);
    }
  }

  get isCompressed(): boolean {
    return this.#isCompressed;
  }

  /** Returns the body, decompressed if necessary. @throws FlotillaError INVALID_ARGUMENT if it cannot be decompressed */
  body(): Buffer {
    if (!this.#isCompressed) return this.rawBody;
    try {
      return gunzipSync(this.rawBody, { maxOutputLength: bodyBytesMax });
    } catch (cause) {
      const reason =
        cause instanceof RangeError ? `it expands beyond ${bodyBytesMax} bytes` : toError(cause).message;
      throw new FlotillaError('INVALID_ARGUMENT', `the gzip body cannot be decompressed: ${reason}`, {
        cause,
      });
    }
  }

  /**
   * Returns the decompressed body, and never throws. If decompression fails, `body` is the stored bytes and `bodyError` is the
   * reason. Callers share a large body, so they must not modify it.
   */
  readableBody(): { readonly body: Buffer; readonly bodyError?: string } {
    try {
      return { body: this.#isCompressed ? decompressed.get(this.rawBody, () => this.body()) : this.rawBody };
    } catch (error) {
      return { body: this.rawBody, bodyError: toError(error).message };
    }
  }

  #readSystem(reader: Reader): void {
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === systemTag.tag) this.tag = reader.string();
      else if (tag === systemTag.keys) this.keys.push(reader.string());
      else if (tag === systemTag.messageId) this.id = reader.string();
      else if (tag === systemTag.bodyEncoding) this.#isCompressed = reader.varint() === bodyEncoding.GZIP;
      else if (tag === systemTag.bornTimestamp) this.bornMs = readTime(reader.sub(reader.varint()));
      else if (tag === systemTag.messageGroup) this.messageGroup = reader.string();
      else if (tag === systemTag.traceContext) this.traceContext = reader.string();
      else if (tag === systemTag.priority) this.priority = reader.varint();
      else if (tag === systemTag.deadLetterQueue) this.#readOrigin(reader.sub(reader.varint()));
      else skipField(reader, tag);
    }
  }

  #readOrigin(reader: Reader): void {
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === deadLetterQueueTag.topic) this.deadLetterTopic = reader.string();
      else skipField(reader, tag);
    }
  }
}

/**
 * Returns where the body starts if the message has no other field and the body is shorter than 16 KiB, and -1 otherwise. Such
 * messages are common in packs, and need no parser.
 */
export function startOfLoneBody(bytes: Buffer, start: number, end: number): number {
  if (bytes[start] !== messageTag.body) return -1;
  const low = bytes[start + 1] ?? 0;
  if (low < 0x80) return start + 2 + low === end ? start + 2 : -1;
  const high = bytes[start + 2] ?? 0;
  return high < 0x80 && start + 3 + (low & 0x7f) + (high << 7) === end ? start + 3 : -1;
}

function viewOf(reader: Reader, views: Views): Buffer {
  const length = reader.varint();
  reader.skip(length);
  return views.of(reader.position - length, length);
}

function addProperty(properties: Record<string, string>, reader: Reader): void {
  let name = '';
  let value = '';
  while (reader.remaining > 0) {
    const tag = reader.varint();
    if (tag === propertyTag.key) name = reader.string();
    else if (tag === propertyTag.value) value = reader.string();
    else skipField(reader, tag);
  }
  // A plain assignment to `__proto__` would not create a property.
  if (name === '__proto__')
    Object.defineProperty(properties, name, { value, enumerable: true, writable: true, configurable: true });
  else properties[name] = value;
}
