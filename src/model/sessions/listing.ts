/** The maximum number of rows in one page of a listing. */
export const listedRowsMax = 1000;

/** The size of one topic's sessions and retained messages. */
export interface SessionTotals {
  readonly sessions: number;
  readonly connected: number;
  readonly retained: number;
  /** The lowest position of any session, or undefined if no session needs messages. */
  readonly oldestPosition: number | undefined;
  /** The offset that the topic's next message will get. */
  readonly end: number;
}

export interface SessionSummary {
  readonly name: string;
  readonly user: string;
  /** The broker that serves the connection, or '' if the client is disconnected. */
  readonly broker: string;
  /** How long the session outlives its connection. */
  readonly expiryMs: number;
  /** When a disconnected session expires, in ms since 1970. Undefined while the client is connected. */
  readonly expiresAtMs: number | undefined;
  /** The saved queue offset below which the session needs no messages, or undefined if it needs none. */
  readonly position: number | undefined;
  /** The number of the topic's messages from `position` on, including those that match none of the session's subscriptions. */
  readonly lag: number;
  readonly hasWill: boolean;
}

/** Lists a topic's sessions in the order of their names. */
export interface ListSessionsRequest {
  readonly topic: string;
  /** Selects the sessions whose name starts with this text. */
  readonly prefix: string;
  readonly state: 'any' | 'connected' | 'disconnected';
  /** The `next` of the previous page, or '' for the first page. */
  readonly after: string;
  /** The page size, which is capped at `listedRowsMax`. With 0, only the totals are read. */
  readonly limit: number;
}

export interface SessionList {
  readonly sessions: readonly SessionSummary[];
  /** Where the next page starts, or undefined after the last page. */
  readonly next: string | undefined;
  readonly totals: SessionTotals;
}

/** Names a session or a retained message. */
export interface RowName {
  readonly topic: string;
  readonly name: string;
}

export interface SessionDescription extends SessionSummary {
  readonly epoch: number;
  /** The session's binary fields, such as the subscriptions. */
  readonly fields: readonly Buffer[];
  /** The will, as a message record or a pack of one message. */
  readonly will: { readonly record: Buffer; readonly delayMs: number } | undefined;
}

/** Lists a topic's retained messages in the order of their names. */
export interface ListRetainedRequest {
  readonly topic: string;
  /** An MQTT topic filter, or '' for all names, including those that start with `$`. */
  readonly filter: string;
  /** The `next` of the previous page, or '' for the first page. */
  readonly after: string;
  /** The page size, which is capped at `listedRowsMax`. */
  readonly limit: number;
}

export interface RetainedSummary {
  readonly name: string;
  /** A message record or a pack of one message, with its original queue offset and store time. */
  readonly record: Buffer;
  /** When the message expires, in ms since 1970, or undefined if it never does. */
  readonly expiresAtMs: number | undefined;
}

export interface RetainedList {
  /** A page may hold fewer rows than the limit, or none, even if it is not the last page. */
  readonly retained: readonly RetainedSummary[];
  /** Where the next page starts, or undefined after the last page. */
  readonly next: string | undefined;
  /** The number of the topic's retained messages, regardless of the filter. */
  readonly total: number;
}

export interface DeleteResult {
  /** Whether the row existed. A retry of a deletion whose response was lost reports false. */
  readonly existed: boolean;
}

/** Lets a topic's sessions skip the messages below an offset that the archive has lost. */
export interface SkipMissingRequest {
  readonly topic: string;
  readonly below: number;
}
