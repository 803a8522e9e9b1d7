import type { Refusal } from '../../errors/outcome.ts';
import type { ClientCause } from './client-events.ts';
import type { Retention, Session, Will } from './session.ts';

/** Names one connection of a session. It is stale once the session has been closed, taken over, deleted or its holder has ended. */
export interface SessionRef {
  readonly name: string;
  readonly epoch: number;
}

export interface SessionOpen {
  readonly name: string;
  readonly user: string;
  /** Numbers the holder's connections in ascending order, so that the leader recognizes retries and late duplicates. */
  readonly connection: number;
  /** Whether to discard an existing session. */
  readonly isClean: boolean;
  readonly expiryMs: number;
  readonly will: Will | undefined;
  /** The client's `host:port`, for its connect event. */
  readonly address?: string;
}

/** Opens sessions independently of each other. If a session is connected, the leader first asks its holder to close it. */
export interface OpenSessionsRequest {
  readonly topic: string;
  readonly holder: string;
  readonly opens: readonly SessionOpen[];
}

export interface OpenedSession {
  readonly kind: 'opened';
  readonly session: Session;
  readonly isResumed: boolean;
}

/** Changes a connected session. Omitted values stay as they are. */
export interface SessionChange extends SessionRef {
  /** null means that the session needs no messages. */
  readonly position?: number | null;
  /** Whether the holder's marks advance the position. Opening a session turns this off. */
  readonly followsMark?: boolean;
  /** An undefined element keeps the field's value. */
  readonly fields?: readonly (Buffer | undefined)[];
  readonly expiryMs?: number;
  /** Disconnects the session, and says what happens to its will. A session whose expiry is 0 is deleted. */
  readonly close?: 'publishWill' | 'discardWill';
  /** Gives the client this long to reconnect, which cancels its will. It is set only with `close`, and ignored before data format 8. */
  readonly willGraceMs?: number;
  /** Why the connection ended, for its disconnect event. It is set only with `close`. */
  readonly cause?: ClientCause;
}

export interface StepSend {
  readonly topic: string;
  /** Validated message records, or one pack. */
  readonly records: Buffer;
  readonly count: number;
  /** The messages that become retained, by their index in this send and in ascending order. */
  readonly retain: readonly (Retention & { readonly index: number })[];
}

/** Stores messages and changes sessions in one log entry, either completely or not at all. */
export interface StepRequest {
  /** The topic that owns the sessions and retained messages. */
  readonly topic: string;
  readonly holder: string;
  /** 16 unique bytes. The leader checks the key before the conditions, so a retry of a stored step succeeds and has no effect. */
  readonly key: Buffer;
  /** The connections that must be current. Those in `changes` are conditions too. */
  readonly conditions: readonly SessionRef[];
  /** Stored in order, before the changes, so a will follows its connection's last messages. */
  readonly sends: readonly StepSend[];
  readonly changes: readonly SessionChange[];
  /** Advances to this offset every session of the holder that follows its marks, after `changes` have been applied. */
  readonly mark: number | undefined;
}

/** If any list is not empty, the step had no effect. The front removes the listed parts and sends the rest with a new key. */
export interface StepResult {
  readonly stale: readonly SessionRef[];
  /** The indexes of the `changes` that would exceed a bound. */
  readonly oversizedChanges: readonly number[];
  /** The retained messages that would exceed a bound, by the index of their send and their index in it. */
  readonly oversizedRetained: readonly { readonly send: number; readonly index: number }[];
}

export type OpenSessionsResult = readonly (OpenedSession | Refusal)[];

/** A long poll that keeps a holder alive. The leader responds only after it has confirmed its leadership. */
export interface WatchSessionsRequest {
  readonly topic: string;
  readonly holder: string;
  /** The cursor of the previous response, or '' at first. */
  readonly cursor: string;
  readonly pollMs: number;
}

export interface WatchSessionsResult {
  readonly cursor: string;
  /** The connections that the holder must close, because another connection wants their session or it was deleted. */
  readonly revoked: readonly (SessionRef & { readonly cause: 'takeover' | 'deleted' })[];
  /**
   * Set if the leader may have missed revocations, for example because it is new. The holder must close each connection whose
   * epoch is at most `newest` and is not in `epochs`.
   */
  readonly held: { readonly newest: number; readonly epochs: readonly number[] } | undefined;
}

export interface SessionMessages {
  /** Message records and packs, in offset order. */
  readonly records: readonly Buffer[];
  /** The offset at which the next read starts. */
  readonly next: number;
  /** The oldest offset that retention has kept. If it is above `from`, messages were deleted. */
  readonly first: number;
  /** Set if the records are the messages below `first` that were saved for persistent sessions (data format 7). */
  readonly isSaved?: boolean | undefined;
}

/** Reads retained messages for several subscriptions at once. The read is linearizable. */
export interface ReadRetainedRequest {
  readonly topic: string;
  /** Each query has an MQTT topic filter, and the `next` of its previous page or ''. With no queries, only the offsets are read. */
  readonly queries: readonly { readonly filter: string; readonly after: string }[];
}

export interface RetainedPage {
  /** Message records or packs of one message, with their original queue offset and store time. */
  readonly records: readonly Buffer[];
  /** Where the next page starts, or undefined after the last page. A page may be empty if the response was already full. */
  readonly next: string | undefined;
}

export interface ReadRetainedResult {
  /** The offset that the topic's next message will get. */
  readonly end: number;
  readonly pages: readonly RetainedPage[];
}
