import { createHash } from 'node:crypto';
import { DecodeError, Reader, Writer } from '../../bytes/bytes.ts';
import { fieldAt } from '../../model/message/record-fields.ts';
import type { TopicConfig } from '../../model/topics.ts';
import {
  groupOfDeadLetters,
  groupOfRetries,
  resourceField,
  resourceKey,
  splitKey,
  type Resource,
} from '../../model/resource-key.ts';
import { messageRecord as at, messageView } from '../../model/message/message-record.ts';
import { writeProperty } from '../../model/message/user-property.ts';
import { deadLetterQueueTag, messageTag, propertyTag, systemTag } from '../../model/message/fields.ts';
import { withoutRecipient } from '../../model/message/recipient.ts';

/**
 * Returns the configuration with which the server creates a topic for retries, dead letters or expired transactions. A dead-letter topic
 * is read-only for clients, and keeps its pending messages only for the consumer group's dead-letter retention.
 */
export function deadLetterTopicConfig(name: string): TopicConfig {
  if (groupOfRetries(name) !== undefined) return { name, type: 'MIXED', queues: 1, permission: 'READ_WRITE' };
  return groupOfDeadLetters(name) === undefined
    ? { name, type: 'NORMAL', queues: 1, permission: 'READ_WRITE' }
    : { name, type: 'NORMAL', queues: 1, permission: 'READ', unconsumed: 'drop' };
}

/** The values of the `DLQ_REASON` property, which tells consumers why a message became a dead letter. */
export const deadLetterReason = {
  exhausted: 'attempts exhausted',
  crashed: 'consumer died',
  givenUp: 'given up by consumer',
  filterExpired: 'filter expired',
  operator: 'moved by operator',
} as const;

/** The information that a dead letter carries in addition to the original message. */
export interface DeadLetterFacts {
  readonly group: string;
  /** The number of delivery attempts. */
  readonly attempts: number;
  readonly reason: string;
  /** The error that the consumer's handler or decoder threw. @default none */
  readonly error?: string | undefined;
}

/** The user properties that the server adds to a dead letter. The server appends them to the encoded message in this order. */
const addedProperties = ['DLQ_GROUP', 'DLQ_ATTEMPTS', 'DLQ_REASON'] as const;
/** The user property that holds the consumer's error, if one was reported. It is placed just before the `addedProperties`. */
const errorProperty = 'DLQ_ERROR';

/** Builds a dead letter from the record of a message that its consumer group cannot process. */
export function deadLetterRecord(record: Buffer, into: Resource, facts: DeadLetterFacts): Buffer {
  const values = { DLQ_GROUP: facts.group, DLQ_ATTEMPTS: String(facts.attempts), DLQ_REASON: facts.reason };
  const properties = addedProperties.map((name) => property(name, values[name]));
  const { error = '' } = facts;
  return keptRecord(
    withoutRecipient(record),
    into,
    error === '' ? properties : [property(errorProperty, error), ...properties],
  );
}

/** Builds the copy of an expired transaction's message, with the reason for the expiry as a property. */
export function expiredRecord(record: Buffer, into: Resource, reason: string): Buffer {
  return keptRecord(record, into, [property('TRANSACTION_EXPIRED', reason)]);
}

/**
 * Copies a stored message so that it can be sent to another topic. The copy keeps the id, properties and body, and gains the
 * given user properties. The copy's system_properties field records the original topic and id. The copy's queue id, offset and
 * timestamp are zero, as in a new send.
 */
function keptRecord(record: Buffer, into: Resource, properties: readonly Buffer[]): Buffer {
  const system = Buffer.concat([systemOf(record), originField(record)]);
  return copied(record, { into, system, tail: Buffer.concat(properties), dropped: 0 });
}

/** Copies a stored message to another topic without adding anything to it. */
export function renamedRecord(record: Buffer, topic: string): Buffer {
  return copied(record, {
    into: splitKey(topic),
    system: systemOf(record),
    tail: Buffer.alloc(0),
    dropped: 0,
  });
}

