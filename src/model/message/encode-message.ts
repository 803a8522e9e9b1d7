import { Reader, Writer } from '../../bytes/bytes.ts';
import { skipField } from '../../bytes/protobuf.ts';
import { PackReader } from './pack/pack-reader.ts';
import { resourceField, splitKey } from '../resource-key.ts';
import { bodyEncoding, messageTag, messageType, systemTag, type MessageType } from './fields.ts';
import { encodeTime } from './time.ts';
import { writeProperty } from './user-property.ts';

/** A message to be sent. */
export interface OutgoingMessage {
  /** The topic's name, written as `name` or `namespace%name`. */
  readonly topic: string;
  /** The message id. Undefined if the message will be sent in a pack, because the ids in a pack are derived from the pack's header. */
  readonly id: string | undefined;
  /** True if the application chose the message id itself, and so may have sent the same message before. @default false */
  readonly mayBeDuplicate?: boolean;
  readonly body: string | Uint8Array;
  readonly bornMs: number;
  readonly tag?: string | undefined;
  readonly keys?: readonly string[] | undefined;
  readonly properties?: Readonly<Record<string, string>> | undefined;
  readonly messageGroup?: string | undefined;
  readonly deliverAtMs?: number | undefined;
  readonly priority?: number | undefined;
  readonly traceContext?: string | undefined;
  readonly isTransactional?: boolean | undefined;
  /** Whether the body is compressed with gzip. @default false */
  readonly isCompressed?: boolean | undefined;
}

/** Encodes an `apache.rocketmq.v2.Message`. It avoids the protobuf library, which would double the CPU cost of sending a message. */
export function encodeMessage(message: OutgoingMessage): Buffer {
  const { body, topic, properties = {} } = message;
  const writer = new Writer({ capacity: body.length + 256 });
  writer.varint(messageTag.topic).bytes(resourceField(splitKey(topic)));
  for (const [name, value] of Object.entries(properties)) writeProperty(writer, name, value);
  writer.varint(messageTag.systemProperties).bytes(systemProperties(message));
  writer.varint(messageTag.body);
  return (typeof body === 'string' ? writer.string(body) : writer.bytes(body)).finish();
}

/** Unpacks a pack into standalone protobuf messages. Each message keeps the id that it had in the pack. */
export function messagesOfPack(pack: Buffer, topic: string): readonly Buffer[] {
  const reader = new PackReader(pack);
  const resource = resourceField(splitKey(topic));
  return Array.from({ length: reader.count }, (_, index) => {
    const packed = reader.message(index);
    const writer = new Writer({ capacity: packed.length + resource.length + 128 });
    writer.varint(messageTag.topic).bytes(resource);
    const own = new Writer({ capacity: 128 });
    const fields = new Reader(packed);
    while (fields.remaining > 0) {
      const start = fields.position;
      const tag = fields.varint();
      if (tag === messageTag.systemProperties) own.raw(fields.bytes());
      else {
        skipField(fields, tag);
        writer.raw(packed.subarray(start, fields.position));
      }
    }
    writeIdentity(own, { id: reader.messageId(index), type: 'NORMAL', bornMs: reader.bornMs });
    return writer.varint(messageTag.systemProperties).bytes(own.finish()).finish();
  });
}

function systemProperties(message: OutgoingMessage): Buffer {
  const { id = '', bornMs, tag, keys = [], deliverAtMs, messageGroup, priority, traceContext } = message;
  const writer = new Writer({ capacity: 128 });
  if (tag !== undefined) writer.varint(systemTag.tag).string(tag);
  for (const key of keys) writer.varint(systemTag.keys).string(key);
  writeIdentity(writer, { id, bornMs, type: typeOf(message), isCompressed: message.isCompressed });
  if (deliverAtMs !== undefined) writer.varint(systemTag.deliveryTimestamp).bytes(encodeTime(deliverAtMs));
  if (messageGroup !== undefined) writer.varint(systemTag.messageGroup).string(messageGroup);
  if (traceContext !== undefined) writer.varint(systemTag.traceContext).string(traceContext);
  if (priority !== undefined) writer.varint(systemTag.priority).varint(priority);
  return writer.finish();
}

function writeIdentity(
  writer: Writer,
  {
    id,
    type,
    bornMs,
    isCompressed,
  }: { readonly id: string; readonly type: MessageType } & Pick<OutgoingMessage, 'bornMs' | 'isCompressed'>,
): void {
  writer.varint(systemTag.messageId).string(id);
  writer
    .varint(systemTag.bodyEncoding)
    .varint(isCompressed === true ? bodyEncoding.GZIP : bodyEncoding.IDENTITY);
  writer.varint(systemTag.messageType).varint(messageType[type]);
  writer.varint(systemTag.bornTimestamp).bytes(encodeTime(bornMs));
}

export function typeOf(
  message: Pick<OutgoingMessage, 'isTransactional' | 'messageGroup' | 'deliverAtMs' | 'priority'>,
): MessageType {
  if (message.isTransactional === true) return 'TRANSACTION';
  if (message.messageGroup !== undefined) return 'FIFO';
  if (message.deliverAtMs !== undefined) return 'DELAY';
  return message.priority === undefined ? 'NORMAL' : 'PRIORITY';
}
