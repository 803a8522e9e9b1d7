/** Where a message is stored. */
export interface Position {
  readonly queueId: number;
  readonly offset: number;
  /**
   * The version of the broker group's log to which `offset` refers. A restore or recovery changes the version, because the same
   * offset may then hold a different message. Save this value along with the offset, so that a reader can detect an invalid
   * position. Only positions that come from a reader have this field.
   */
  readonly history?: number | undefined;
}

/** The metadata and delivery options of an outgoing message. */
export interface MessageOptions {
  /**
   * The message id, which the broker uses for deduplication. If the topic already has a message with this id, nothing is stored,
   * and the receipt describes the original message. Each broker group remembers its last million ids.
   *
   * Set your own id if you may have to resend the message after OUTCOME_UNKNOWN. Otherwise the second call generates a new id,
   * and the message may be stored twice. A send is refused if it reuses the id of a recalled message or a finished transaction.
   * @default a generated id
   */
  readonly id?: string | undefined;
  /**
   * A label by which consumers can filter messages. If the tag has leading or trailing whitespace, which filters cannot match,
   * the client removes the whitespace and emits a warning.
   */
  readonly tag?: string | undefined;
  readonly keys?: readonly string[] | undefined;
  readonly properties?: Readonly<Record<string, string>> | undefined;
  /**
   * The ordering key, for FIFO topics. Messages with the same message group are stored and delivered in the order of the send
   * calls.
   */
  readonly messageGroup?: string | undefined;
  /**
   * The delivery delay in milliseconds, for MIXED, PRIORITY and DELAY topics. The maximum is 40 days, unless the cluster sets another
   * limit. Set either `delayMs` or `deliverAt`, not both.
   */
  readonly delayMs?: number | undefined;
  readonly deliverAt?: Date | undefined;
  /** The priority, for PRIORITY topics: an integer of 0 (the default) or more. Messages with a higher priority are delivered first. */
  readonly priority?: number | undefined;
  /** The W3C `traceparent` of the operation that produced the message. @default the current span, if `telemetry` is enabled */
  readonly traceContext?: string | undefined;
  /** Compresses the body with gzip. Consumers, including the official RocketMQ clients, decompress it automatically. @default false */
  readonly compress?: boolean | undefined;
}

/** The result of a successful send. It confirms that a majority of the broker group has written the message to disk. */
export interface Receipt {
  readonly topic: string;
  readonly messageId: string;
  /** The message's queue and offset. Undefined while the message is delayed or its transaction is open. */
  readonly place: Position | undefined;
  /** The token that `recall` uses to cancel the delivery. Set only for a delayed message. */
  readonly recallHandle: string | undefined;
  /**
   * True if an earlier send or retry had already stored a message with this id, so nothing new was stored. Older servers do not
   * report duplicates, so with them the value is always false.
   */
  readonly duplicate?: boolean;
}

/** The receipt of a delayed send, or a message that `admin.delayedMessages` has listed. */
export type Recallable = Pick<Receipt, 'topic'> & Partial<Receipt>;

/** A stored message. */
export interface Message<out Out = Buffer> extends Position {
  readonly topic: string;
  readonly id: string;
  /** The body, decoded with the topic's codec. */
  readonly value: Out;
  readonly body: Buffer;
  readonly tag: string | undefined;
  readonly keys: readonly string[];
  readonly properties: Readonly<Record<string, string>>;
  readonly messageGroup: string | undefined;
  readonly priority: number | undefined;
  /** The W3C `traceparent` that the producer set. */
  readonly traceContext: string | undefined;
  /** When the producer created the message, according to the producer's clock. */
  readonly bornAt: Date;
}

/** Selects which messages to receive: either a list of tags such as `a || b`, or an SQL condition on message properties. */
export type Filter = string | { readonly sql: string };
