import type { GroupTopic } from './groups.ts';

/** The offsets [from, to) of a queue that remain to be searched for waiting retries. */
export interface RetryRange {
  readonly queueId: number;
  readonly from: number;
  readonly to: number;
  /** Leases with a higher generation are ignored, so that a run does not chase new failures. It is 0 in the first request. */
  readonly generation: number;
}

/** A request to make a consumer group's waiting retries due, or to dead-letter them. */
export interface GroupRetry extends GroupTopic {
  readonly positions: readonly RetryRange[];
  readonly deadLetter: boolean;
  /** Whether to include the leases that a RocketMQ gRPC client has either nacked or extended. */
  readonly includeExtended: boolean;
  readonly dryRun: boolean;
}

/** A lease whose invisible time a RocketMQ gRPC client has changed. The message is either waiting for a retry or being processed. */
export interface ExtendedLease {
  readonly queueId: number;
  readonly offset: number;
  readonly attempt: number;
  /** The time until the lease ends. */
  readonly remainingMs: number;
}

export interface RetryCounts {
  /** The number of messages that were made due or dead-lettered. */
  readonly messages: number;
  /** The number of extended leases that were left unchanged. */
  readonly extended: number;
  /** The first 20 of these leases. */
  readonly extendedLeases: readonly ExtendedLease[];
  /** The number of messages that were not dead-lettered, because they cannot be read at present. */
  readonly unreadable: number;
}

export interface RetryStep extends RetryCounts {
  /** The positions for the next request. The list is empty after the last one. */
  readonly remaining: readonly RetryRange[];
}

const listedLeasesMax = 20;
export const noRetries: RetryCounts = { messages: 0, extended: 0, extendedLeases: [], unreadable: 0 };

export function addCounts(a: RetryCounts, b: RetryCounts): RetryCounts {
  return {
    messages: a.messages + b.messages,
    extended: a.extended + b.extended,
    extendedLeases: [...a.extendedLeases, ...b.extendedLeases].slice(0, listedLeasesMax),
    unreadable: a.unreadable + b.unreadable,
  };
}
