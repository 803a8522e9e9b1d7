import { recordKind } from '../../commitlog/format/layout.ts';
import { md5 } from '../../bytes/md5.ts';
import { joinParts } from '../../bytes/embedded-parts.ts';
import { messageType, embeddedInMessage } from '../../model/message/fields.ts';
import { limits } from './limits.ts';
import { topicKey } from './names.ts';
import { MessageScan } from './scan.ts';
import { Rejected } from './rejected.ts';
import { malformed, WireReader } from './wire-reader.ts';
import { wireType } from '../../bytes/protobuf.ts';
import { messageRecord, trimmedTagMd5 } from '../../model/message/message-record.ts';
import { fieldLimits } from '../../bytes/request-reader.ts';

/**
 * The validated messages of one send request, converted to the store's record format (see layout.ts) and ready to be sent to the
 * leader.
 */
export interface PreparedMessages {
  readonly ok: true;
  /** Topic key, `name` or `namespace%name`. */
  readonly topic: string;
  /**
   * The `count` message records, back to back. Each record's queue id, queue offset and store timestamp are zero until the leader
   * assigns them.
   */
  readonly records: Buffer;
  readonly count: number;
  /** A bit mask in which bit `1 << MessageType` is set for every message type in the request. */
  readonly types: number;
}
/** A send request that failed validation. None of its messages may be stored. */
interface RefusedMessages {
  readonly ok: false;
  /** If the request has several messages, the error text starts with `message <position>: ` to identify the invalid message. */
  readonly rejected: Rejected;
  /** The number of messages in the request, or 0 if they could not be counted. */
  readonly count: number;
}
export type Prepared = PreparedMessages | RefusedMessages;

export interface PrepareOptions {
  /** The default namespace for messages whose topic name does not include one, or '' if there is no default. */
  readonly namespace: string;
  /** The current time in ms since 1970, against which delivery timestamps are checked. */
  readonly nowMs: number;
  /** How far in the future a delivery timestamp may be. @default 40 days */
  readonly delayMsMax?: number;
  /** @default false */
  readonly allowsEmptyBody?: boolean;
}

/** The protobuf field tag of `SendMessageRequest.messages`. */
export const messagesTag = 0x0a;

const scan = new MessageScan();
const outer = new WireReader();
const noTag = 0xffff;
const none: Buffer = Buffer.alloc(0);
/**
 * The index of the message that is being validated (-1 while the request as a whole is checked), and the number of messages in
 * the request. Both are used to report errors.
 */
let currentIndex = -1;
let currentCount = 0;
/**
 * A reusable buffer for the input of a record's `idHash`: the topic key, 0x00 and the message id. All messages of a request have
 * the same topic, so only the message id is rewritten for each message.
 */
let identity: Buffer = Buffer.alloc(1024);

