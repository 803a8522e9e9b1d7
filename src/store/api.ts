import type { Gap } from '../model/discards.ts';
import type { Outcome } from '../errors/outcome.ts';
import type { User } from './settings/access-codec.ts';
import type { FilterExpression } from '../model/filter/message-filter.ts';
import type { GiveBackCause } from '../proto/consume/requests.ts';
import type { QueuePosition } from '../proto/read-wire.ts';

export { notInQueue } from '../proto/produce-wire.ts';

/** A callback that receives the outcome of a request. It is called exactly once, even if the request covers many messages. */
export type Reply<T> = (outcome: Outcome<T>) => void;

/** The messages of one RPC or stream frame. All belong to one topic and are stored atomically, in one log entry. */
export interface SendRequest {
  readonly topic: string;
  /**
   * The encoded message records (layout.ts), concatenated. Each record's queue id, offset and timestamp are still zero. The store
   * takes ownership of the buffer.
   */
  readonly records: Buffer;
  readonly count: number;
  /** The placement version by which the gateway routed this send. Absent if this broker group hosts the whole topic. */
  readonly placement?: number;
  /** Whether another broker group could store the messages instead. If so, the leader may reply with SEND_ELSEWHERE. */
  readonly isRedirectable?: boolean;
  /**
   * If true, the result lists the messages that were duplicates. The leader also refuses a message that reuses the id of a
   * recalled message or of an ended transaction (see `checkIdsHeader`).
   * @default false
   */
  readonly checksIds?: boolean;
  /** The queue that the producer chose, as an index among the topic's queues in this broker group. @default the leader chooses */
  readonly queue?: number | undefined;
  /** If true, the messages need not have a type that the topic accepts. Only the leader sets this field. */
  readonly allowsAnyType?: boolean;
  /** How long the sender still waits. The leader drops the send if it cannot propose it by then. @default it is never dropped */
  readonly timeoutMs?: number | undefined;
  /** How long an overloaded leader may take to respond, if the sender prefers waiting to a refusal. @default the send is shed early */
  readonly holdMs?: number | undefined;
}

/** Independent sends to one topic, each with one message. */
export interface CombinedSends<Req> {
  readonly topic: string;
  /** The records of all sends, in order. Each request's `records` is a view of this buffer. */
  readonly records: Buffer;
  readonly requests: readonly Req[];
}

/** Receives the outcome of each of several combined sends exactly once, in any order. */
export type ReplyToEach<T> = (index: number, outcome: Outcome<T>) => void;

/**
 * The placeholder that the dedup window stores as the queue offset of an expired transaction's message. The leader uses the
 * placeholder to distinguish an expired transaction from a rolled-back transaction.
 */
export const expiredOffset = 1;

/** The queue and offset of each sent message. A delayed or uncommitted message has the queue id `notInQueue` and offset 0. */
export interface SendResult {
  readonly queueIds: readonly number[];
  readonly queueOffsets: readonly number[];
  /**
   * The indexes, within the request, of the messages that were duplicates. Absent if there are none, or if `checksIds` was not
   * set.
   */
  readonly duplicates?: readonly number[] | undefined;
}

