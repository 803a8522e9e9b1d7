import { DecodeError, Reader, Writer } from '../../bytes/bytes.ts';
import { messageTag } from '../message/fields.ts';
import type { PublishedMessage, Qos } from './message.ts';
import { textProperties } from './properties.ts';

/** The part of an MQTT message that has no place in `apache.rocketmq.v2.Message` (docs/internals/file-formats.md, "MQTT messages"). */
export type Envelope = Omit<PublishedMessage, 'name' | 'payload'>;

const flag = { qos: 0b11, retain: 0b100, expiry: 0b1000, all: 0b1111 } as const;
const qosLevels: readonly Qos[] = [0, 1, 2];
export const noProperties: Buffer = Buffer.alloc(0);

/** Encodes the whole protobuf field, including its tag and length. */
export function encodeEnvelope({ qos, retain, expirySeconds, sender, properties }: Envelope): Buffer {
  const writer = new Writer({ capacity: 32 + 3 * sender.length + properties.length });
  const start = writer.varint(messageTag.mqtt).startPrefixed();
  writer.u8(qos | (retain ? flag.retain : 0) | (expirySeconds === undefined ? 0 : flag.expiry));
  if (expirySeconds !== undefined) writer.u32(expirySeconds);
  return writer.string(sender).raw(properties).endPrefixed(start).finish();
}

/**
 * Decodes the field's value, or returns undefined if it is malformed. Any producer can set the field, and subscribers receive its
 * properties unchanged, so they are validated too.
 */
export function decodeEnvelope(bytes: Buffer, start: number, end: number): Envelope | undefined {
  const reader = new Reader(bytes, start, end);
  try {
    const flags = reader.u8();
    const qos = qosLevels[flags & flag.qos];
    const expirySeconds = (flags & flag.expiry) === 0 ? undefined : reader.u32();
    const sender = reader.string();
    const properties = reader.remaining === 0 ? noProperties : reader.raw(reader.remaining);
    if (qos === undefined || flags > flag.all) return undefined;
    if (properties.length > 0 && textProperties(properties) === undefined) return undefined;
    return { qos, retain: (flags & flag.retain) !== 0, expirySeconds, sender, properties };
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
