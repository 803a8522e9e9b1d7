/** A place in the delivery order of one broker group's delayed messages. */
export interface DuePlace {
  /** The delivery time, in ms since 1970. */
  readonly dueMs: number;
  /** The CommitLog position at which the message was first stored. It orders messages with the same delivery time. */
  readonly number: number;
}

/** A request for a topic's pending delayed messages, in delivery order. */
export interface DelayedListing {
  readonly topic: string;
  /** The listing starts with the first message after this place. */
  readonly after: DuePlace;
  /** The maximum number of messages in the response, 1 to `searchLimits.messages`. */
  readonly max: number;
}

export interface DelayedRecord extends DuePlace {
  readonly record: Buffer;
}

/** One page of a topic's pending delayed messages in one broker group. */
export interface DelayedRecords {
  readonly found: readonly DelayedRecord[];
  /** The place after which the listing continues, or undefined if it is complete. */
  readonly next: DuePlace | undefined;
  /** The number of the topic's pending delayed messages, on all pages. */
  readonly total: number;
}

export function compareDue(a: DuePlace, b: DuePlace): number {
  return a.dueMs - b.dueMs || a.number - b.number;
}

/** The internal topic that stores pages of delayed messages. No other topic has a dot, and the leader refuses requests that name it. */
export const pageTopic = 'delayed.pages';