/** The byte ranges of the messages in a serialized request. Message `i` spans `starts[i]` to `ends[i]` in `source`. */
interface Spans {
  readonly source: Buffer;
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

/**
 * Converts a serialized SendMessageRequest to the store's record format without decoding it. Each message is validated in place
 * and then copied once, unchanged, into its record.
 */
export function prepareRequest(request: Buffer, options: PrepareOptions): Prepared {
  currentIndex = -1;
  currentCount = 0;
  try {
    return build(splitRequest(request), options);
  } catch (error) {
    if (!(error instanceof Rejected)) throw error;
    const message =
      currentIndex < 0 || currentCount === 1 ? error.message : `message ${currentIndex}: ${error.message}`;
    return { ok: false, rejected: new Rejected(error.reason, message), count: currentCount };
  }
}

function splitRequest(request: Buffer): Spans {
  const starts: number[] = [];
  const ends: number[] = [];
  outer.reset(request, 0);
  while (outer.at < request.length) {
    const tag = outer.tag(request.length);
    if (tag >>> 3 === messagesTag >>> 3) {
      if ((tag & 7) !== wireType.bytes) throw malformed('messages have the wrong type');
      const length = outer.length(request.length);
      starts.push(outer.at);
      outer.at += length;
      ends.push(outer.at);
    } else outer.skip(tag, request.length);
  }
  return { source: request, starts, ends };
}

function build(spans: Spans, options: PrepareOptions): Prepared {
  const { starts } = spans;
  currentCount = starts.length;
  checkSize(spans);
  const builder = new RecordBuilder(options);
  for (let index = 0; index < starts.length; index += 1) {
    currentIndex = index;
    builder.add(spans, index);
  }
  return {
    ok: true,
    topic: builder.topic,
    records: builder.finish(),
    count: starts.length,
    types: builder.types,
  };
}

function checkSize(spans: Spans): void {
  const { starts, ends } = spans;
  if (starts.length === 0) throw new Rejected('malformed', 'no message to send');
  if (starts.length > limits.messagesPerRequest)
    throw new Rejected('requestTooLarge', `more than ${limits.messagesPerRequest} messages in one request`);
  const bytes = messageBytes(spans);
  const single = starts.length === 1 && (ends[0] ?? 0) - (starts[0] ?? 0) > limits.bodyBytes;
  if (bytes > limits.requestBytes)
    throw new Rejected(
      single ? 'bodyTooLarge' : 'requestTooLarge',
      `the messages of one request have ${bytes} bytes; the limit is ${limits.requestBytes}`,
    );
}

function messageBytes(spans: Spans): number {
  let bytes = 0;
  for (let index = 0; index < spans.starts.length; index += 1)
    bytes += (spans.ends[index] ?? 0) - (spans.starts[index] ?? 0);
  return bytes;
}

/** Writes the records of one request into one buffer. */
class RecordBuilder {
  topic = '';
  types = 0;
  readonly #options: PrepareOptions;
  #topicBytes = 0;
  #records = none;
  #length = 0;
  #fields = 0;
  #first: { source: Buffer; start: number; end: number } | undefined;

  constructor(options: PrepareOptions) {
    this.#options = options;
    scan.delayMsMax = options.delayMsMax ?? limits.delayMs;
    scan.allowsEmptyBody = options.allowsEmptyBody ?? false;
  }

