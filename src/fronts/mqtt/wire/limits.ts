import { subscriptionsPerSession } from '../../../model/mqtt/subscriptions.ts';
import { channelLimits } from '../../transport/channel.ts';

/** The limits of one MQTT connection. Packet sizes include the fixed header. */
export const limits = {
  ...channelLimits,
  /** The largest PUBLISH: a payload of 4 MiB, and 64 KiB for the topic name and the properties. SUBSCRIBE and UNSUBSCRIBE share it. */
  publishBytes: (4 << 20) + (64 << 10),
  connectBytes: 128 << 10,
  otherPacketBytes: 512 << 10,
  /** The number of topic filters in one SUBSCRIBE or UNSUBSCRIBE. After reconnecting, some clients send all their filters at once. */
  filtersPerPacket: subscriptionsPerSession.max,
  topicAliases: 64,
  /** The number of unacknowledged QoS 1 and QoS 2 messages that a client may publish. */
  receiveMaximum: 256,
  /** The number of response bytes that a full link queues before it stops processing the client's packets. */
  unsentResponseBytes: 64 << 10,
  /** The number of bytes that a paused link reads ahead. */
  readAheadBytes: 64 << 10,
} as const;
