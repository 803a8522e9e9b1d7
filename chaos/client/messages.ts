import { Writer, varintBytes, writeVarint } from '../../src/bytes/bytes.ts';

/** Tags (field number * 8 + wire type) of apache.rocketmq.v2 that the load generators write. */
const tag = {
  messageTopic: 0x0a,
  messageUserProperties: 0x12,
  propertyKey: 0x0a,
  propertyValue: 0x12,
  messageTag: 0x0a,
  messageKey: 0x12,
  deliveryTimestamp: 0x5a,
  messageGroup: 0x8a,
  nanos: 0x10,
  messageSystemProperties: 0x1a,
  messageBody: 0x22,
  resourceName: 0x12,
  messageId: 0x1a,
  bodyEncoding: 0x28,
  messageType: 0x30,
  bornTimestamp: 0x3a,
  bornHost: 0x42,
  seconds: 0x08,
  requestMessages: 0x0a,
} as const;

/** The length of every message id that the load generators create. */
export const idBytes = 16;

/** Returns a message id that identifies the sending process, such as `p7-0000000000012`. */
export function messageIdOf(process: string, seq: number): string {
  return `${process}-${String(seq).padStart(idBytes - process.length - 1, '0')}`;
}

const identityEncoding = 1;
const messageTypes = { normal: 1, fifo: 2, delay: 3, transaction: 4 } as const;

/** The properties that all messages of a `MessageStamp` share, besides topic and size. */
export interface MessageTraits {
  /** Creation time in ms since the Unix epoch. @default now */
  readonly bornMs?: number;
  readonly tag?: string;
  readonly key?: string;
  readonly properties?: Readonly<Record<string, string>>;
  /** If set, the messages are FIFO messages. */
  readonly messageGroup?: string;
  /** If set, the messages are delayed until this time, in ms since the Unix epoch. */
  readonly deliveryMs?: number;
  /** If set, the messages are half messages, each with its own transaction. */
  readonly half?: true;
}

function typeOf({ messageGroup, deliveryMs, half }: MessageTraits): number {
  if (messageGroup !== undefined) return messageTypes.fifo;
  if (deliveryMs !== undefined) return messageTypes.delay;
  return half === true ? messageTypes.transaction : messageTypes.normal;
}

/** Encodes a nested message into its own buffer, because its length must be written first. */
export function nested(write: (writer: Writer) => void): Buffer {
  const writer = new Writer({ capacity: 128 });
  write(writer);
  return writer.finish();
}

/** Encodes `Resource { name }`. */
export function resource(name: string): Buffer {
  return nested((writer) => writer.varint(tag.resourceName).string(name));
}

/** Encodes a protobuf `Timestamp`. */
function timestamp(ms: number): Buffer {
  return nested((writer) => {
    writer.varint(tag.seconds).varint(Math.floor(ms / 1000));
    if (ms % 1000 !== 0) writer.varint(tag.nanos).varint((ms % 1000) * 1e6);
  });
}

function userProperty(key: string, value: string): Buffer {
  return nested((writer) =>
    writer.varint(tag.propertyKey).string(key).varint(tag.propertyValue).string(value),
  );
}

function systemProperties(blankId: string, traits: MessageTraits): Buffer {
  const { bornMs = Date.now(), tag: messageTag, messageGroup, deliveryMs } = traits;
  return nested((writer) => {
    if (messageTag !== undefined) writer.varint(tag.messageTag).string(messageTag);
    if (traits.key !== undefined) writer.varint(tag.messageKey).string(traits.key);
    writer.varint(tag.messageId).string(blankId);
    writer.varint(tag.bodyEncoding).varint(identityEncoding);
    writer.varint(tag.messageType).varint(typeOf(traits));
    writer.varint(tag.bornTimestamp).bytes(timestamp(Math.floor(bornMs / 1000) * 1000));
    writer.varint(tag.bornHost).string('127.0.0.1');
    if (deliveryMs !== undefined) writer.varint(tag.deliveryTimestamp).bytes(timestamp(deliveryMs));
    if (messageGroup !== undefined) writer.varint(tag.messageGroup).string(messageGroup);
  });
}

/**
 * Creates protobuf `Message`s for one topic that differ only in id and body. It encodes a template once and patches it for each
 * message, so generating load is cheap.
 */
export class MessageStamp {
  readonly #template: Buffer;
  readonly #idAt: number;
  readonly #bodyAt: number;

  /** Every body is exactly `bodyBytes` long, and every id `idBytes`. */
  constructor(topic: string, bodyBytes: number, traits: MessageTraits = {}) {
    const blankId = 'x'.repeat(idBytes);
    const body = Buffer.alloc(bodyBytes, 'flotilla ');
    const writer = new Writer({ capacity: bodyBytes + 256 });
    writer.varint(tag.messageTopic).bytes(resource(topic));
    for (const [key, value] of Object.entries(traits.properties ?? {}))
      writer.varint(tag.messageUserProperties).bytes(userProperty(key, value));
    writer.varint(tag.messageSystemProperties).bytes(systemProperties(blankId, traits));
    writer.varint(tag.messageBody).bytes(body);
    this.#template = Buffer.from(writer.finish());
    this.#idAt = this.#template.indexOf(blankId);
    this.#bodyAt = this.#template.length - bodyBytes;
  }

  /** The encoded size of one message. */
  get bytes(): number {
    return this.#template.length;
  }

  /** Writes one message at offset `at`. The body begins with the id. */
  stamp(target: Buffer, at: number, id: string): void {
    if (id.length !== idBytes) throw new RangeError(`id ${id} is not ${idBytes} bytes long`);
    this.#template.copy(target, at);
    target.write(id, at + this.#idAt, idBytes, 'latin1');
    const room = this.#template.length - this.#bodyAt;
    target.write(id, at + this.#bodyAt, Math.min(idBytes, room), 'latin1');
  }

  message(id: string): Buffer {
    const message = Buffer.allocUnsafe(this.#template.length);
    this.stamp(message, 0, id);
    return message;
  }

  /** Encodes one message per id. The results share one allocation. */
  messages(ids: readonly string[]): Buffer[] {
    const all = Buffer.allocUnsafe(this.bytes * ids.length);
    return ids.map((id, n) => {
      this.stamp(all, n * this.bytes, id);
      return all.subarray(n * this.bytes, (n + 1) * this.bytes);
    });
  }

  /** Encodes a `SendMessageRequest` with one message per id. */
  request(ids: readonly string[]): Buffer {
    const each = 1 + varintBytes(this.bytes) + this.bytes;
    const request = Buffer.allocUnsafe(each * ids.length);
    let at = 0;
    for (const id of ids) {
      request[at] = tag.requestMessages;
      const start = writeVarint(request, at + 1, this.bytes);
      this.stamp(request, start, id);
      at = start + this.bytes;
    }
    return request;
  }
}
