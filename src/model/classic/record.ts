import { Writer } from '../../bytes/bytes.ts';
import { md5 } from '../../bytes/md5.ts';
import { bodyEncoding, messageTag, messageType, systemTag, type MessageType } from '../message/fields.ts';
import { messageKind, messageRecord, recordFlag, trimmedTagMd5 } from '../message/message-record.ts';
import { reservedProperties } from '../message/reserved-properties.ts';
import { encodeTime } from '../message/time.ts';
import { writeProperty } from '../message/user-property.ts';
import { resourceField, splitKey } from '../resource-key.ts';
import { encodeClassicFields, systemNames, type ClassicContent } from './content.ts';

/** How the cluster treats a classic message. */
export interface Handling {
  /** A FIFO message needs the property `__SHARDINGKEY`. */
  readonly type: MessageType;
  /** For DELAY, the delivery time in ms since 1970. For TRANSACTION, the time until the first check in ms. @default none */
  readonly timeMs?: number | undefined;
}

const noTag = 0xffff;
const header = Buffer.alloc(messageRecord.fixedBytes);
const inSystem: ReadonlySet<string> = new Set([
  systemNames.id,
  systemNames.tag,
  systemNames.keys,
  systemNames.traceContext,
]);

/**
 * Builds the record that stores a classic message. The record holds the same protobuf message as a gRPC send, so every front can
 * read it. The caller must have validated the sizes.
 * @param key the 16-byte deduplication key
 */
export function classicRecord(content: ClassicContent, handling: Handling, key: Uint8Array): Buffer {
  const { topic, body } = content;
  const system = systemProperties(content, handling);
  const topicBytes = Buffer.from(topic);
  const writer = new Writer({ capacity: body.length + system.bytes.length + 2 * topicBytes.length + 256 });
  const messageStart = writer.raw(header).raw(topicBytes).length;
  writer.u8(messageTag.topic).bytes(resourceField(splitKey(topic)));
  writeProperties(writer, content, handling.type);
  const systemStart =
    writer.u8(messageTag.systemProperties).bytes(system.bytes).length - system.bytes.length - messageStart;
  const record = writer.u8(messageTag.body).bytes(body).finish();

  record.writeUInt32LE(record.length, messageRecord.bytes);
  record[messageRecord.kind] = messageKind;
  record[messageRecord.messageType] = messageType[handling.type];
  record.writeUInt16LE(topicBytes.length, messageRecord.topicBytes);
  record.writeUInt32LE(systemStart, messageRecord.systemPropertiesStart);
  record.writeUInt32LE(system.bytes.length, messageRecord.systemPropertiesBytes);
  record.writeUInt32LE(systemStart + system.idEnd - system.idBytes, messageRecord.messageIdStart);
  record.writeUInt16LE(system.idBytes, messageRecord.messageIdBytes);
  const { tagEnd, tagBytes } = system;
  record.writeUInt16LE(tagBytes === 0 ? noTag : tagEnd - tagBytes, messageRecord.tagStart);
  record.writeUInt16LE(tagBytes, messageRecord.tagBytes);
  record.writeUInt16LE(recordFlag.encoding | recordFlag.bornTimestamp, messageRecord.flags);
  if (tagBytes > 0)
    record.set(trimmedTagMd5(system.bytes, tagEnd - tagBytes, tagEnd).subarray(0, 8), messageRecord.tagHash);
  record.set(key, messageRecord.idHash);
  record.set(md5(body, 0, body.length), messageRecord.bodyMd5);
  return record;
}

/** Writes the user properties, followed by the `classic` field if the message needs it. */
function writeProperties(writer: Writer, content: ClassicContent, type: MessageType): void {
  let reserved: Map<string, string> | undefined;
  for (const [name, value] of content.properties) {
    if (inSystem.has(name) || (type === 'FIFO' && name === systemNames.messageGroup)) continue;
    if (reservedProperties.has(name)) (reserved ??= new Map()).set(name, value);
    else writeProperty(writer, name, value);
  }
  const { flag, reconsumeTimes, origin } = content;
  if ((reserved ?? origin) === undefined && flag === 0 && reconsumeTimes === 0) return;
  writer
    .varint(messageTag.classic)
    .bytes(encodeClassicFields({ ...content, properties: reserved ?? new Map() }));
}

interface SystemProperties {
  readonly bytes: Buffer;
  /** The positions in `bytes` at which the tag and the message id end, and their sizes. */
  readonly tagEnd: number;
  readonly tagBytes: number;
  readonly idEnd: number;
  readonly idBytes: number;
}

function systemProperties(content: ClassicContent, handling: Handling): SystemProperties {
  const { properties, bornMs, bornHost, isGzip = false } = content;
  const writer = new Writer();
  const tag = properties.get(systemNames.tag) ?? '';
  const tagEnd = tag === '' ? 0 : writer.u8(systemTag.tag).string(tag).length;
  const id = properties.get(systemNames.id) ?? '';
  const idEnd = writer.u8(systemTag.messageId).string(id).length;
  for (const key of properties.get(systemNames.keys)?.split(' ') ?? [])
    if (key !== '') writer.u8(systemTag.keys).string(key);
  writer.u8(systemTag.bodyEncoding).u8(isGzip ? bodyEncoding.GZIP : bodyEncoding.IDENTITY);
  writer.u8(systemTag.bornTimestamp).bytes(encodeTime(Math.max(0, bornMs)));
  writer.u8(systemTag.bornHost).string(bornHost);
  const traceContext = properties.get(systemNames.traceContext);
  if (traceContext !== undefined) writer.varint(systemTag.traceContext).string(traceContext);
  writeHandling(writer, properties, handling);
  return {
    bytes: writer.finish(),
    tagEnd,
    tagBytes: Buffer.byteLength(tag),
    idEnd,
    idBytes: Buffer.byteLength(id),
  };
}

function writeHandling(
  writer: Writer,
  properties: ClassicContent['properties'],
  { type, timeMs }: Handling,
): void {
  writer.u8(systemTag.messageType).u8(messageType[type]);
  if (type === 'FIFO')
    writer.varint(systemTag.messageGroup).string(properties.get(systemNames.messageGroup) ?? '');
  if (type === 'PRIORITY' || (type === 'DELAY' && properties.has(systemNames.priority)))
    writer.varint(systemTag.priority).varint(Math.max(0, Number(properties.get(systemNames.priority)) | 0));
  if (timeMs === undefined) return;
  const tag = type === 'DELAY' ? systemTag.deliveryTimestamp : systemTag.orphanedTransactionRecoveryDuration;
  writer.varint(tag).bytes(encodeTime(timeMs));
}
