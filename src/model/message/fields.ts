import type { EmbeddedMessage, EmbeddedMessages } from '../../bytes/embedded-parts.ts';
import { wireType } from '../../bytes/protobuf.ts';

// The protobuf field tags of a stored message, which is an `apache.rocketmq.v2.Message`. A field tag is the field number times 8,
// plus the wire type.
const sized = (field: number): number => field * 8 + wireType.bytes;
const varint = (field: number): number => field * 8 + wireType.varint;

export const messageTag = {
  topic: sized(1),
  userProperties: sized(2),
  systemProperties: sized(3),
  body: sized(4),
  /** Flotilla's own field for what only the classic protocol can express. gRPC clients skip it. */
  classic: sized(1000),
  /** Flotilla's own field for what only MQTT can express. gRPC clients skip it. */
  mqtt: sized(1001),
  /** Flotilla's own field for what only AMQP and STOMP can express. gRPC clients skip it. */
  jms: sized(1002),
  /** Flotilla's own field for the hash of a JMSXGroupID in a message that is not FIFO. gRPC clients skip it. */
  jmsGroup: varint(1010),
  /** Flotilla's own field for the only consumer group that receives a redriven message. gRPC clients skip it. */
  recipient: sized(1011),
} as const;

export const systemTag = {
  tag: sized(1),
  keys: sized(2),
  messageId: sized(3),
  bodyDigest: sized(4),
  bodyEncoding: varint(5),
  messageType: varint(6),
  bornTimestamp: sized(7),
  bornHost: sized(8),
  storeTimestamp: sized(9),
  storeHost: sized(10),
  deliveryTimestamp: sized(11),
  receiptHandle: sized(12),
  queueId: varint(13),
  queueOffset: varint(14),
  invisibleDuration: sized(15),
  deliveryAttempt: varint(16),
  messageGroup: sized(17),
  traceContext: sized(18),
  orphanedTransactionRecoveryDuration: sized(19),
  deadLetterQueue: sized(20),
  liteTopic: sized(21),
  priority: varint(22),
} as const;

/** The protobuf field tags of one entry in a message's `user_properties` map. */
export const propertyTag = { key: sized(1), value: sized(2) } as const;
export const resourceTag = { resourceNamespace: sized(1), name: sized(2) } as const;
export const deadLetterQueueTag = { topic: sized(1), messageId: sized(2) } as const;
export const digestTag = { type: varint(1), checksum: sized(2) } as const;
/** The field tags of a protobuf Timestamp or Duration. */
export const timeTag = { seconds: varint(1), nanos: varint(2) } as const;

export const messageType = { NORMAL: 1, FIFO: 2, DELAY: 3, TRANSACTION: 4, PRIORITY: 6 } as const;
export type MessageType = keyof typeof messageType;
export const bodyEncoding = { IDENTITY: 1, GZIP: 2 } as const;

/**
 * The kinds of value that a message's system property can have. Three kinds are embedded protobuf messages: `time` is a Timestamp
 * or Duration, `digest` is the body's checksum, and `texts` is a message that has only string fields.
 */
export const shape = { unknown: 0, text: 1, number: 2, time: 3, digest: 4, texts: 5 } as const;

const embeddedShapes = new Map<number, number>([
  [systemTag.bodyDigest, shape.digest],
  [systemTag.bornTimestamp, shape.time],
  [systemTag.storeTimestamp, shape.time],
  [systemTag.deliveryTimestamp, shape.time],
  [systemTag.invisibleDuration, shape.time],
  [systemTag.orphanedTransactionRecoveryDuration, shape.time],
  [systemTag.deadLetterQueue, shape.texts],
]);

/** Maps the protobuf field number of each system property to the kind of its value, as listed in `shape`. */
export const systemShapes: Uint8Array = new Uint8Array((Math.max(...Object.values(systemTag)) >>> 3) + 1);
for (const tag of Object.values(systemTag))
  systemShapes[tag >>> 3] =
    embeddedShapes.get(tag) ?? ((tag & 7) === wireType.varint ? shape.number : shape.text);

const leaf: EmbeddedMessage = { isRepeated: false, embedded: new Map() };
/** The embedded messages in a protobuf `Message`. If one of these fields occurs more than once, its occurrences must be merged. */
export const embeddedInMessage: EmbeddedMessages = new Map([
  [messageTag.topic, leaf],
  [
    messageTag.systemProperties,
    { isRepeated: false, embedded: new Map([...embeddedShapes.keys()].map((tag) => [tag, leaf])) },
  ],
]);
