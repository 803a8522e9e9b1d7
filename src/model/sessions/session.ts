/** The sizes of one broker group's sessions and retained messages. `QuotaLimits` bounds their number. The leader evicts nothing. */
export const sessionLimits = {
  sessionBytes: 4 * 1024 * 1024,
  claimBytes: 64 * 1024,
  sessionTableBytes: 80 * 1024 * 1024,
  /** The largest payload, and room for its name and properties. */
  retainedBytes: (4096 + 256) * 1024,
  retainedTableBytes: 80 * 1024 * 1024,
  /** The copies of messages that wait for sessions. Beyond this bound, a session holds the topic instead. */
  savedTableBytes: 40 * 1024 * 1024,
  /** The waiting messages that the leader tracks per topic. A message counts once for each distinct filter that it matches. */
  trackedMatches: 4_000_000,
} as const;

export const sessionTimes = {
  /** How long the leader waits for a holder to close a session that another connection wants. */
  takeoverMs: 1000,
  /** A broker that has not reached a leader for this long closes its connections. It is shorter than `holderMs`. */
  isolationMs: 8000,
  /** The leader disconnects the sessions of a holder that has been silent for this long. */
  holderMs: 10_000,
} as const;

/** A message that the leader publishes if a session's connection ends without discarding it. */
export interface Will {
  /** One validated message record, or a pack of one message. */
  readonly record: Buffer;
  /** How long the leader waits after the connection has ended. The end of the session cuts the delay short. */
  readonly delayMs: number;
  readonly retain: Retention | undefined;
}

/** Makes a message the retained message of a name. */
export interface Retention {
  readonly name: string;
  /** Whether the message only removes the name's retained message, as an empty MQTT payload does. */
  readonly isRemoval: boolean;
  /** How long the message stays retained after it is stored. @default forever */
  readonly expiryMs: number | undefined;
}

/** A client's replicated state. A session belongs to a topic, and is a position in that topic's only queue. */
export interface Session {
  readonly name: string;
  readonly user: string;
  /** The run of a broker that serves the connection, as `BROKER/RANDOM`, or '' if the client is disconnected. */
  readonly holder: string;
  /** Identifies the newest connection. Epochs grow, and a broker group never uses one twice. */
  readonly epoch: number;
  /** How long the session outlives its connection. */
  readonly expiryMs: number;
  /** The queue offset below which the session needs no messages, or undefined if it needs none. It holds back retention. */
  readonly position: number | undefined;
  /**
   * Binary values, which are separate so that a front can replace one without sending the others. The leader decodes an MQTT
   * session's subscriptions and deliveries, and uses fields 1 and 2 in the row of a claim.
   */
  readonly fields: readonly Buffer[];
}

/** Returns the broker's name in a session's `holder`. */
export function brokerOf(holder: string): string {
  return holder.replace(/\/[^/]*$/, '');
}