export interface ReceiveRequest {
  readonly group: string;
  readonly topic: string;
  readonly filter: FilterExpression;
  readonly batchSize: number;
  readonly invisibleMs: number;
  /** Whether the server renews the lease while the client is connected. */
  readonly autoRenew: boolean;
  readonly clientId: string;
  /**
   * The client's id for this receive request, or '' if it has none. The client reuses the id when it retries after a lost
   * response.
   */
  readonly attemptId: string;
  /** The consume stream's `resume_epoch`, if it has one. A request with a higher epoch ends those of the consumer's older streams. */
  readonly epoch?: number;
  /** The long-poll timeout: how long to wait if no message is available. With 0, the leader responds immediately. */
  readonly pollMs: number;
  /**
   * The approximate size limit of the response, in bytes. Setting this field enables bulk delivery: a response may hold thousands
   * of messages, consecutive messages share one `Delivery`, and packs are not unpacked. Without this field, a response holds at
   * most 32 messages, or 128 with `autoRenew`, each in its own `Delivery`.
   */
  readonly runBytes?: number;
  /**
   * Whether the consumer group tried to receive from the topic before the topic existed. If so, the consumer group starts at the
   * first message, even if its `consumeFrom` setting is 'latest'.
   * @default false
   */
  readonly isEarly?: boolean;
  /** Whether the messages that the filter does not match stay available to the group's other consumers. @default false */
  readonly isSelective?: boolean;
  /**
   * Whether an empty response must mean that no message is available. With a `pollMs` of 0, the request then still waits for the
   * consumer group's receives in progress, which may have locked a queue. At the lease limit, the response is empty instead of a
   * refusal, because a JMS client drains before it gives its messages back.
   * @default false
   */
  readonly isDrain?: boolean;
  /** Whether the response may hold only one message of each message group. Only for topics that keep FIFO order. @default false */
  readonly isOnePerGroup?: boolean;
  /** When a hosted consumer's gateway issued this attempt, on its own monotonic clock. It identifies a late copy (S63). */
  readonly issuedMs?: number;
}
/** Makes waiting receives respond now. Unlike a cancellation, this still delivers the messages that are being leased to them. */
export interface EndReceivesRequest {
  readonly group: string;
  readonly topic: string;
  readonly attemptIds: readonly string[];
}
/** A request that checks whether a receive would return messages, without leasing any. */
export interface PeekRequest extends ReceiveRequest {
  /** Whether the consumer group has started to consume the topic in another broker group. @default unknown */
  readonly hasBegunElsewhere?: boolean;
}
/** The response to a peek. A peek checks whether a broker group has messages for a consumer, but leases no messages. */
export interface PeekResult {
  /**
   * Whether messages are available. 'attempt' means that this broker group has already leased messages to a receive with the same
   * `attemptId`, so the request is a retry.
   */
  readonly has: 'nothing' | 'messages' | 'attempt';
  /** For a PRIORITY topic, the id of the highest-priority queue that has messages. For other topics, 0. */
  readonly queueId: number;
}
/** One leased message, or consecutive messages of one queue that were leased together. */
export interface Delivery {
  /**
   * The stored message record. If the delivery has several messages, the buffer holds either their concatenated records or a pack
   * of exactly those messages.
   */
  readonly record: Buffer;
  /** The number of this delivery attempt. The first delivery is attempt 1. */
  readonly attempt: number;
  /** The receipt handle of the first message. */
  readonly handle: string;
  readonly invisibleMs: number;
}
export interface AckEntry {
  readonly handle: string;
  readonly messageId: string;
  /**
   * The number of consecutive messages to acknowledge, starting at the handle's offset. The messages must have been leased
   * together.
   * @default 1
   */
  readonly count?: number;
}
export interface AckRequest {
  readonly group: string;
  readonly topic: string;
  readonly entries: readonly AckEntry[];
}
/** The result of an ack request for each message, in request order. 'invalid' means that the receipt handle is no longer valid. */
export type AckResult = readonly ('ok' | 'invalid')[];

/** Stores messages and acknowledges others in one log entry, either completely or not at all. */
export interface CommitRequest {
  /** 16 unique bytes. The leader checks the key before the leases, so a retry of a stored commit succeeds and has no effect. */
  readonly key: Buffer;
  readonly sends: readonly Pick<SendRequest, 'topic' | 'records' | 'count'>[];
  readonly acks: readonly AckRequest[];
}

export interface ChangeInvisibleRequest {
  readonly group: string;
  readonly topic: string;
  readonly handle: string;
  readonly invisibleMs: number;
  /** Identifies the request, so that a retry gets the original response. If the id is empty, the leader cannot detect retries. */
  readonly operationId: string;
}