  add(spans: Spans, index: number): void {
    const { source } = spans;
    const start = spans.starts[index] ?? 0;
    const end = spans.ends[index] ?? 0;
    scan.scan(source, start, end, this.#options.nowMs);
    this.#fields += scan.fields;
    if (this.#fields > fieldLimits.batch)
      throw new Rejected(
        'requestTooLarge',
        `the messages of one request have more than ${fieldLimits.batch} fields; send fewer at once`,
      );
    if (scan.normal) return this.#store(source, start, end, spans);
    // Protobuf allows an embedded message field to occur several times, and decoders must merge the occurrences. Merge them
    // before storing, because some clients fail to do so.
    const joined = joinParts(source.subarray(start, end), embeddedInMessage);
    scan.scan(joined, 0, joined.length, this.#options.nowMs);
    this.#store(joined, 0, joined.length, spans);
  }

  finish(): Buffer {
    return this.#records.subarray(0, this.#length);
  }

  #store(source: Buffer, start: number, end: number, spans: Spans): void {
    this.#checkTopic(source, spans);
    const type = typeOfMessage();
    this.types |= 1 << type;
    const bytes = messageRecord.fixedBytes + this.#topicBytes + (end - start);
    this.#reserve(bytes);
    const at = this.#length;
    this.#writeFixed(at, source, start);
    this.#records.writeUInt32LE(bytes, at + messageRecord.bytes);
    this.#records[at + messageRecord.messageType] = type;
    put(identity, this.#topicBytes, this.#records, at + messageRecord.fixedBytes);
    source.copy(this.#records, at + messageRecord.fixedBytes + this.#topicBytes, start, end);
    this.#length += bytes;
  }

  #writeFixed(at: number, source: Buffer, start: number): void {
    const into = this.#records;
    into.fill(0, at, at + messageRecord.fixedBytes);
    into[at + messageRecord.kind] = recordKind.message;
    into.writeUInt16LE(this.#topicBytes, at + messageRecord.topicBytes);
    into.writeUInt32LE(scan.systemStart - start, at + messageRecord.systemPropertiesStart);
    into.writeUInt32LE(scan.systemEnd - scan.systemStart, at + messageRecord.systemPropertiesBytes);
    into.writeUInt32LE(scan.messageIdStart - start, at + messageRecord.messageIdStart);
    into.writeUInt16LE(scan.messageIdEnd - scan.messageIdStart, at + messageRecord.messageIdBytes);
    const tagged = scan.tagStart >= 0;
    into.writeUInt16LE(tagged ? scan.tagStart - scan.systemStart : noTag, at + messageRecord.tagStart);
    into.writeUInt16LE(scan.tagEnd - scan.tagStart, at + messageRecord.tagBytes);
    into.writeUInt16LE(scan.flags, at + messageRecord.flags);
    if (tagged) put(trimmedTagMd5(source, scan.tagStart, scan.tagEnd), 8, into, at + messageRecord.tagHash);
    put(md5(source, scan.bodyStart, scan.bodyEnd), 16, into, at + messageRecord.bodyMd5);
    put(this.#hashIdentity(source), 16, into, at + messageRecord.idHash);
  }

  #hashIdentity(source: Buffer): Uint8Array {
    const prefix = this.#topicBytes + 1;
    const end = prefix + scan.messageIdEnd - scan.messageIdStart;
    if (identity.length < end) identity = Buffer.concat([identity, Buffer.alloc(end)]);
    source.copy(identity, prefix, scan.messageIdStart, scan.messageIdEnd);
    return md5(identity, 0, end);
  }

  /** Checks that the message has the same topic as the request's first message. */
  #checkTopic(source: Buffer, spans: Spans): void {
    const first = this.#first;
    if (first !== undefined && sameName(source, first)) return;
    const topic = topicKey(
      {
        resourceNamespace: source.toString('utf8', scan.namespaceStart, scan.namespaceEnd),
        name: source.toString('utf8', scan.nameStart, scan.nameEnd),
      },
      this.#options.namespace,
    );
    if (first !== undefined) {
      if (topic === this.topic) return;
      throw new Rejected('malformed', 'the messages of a request must have the same topic');
    }
    this.topic = topic;
    this.#topicBytes = identity.write(topic);
    identity[this.#topicBytes] = 0;
    // If the topic name has no namespace, remember its bytes, so that later messages need only a byte comparison. Otherwise store
    // an empty range, which forces a comparison of the full topic keys.
    if (scan.namespaceEnd === scan.namespaceStart)
      this.#first = { source, start: scan.nameStart, end: scan.nameEnd };
    else this.#first = { source, start: 0, end: 0 };
    const perRecord = messageRecord.fixedBytes + this.#topicBytes;
    this.#records = Buffer.allocUnsafe(messageBytes(spans) + spans.starts.length * perRecord);
  }

  /**
   * Grows the record buffer if it has no room for another `bytes` bytes. This is rare: it happens only if a message grew when its
   * repeated protobuf fields were merged.
   */
  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#records.length) return;
    this.#records = Buffer.concat([this.#records, Buffer.alloc(bytes)]);
  }
}

function sameName(source: Buffer, first: { source: Buffer; start: number; end: number }): boolean {
  if (scan.namespaceEnd !== scan.namespaceStart || first.end === first.start) return false;
  return source.compare(first.source, first.start, first.end, scan.nameStart, scan.nameEnd) === 0;
}

/** Copies the first bytes of `source`. For a digest or a name, a loop is faster than `Buffer.copy`. */
function put(source: Uint8Array, bytes: number, into: Buffer, at: number): void {
  for (let i = 0; i < bytes; i += 1) into[at + i] = source[i] ?? 0;
}

function impliedType(): number {
  if (scan.hasGroup) return messageType.FIFO;
  if (scan.deliveryMs !== undefined) return messageType.DELAY;
  return scan.priority === undefined ? messageType.NORMAL : messageType.PRIORITY;
}

/**
 * Returns the type of the message that was just scanned. If the producer declared no type, the type is inferred from the message
 * group, delivery timestamp or priority. Throws `Rejected` if one of these fields contradicts the type.
 */
function typeOfMessage(): number {
  const type = scan.messageType === 0 ? impliedType() : scan.messageType;
  const fits =
    type <= messageType.PRIORITY &&
    scan.hasGroup === (type === messageType.FIFO) &&
    (scan.deliveryMs !== undefined) === (type === messageType.DELAY) &&
    (scan.priority !== undefined || type !== messageType.PRIORITY);
  if (!fits)
    throw new Rejected(
      'messageType',
      'message_type conflicts with the other system properties (message_group, delivery_timestamp, priority)',
    );
  return type;
}
