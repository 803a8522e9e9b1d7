import { crc32 } from 'node:zlib';
import { DecodeError, Reader, Writer } from '../../bytes/bytes.ts';
import { messageTag } from './fields.ts';

export const envelopeBytesMax = 256 * 1024;
const noBytes = Buffer.alloc(0);

/** The part of a message that has no place in `apache.rocketmq.v2.Message` (docs/internals/file-formats.md, "AMQP and STOMP messages"). */
export interface Envelope {
  /** The id of the connection that sent the message to a topic, or ''. */
  readonly sender: string;
  readonly deliverAtMs: number | undefined;
  /** The properties that cannot be stored as user properties. */
  readonly overflow: readonly (readonly [name: string, value: string])[];
  readonly amqp: Buffer | undefined;
  /** The `destinationHash` of the queue or topic to which the message was sent, or 0 if the message is for both. */
  readonly sentTo: number;
  /** The names of the properties that are numbers or booleans. It is undefined if the properties have no types. */
  readonly nonStrings: readonly string[] | undefined;
}

/**
 * Distinguishes a queue from the JMS topic with the same name, and is never 0. It covers the topic's name, so that no consumer
 * omits a copy in another topic, such as a dead letter (S66).
 */
export function destinationHash(kind: 'queue' | 'topic', topic: string): number {
  return (crc32(topic) >>> 3) * 2 + (kind === 'queue' ? 1 : 2);
}

/** Encodes the whole protobuf field, including its tag and length. */
export function encodeEnvelope({
  sender,
  deliverAtMs = 0,
  overflow,
  amqp,
  sentTo,
  nonStrings,
}: Envelope): Buffer {
  const writer = new Writer({ capacity: 96 + (amqp?.length ?? 0) });
  const start = writer.varint(messageTag.jms).startPrefixed();
  writer.string(sender).varint(deliverAtMs).varint(overflow.length);
  for (const [name, value] of overflow) writer.string(name).string(value);
  if (sentTo !== 0 || nonStrings !== undefined) writer.bytes(amqp ?? noBytes).u32(sentTo);
  else if (amqp !== undefined) writer.bytes(amqp);
  if (nonStrings !== undefined) {
    writer.varint(nonStrings.length);
    for (const name of nonStrings) writer.string(name);
  }
  return writer.endPrefixed(start).finish();
}

/** Decodes the field's value. Any producer can set the field, so a malformed or oversized value is treated as absent. */
export function decodeEnvelope(bytes: Buffer): Envelope | undefined {
  if (bytes.length > envelopeBytesMax) return undefined;
  const reader = new Reader(bytes);
  try {
    const sender = reader.string();
    const timeMs = reader.varint();
    const overflow: [string, string][] = [];
    for (let left = reader.count(2); left > 0; left -= 1) overflow.push([reader.string(), reader.string()]);
    const amqp = reader.remaining > 0 ? reader.bytes() : undefined;
    return {
      sender,
      deliverAtMs: timeMs === 0 ? undefined : timeMs,
      overflow,
      amqp: amqp?.length === 0 && reader.remaining > 0 ? undefined : amqp,
      sentTo: reader.remaining > 0 ? reader.u32() : 0,
      nonStrings: reader.remaining > 0 ? readNames(reader) : undefined,
    };
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

function readNames(reader: Reader): string[] {
  const names: string[] = [];
  for (let left = reader.count(1); left > 0; left -= 1) names.push(reader.string());
  return names;
}