/** A request to read messages without a consumer group. */
export interface ReadMessagesRequest {
  /** If set, the read omits the messages that this consumer group has acknowledged, and returns no packs. */
  readonly unacknowledgedBy?: string;
  readonly topic: string;
  readonly filter: FilterExpression;
  /** The queues to read and the start offset in each. The store reads the queues in the order of this list. */
  readonly positions: readonly QueuePosition[];
  readonly maxMessages: number;
  /** The approximate size limit of the response. */
  readonly maxBytes: number;
  /** The long-poll timeout: how long to wait if no message is available. With 0, the store responds immediately. */
  readonly pollMs: number;
}
export interface ReadMessagesResult {
  /** Whole message records and packs. The records of each queue are in offset order. */
  readonly records: readonly Buffer[];
  /** The positions at which the next read should start, in request order. */
  readonly positions: readonly QueuePosition[];
  /** The topic's number of queues. */
  readonly queues: number;
  /**
   * The identity of the log that was read, as one number for each element of `positions`. A log's identity changes when its
   * broker group is restored or recovered. The change warns a reader that an offset may now refer to a different message.
   */
  readonly histories: readonly number[];
  /** The deleted messages that the read has passed. Absent if there are none, and before data format 9. */
  readonly gaps?: readonly Gap[] | undefined;
}

/** A request to give back consecutive messages that were leased together, so that they can be delivered again. */
export interface GiveBackRequest extends GiveBackCause {
  readonly group: string;
  readonly topic: string;
  /** The receipt handle of the first message. */
  readonly handle: string;
  readonly count: number;
  /** How long the messages stay hidden before they are redelivered. */
  readonly invisibleMs: number;
  /** Whether the consumer's connection was lost. With data format 8, this overrides `isUntouched`. @default false */
  readonly hasDied?: boolean;
}

export interface DeadLetterRequest {
  readonly group: string;
  readonly topic: string;
  readonly handle: string;
  /** The number of attempts as counted by the consumer, which may have retried locally. */
  readonly attempts: number;
  /** The error that made the consumer give up on the message. @default none */
  readonly error?: string | undefined;
}

/** Cancels a delayed message before it is delivered. */
export interface RecallRequest {
  readonly topic: string;
  /** The hash of the delayed message's id, as stored in the `idHash` field of the message record. */
  readonly idHash: Buffer;
}

export type Resolution = 'commit' | 'rollback';
export interface EndTransactionRequest {
  readonly topic: string;
  /** The hash of the transactional message's id, as stored in the `idHash` field of the message record. */
  readonly idHash: Buffer;
  readonly resolution: Resolution;
}
/**
 * A long poll for open transactions that are due for a check. In a check, the caller asks a producer whether to commit or roll
 * back.
 */
export interface PollChecksRequest {
  /** The topics to poll for transaction checks: those with a connected producer, because only a producer can answer a check. */
  readonly topics: readonly string[];
  /** The classic producer groups to poll for. Only its producer group can decide a classic transaction. @default none */
  readonly producerGroups?: readonly string[];
  /** The long-poll timeout: how long to wait if no transaction is due for a check. With 0, the leader responds immediately. */
  readonly pollMs: number;
}
export interface TransactionCheck {
  /** The transaction's message record. Its queue id and offset are zero because the message is not in a queue yet. */
  readonly record: Buffer;
  /** How many times a producer has already been asked for this transaction's outcome. */
  readonly checks: number;
  /** The CommitLog position of the record. It is set only for the transactions of classic producers. */
  readonly position?: number;
}

/** Reports that a producer has been asked for the outcome of one open transaction. */
export interface CheckedEntry {
  /** The message's 16-byte id hash. */
  readonly idHash: Buffer;
  /** How many earlier checks the transaction has had. The leader ignores this report if the number differs from the stored count. */
  readonly checks: number;
}

/** All users of the broker group. */
export interface AccessSnapshot {
  readonly digest: string;
  /** All users. Undefined if the request's digest (a hash of all users) shows that the caller's copy is already up to date. */
  readonly users: readonly User[] | undefined;
}
