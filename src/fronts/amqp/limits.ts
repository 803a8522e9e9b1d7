import { limits as gatewayLimits } from '../../gateway/api.ts';

/** The limits of the AMQP front. docs/reference/limits.md lists them for users. */
export const limits = {
  frameBytes: 64 << 10,
  /** The smallest maximum frame size that the standard lets a peer announce. */
  frameBytesMin: 512,
  /** How deeply lists, maps, arrays and described types may be nested. */
  depth: 32,
  /** The number of values decoded from one frame, or from one message's sections other than the body. */
  values: 8192,
  /** The size of a message's sections other than the body. */
  envelopeBytes: 60 << 10,
  messageBytes: gatewayLimits.bodyBytes + (64 << 10),
  /** The memory that one connection may use for messages whose last frame has not arrived. */
  partialBytes: 32 << 20,
  /** The number of sessions, links and open transactions per connection. */
  sessions: 256,
  links: 1024,
  transactions: 1024,
  /** The number of links per connection, including refused links that the client has not detached. */
  handles: 2048,
  /** The number of delivery ids that one transaction remembers. It only bounds memory, because a commit's own limit is lower. */
  transactionDeliveries: 16_384,
  /** The number of released messages that a link remembers. At this limit it forgets them, which allows each one more immediate redelivery. */
  releasedMessages: 20_000,
  /** The number of messages that a client may send on one link before their outcomes are known. */
  credit: 2048,
  /** The size of the responses that may queue behind a full socket before the broker stops reading requests. */
  responseBytes: 256 << 10,
  /** A connection is closed after this time without input. The broker announces half of it, as the standard recommends. */
  idleMs: 60_000,
  /** The shortest idle timeout that a client may announce. */
  clientIdleMinMs: 500,
  /** How long one connection may process frames before Raft and other connections get a turn. */
  timeSliceMs: 10,
  /** How long the broker waits for outcomes in flight before it closes a connection. A stopping port waits only one second. */
  closeMs: 800,
} as const;
