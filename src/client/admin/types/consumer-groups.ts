import type { Filter } from '../../messages/message.ts';
import type { GroupSettingsChange } from '../../../model/groups.ts';
import type { RetryCounts } from '../../../model/retries.ts';
import type { Start } from '../../reader/reader.ts';

/** A change to a consumer group's settings. Pass the consumer group's name in either the `name` or the `group` property. */
export type GroupUpdate = Omit<GroupSettingsChange, 'retry'> & {
  readonly retry?: GroupSettingsChange['retry'] | RetryList;
} & ({ readonly name: string } | { readonly group: string });

export interface ResetGroup {
  readonly group: string;
  readonly topic: string;
  /**
   * Where the consumer group resumes consuming: at the oldest message, after the newest message, at a given time, or at given
   * offsets in specific queues.
   */
  readonly to: Start;
  /** Creates the consumer group if it does not exist yet. @default false */
  readonly create?: boolean | undefined;
  /** If true, the call reports the offsets that would result, but does not reset them. @default false */
  readonly dryRun?: boolean | undefined;
}

export interface PurgeGroup {
  readonly group: string;
  /** Purges only this topic. @default all topics that the consumer group consumes */
  readonly topic?: string | undefined;
  /** Counts the backlog without purging it. @default false */
  readonly dryRun?: boolean | undefined;
}

export interface RetryGroup {
  readonly group: string;
  /** Selects only this topic's retries. @default all topics that the consumer group consumes */
  readonly topic?: string | undefined;
  /** Selects only the message with this id, even if its lease is extended. It requires the right to read the topic. */
  readonly id?: string | undefined;
  /** Moves the messages to the dead-letter topic instead of retrying them. @default false */
  readonly deadLetter?: boolean | undefined;
  /**
   * Includes the messages that a RocketMQ gRPC client has either nacked or extended. The broker cannot tell the two apart, so a job
   * that is still running may be delivered again. @default false
   */
  readonly includeExtended?: boolean | undefined;
  /** Counts the messages without changing them. @default false */
  readonly dryRun?: boolean | undefined;
  /** Called about once a second with the number of messages so far. */
  readonly onProgress?: ((messages: number) => void) | undefined;
}

/** What `retryGroup` has done on one topic. */
export interface TopicRetries extends RetryCounts {
  readonly topic: string;
}

export interface RemoveExpiredFilters {
  readonly group: string;
  readonly topic: string;
  /** Removes only this filter. @default all expired filters */
  readonly filter?: Filter | undefined;
  /** Lists the filters without removing them. @default false */
  readonly dryRun?: boolean | undefined;
}

/** The number of a topic's messages that a consumer group has not acknowledged. */
export interface TopicBacklog {
  readonly topic: string;
  readonly messages: number;
}

/**
 * The delay before each retry, in milliseconds or as a string such as `500ms`, `30s`, `5m` or `2h`. The last delay applies to all
 * further retries.
 */
export type RetryList = readonly (number | string)[];
