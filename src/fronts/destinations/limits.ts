import { defaultLeasesPerQueue } from '../../config/consumer-group-keys.ts';
import { commitLimits } from '../../model/commit-limits.ts';
import { envelopeBytesMax } from '../../model/message/jms-envelope.ts';

const MiB = 1024 * 1024;

/** The limits of JMS destinations, which apply to AMQP and STOMP clients alike (docs/reference/limits.md). */
export const destinationLimits = {
  /** The length of a client id or a subscription name. */
  nameChars: 256,
  destinationChars: 1024,
  /** The size of a message's envelope: its AMQP sections apart from the body, and the properties that filters cannot see. */
  envelopeBytes: envelopeBytesMax,
  /** The size of a connection's unconfirmed sends at which the protocol stops accepting more. */
  pendingSendBytes: 8 * MiB,
  temporariesPerConnection: 1024,
  /** The waiting and unsettled messages at which a non-durable subscriber, temporary queue or browser stops reading. */
  bufferedMessages: defaultLeasesPerQueue,
  bufferedBytes: 32 * MiB,
  transactionsPerConnection: 1024,
  /** The number of sends, and separately the number of settlements, in one transaction. */
  transactionMessages: commitLimits.messages,
  transactionBytes: commitLimits.bytes,
} as const;
