export const deliveryLimits = {
  /** The subscriptions that one change of a session adds, or whose retained messages it records as delivered. */
  filtersPerChange: 256,
  /** Once a connection holds this many bytes of retained messages, it reads those of further subscriptions when their turn comes. */
  retainedPrefetchBytes: 2 * 1024 * 1024,
  /** The SUBSCRIBE and UNSUBSCRIBE packets of one connection that may await a response. */
  pendingChanges: 256,
  /** The unacknowledged deliveries of one connection, unless its Receive Maximum is lower. */
  inFlight: 64,
  /** A connection accepts no more deliveries while their payloads that wait for a commit, or for the socket, reach this size. */
  outboxBytes: 256 * 1024,
  tailBytes: 16 * 1024 * 1024,
  /** The reads that a broker runs at a time for sessions that are behind its tail. */
  catchUpReads: 8,
  /** A read that serves more topic filters than this reads all messages instead. */
  filtersPerRead: 64,
  /** The topic filters in one read of retained messages. */
  retainedQueries: 256,
  /** After this many steps, a scan yields to the event loop, so that it does not delay Raft's heartbeats. */
  workPerTurn: 30_000,
  /** Checking this many characters of access rules counts as one step. */
  ruleCharsPerStep: 256,
} as const;