/** Returns the original topic and message id of a dead letter, or undefined if the record is not a dead letter. */
export function originOf(
  deadLetter: Buffer,
): { readonly topic: string; readonly messageId: string } | undefined {
  const found = lastOrigin(systemOf(deadLetter));
  if (found === undefined) return undefined;
  const reader = new Reader(found.field);
  try {
    reader.varint();
    reader.varint();
    const origin = { topic: '', messageId: '' };
    while (reader.remaining > 0) {
      const tag = reader.varint();
      if (tag === deadLetterQueueTag.topic) origin.topic = reader.string();
      else if (tag === deadLetterQueueTag.messageId) origin.messageId = reader.string();
      else return undefined;
    }
    return origin.topic === '' ? undefined : origin;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/**
 * Rebuilds the original message from a dead letter, so that a redrive can send it to `topic`. The result has a new dedup key, so
 * it is not mistaken for a duplicate of the original send.
 */
export function redrivenRecord(deadLetter: Buffer, topic: string): Buffer {
  const system = systemOf(deadLetter);
  const origin = lastOrigin(system);
  const remaining =
    origin === undefined
      ? system
      : Buffer.concat([
          system.subarray(0, origin.start),
          system.subarray(origin.start + origin.field.length),
        ]);
  const dropped = origin === undefined ? 0 : addedProperties.length;
  return copied(deadLetter, { into: splitKey(topic), system: remaining, tail: Buffer.alloc(0), dropped });
}

/**
 * Returns the dedup key for a redriven message that is sent to another broker group. A redriven message's usual key is derived
 * from the dead letter's queue id and offset, which are unique only within one broker group. This function therefore adds the
 * local broker group's name. Otherwise, if the destination later redrove the same message, it could mistake that redrive for a
 * duplicate.
 */
export function keyElsewhere(copy: Buffer, brokerGroup: string): Buffer {
  return createHash('md5')
    .update(`${brokerGroup}\0`)
    .update(copy.subarray(at.idHash, at.idHash + 16))
    .digest();
}

/** Returns the encoded contents of the message's system_properties field. */
function systemOf(record: Buffer): Buffer {
  const message = messageView.message(record, 0);
  const start = record.readUInt32LE(at.systemPropertiesStart);
  return message.subarray(start, start + record.readUInt32LE(at.systemPropertiesBytes));
}

/**
 * Finds the last dead_letter_queue field in a message's system properties. The server appends that field when it creates a dead
 * letter, so any earlier occurrence came from the producer.
 */
function lastOrigin(system: Buffer): { readonly start: number; readonly field: Buffer } | undefined {
  let found: { readonly start: number; readonly field: Buffer } | undefined;
  for (let start = 0; start < system.length;) {
    const { tag, end } = fieldAt(system, start);
    if (tag === systemTag.deadLetterQueue) found = { start, field: system.subarray(start, end) };
    start = end;
  }
  return found;
}

interface Changes {
  readonly into: Resource;
  readonly system: Buffer;
  /** Encoded protobuf fields to append to the copied message. */
  readonly tail: Buffer;
  /** The number of trailing user properties to remove from the message. */
  readonly dropped: number;
}

function copied(record: Buffer, { into, system, tail, dropped }: Changes): Buffer {
  const message = messageView.message(record, 0);
  const end = endWithout(message, dropped);
  const body = new Writer({ capacity: record.length + system.length + tail.length + 256 });
  body.varint(messageTag.topic).bytes(resourceField(into));
  let systemStart = 0;
  for (let from = 0; from < end;) {
    const field = fieldAt(message, from);
    if (field.tag === messageTag.systemProperties) {
      body.varint(messageTag.systemProperties).bytes(system);
      systemStart = body.length - system.length;
    } else if (field.tag !== messageTag.topic) body.raw(message.subarray(from, field.end));
    from = field.end;
  }
  body.raw(tail);
  return frame(record, { topic: resourceKey(into), message: body.finish(), system, systemStart });
}

/**
 * Returns the byte length of the encoded message without its last `dropped` user properties. If the preceding property is
 * `DLQ_ERROR`, the length excludes that property too.
 */
function endWithout(message: Buffer, dropped: number): number {
  if (dropped === 0) return message.length;
  const starts: number[] = [];
  for (let from = 0; from < message.length;) {
    const { tag, end } = fieldAt(message, from);
    if (tag === messageTag.userProperties) starts.push(from);
    else starts.length = 0;
    from = end;
  }
  const before = starts.at(-dropped - 1);
  if (before !== undefined && propertyName(message, before) === errorProperty) return before;
  return starts.at(-dropped) ?? message.length;
}

function propertyName(message: Buffer, start: number): string {
  const reader = new Reader(message, start, message.length);
  reader.varint();
  const entry = reader.sub(reader.varint());
  return entry.remaining > 0 && entry.varint() === propertyTag.key ? entry.string() : '';
}

/**
 * Builds the record for a copied message by joining three parts: the original record's fixed header, the new topic name and the
 * new encoded message. The function then updates the header to describe the copy.
 */
function frame(
  record: Buffer,
  parts: {
    readonly topic: string;
    readonly message: Buffer;
    readonly system: Buffer;
    readonly systemStart: number;
  },
): Buffer {
  const topic = Buffer.from(parts.topic);
  const framed = Buffer.concat([record.subarray(0, at.fixedBytes), topic, parts.message]);
  framed.writeUInt32LE(framed.length, at.bytes);
  framed.writeUInt16LE(topic.length, at.topicBytes);
  framed.writeUInt32LE(parts.systemStart, at.systemPropertiesStart);
  framed.writeUInt32LE(parts.system.length, at.systemPropertiesBytes);
  const moved = parts.systemStart - record.readUInt32LE(at.systemPropertiesStart);
  framed.writeUInt32LE(record.readUInt32LE(at.messageIdStart) + moved, at.messageIdStart);
  messageView.assign(framed, 0, { queueId: 0, queueOffset: 0, storeTimestampMs: 0 });
  idHashOfCopy(record, parts.topic).copy(framed, at.idHash);
  return framed;
}

/**
 * Returns the dedup key for a copy of a message, such as a dead letter. The key includes the queue id and offset of the source
 * record, so every copy has its own key. Otherwise the leader would mistake a redriven message for a duplicate of the original
 * send. It would also discard the new dead letter if the redriven message failed again.
 */
function idHashOfCopy(record: Buffer, topic: string): Buffer {
  const place = `${messageView.topic(record, 0)}/${messageView.queueId(record, 0)}/${messageView.queueOffset(record, 0)}`;
  return createHash('md5')
    .update(`${topic}\0${messageView.messageId(record, 0)}\0${place}`)
    .digest();
}

function originField(record: Buffer): Buffer {
  const origin = new Writer({ capacity: 256 })
    .varint(deadLetterQueueTag.topic)
    .string(messageView.topic(record, 0))
    .varint(deadLetterQueueTag.messageId)
    .string(messageView.messageId(record, 0))
    .finish();
  return new Writer({ capacity: 256 }).varint(systemTag.deadLetterQueue).bytes(origin).finish();
}

function property(name: string, value: string): Buffer {
  return writeProperty(new Writer(), name, value).finish();
}
