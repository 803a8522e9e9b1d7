/** The point in a broker group's log at which a message search continues. */
export interface LogPlace {
  /** The CommitLog position of the record at which the search continues. */
  readonly position: number;
  /** How many messages of the record at `position` the search has already examined. A pack record holds many messages. */
  readonly passed: number;
}

/** Search criteria. A message must match all criteria that are set. */
export interface MessageSearch {
  /** The topic to search, or '' for all topics. A search of all topics requires `messageId`. */
  readonly topic: string;
  /** The message id to search for. An empty string here, or in `key` or `tag`, matches any value. */
  readonly messageId: string;
  readonly key: string;
  readonly tag: string;
  /** The search matches messages stored in the time range [fromMs, toMs), in ms since 1970. A value of 0 leaves that end open. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The maximum number of messages in a response, 1 to `searchLimits.messages`. */
  readonly max: number;
}

export const searchLimits = {
  /** The maximum number of messages in a response. */
  messages: 1000,
  /** The number of messages in a response if the request does not set `max`. */
  defaultMessages: 100,
  /** The size limit of a search response. The message that crosses the limit is still included in the response. */
  responseBytes: 4 * 1024 * 1024,
  /** The maximum number of log bytes to read for one response. */
  readBytes: 256 * 1024 * 1024,
  /** The maximum number of messages to examine for one response. */
  lookedAt: 200_000,
} as const;

/** The stored record of a message that matched a search, and the position from which to continue the search after it. */
export interface FoundRecord {
  readonly record: Buffer;
  readonly next: LogPlace;
}

/** The messages that a search found in one broker group, in the order in which they were stored. */
export interface FoundRecords {
  readonly found: readonly FoundRecord[];
  /** The position from which to continue if the search stopped at one of its limits, or undefined if the search is complete. */
  readonly next: LogPlace | undefined;
}
