import type { FoundMessage } from './messages.ts';

/** A message that a consumer group could not process. `topic` is the dead-letter topic, and `storedAt` is the time of the failure. */
export interface DeadLetter extends FoundMessage {
  /** Identifies the dead letter for `redriveOne`. The id does not, because a redriven message can fail again. */
  readonly position: string;
  /** The topic that the message was sent to. Undefined if the dead letter does not record it. */
  readonly originalTopic: string | undefined;
  /** The number of deliveries. Undefined if the dead letter does not record it. */
  readonly attempts: number | undefined;
  /** The `DLQ_REASON`, such as `attempts exhausted` or `moved by operator`. Undefined if the dead letter does not record it. */
  readonly reason: string | undefined;
  /** The last error of the consumer's handler. Only Flotilla's SDK reports errors. */
  readonly error: string | undefined;
}

export interface DeadLetters {
  readonly letters: readonly DeadLetter[];
  /** The number of pending dead letters on all pages together. */
  readonly total: number;
  /** The cursor of the next page: pass it as the `after` option of the next call. Undefined on the last page. */
  readonly next: string | undefined;
  /** The names of the broker groups that have no leader. Their dead letters are neither listed nor counted. */
  readonly missing: readonly string[];
}

export interface ReadDeadLetters {
  readonly group: string;
  /** Whether to start at the newest or the oldest dead letter. @default 'newest' */
  readonly order?: 'newest' | 'oldest' | undefined;
  /** The maximum number of dead letters to return, 1 to 1,000. @default 100 */
  readonly max?: number | undefined;
  /** Continues an earlier call that had the same `order`. Pass the `next` value from its result. */
  readonly after?: string | undefined;
}

export interface RedriveOne {
  readonly group: string;
  /** The `position` of the dead letter, as `readDeadLetters` returns it. */
  readonly position: string;
  /** The destination topic. @default the dead letter's original topic */
  readonly to?: string | undefined;
  /** Delivers to every consumer group and subscriber of the topic, instead of only to `group`. `to` implies it. @default false */
  readonly allGroups?: boolean | undefined;
  /** Checks that the dead letter can be redriven, without moving it. @default false */
  readonly dryRun?: boolean | undefined;
}

export interface Redrive {
  /** The consumer group whose dead letters are redriven. */
  readonly group: string;
  /** The destination topic. @default each dead letter's original topic */
  readonly to?: string | undefined;
  /** Delivers to every consumer group and subscriber of the topic, instead of only to `group`. `to` implies it. @default false */
  readonly allGroups?: boolean | undefined;
  /** The maximum number of dead letters to redrive. @default all that exist when the call starts */
  readonly max?: number | undefined;
  /** The maximum rate in messages per second. @default no limit */
  readonly perSecond?: number | undefined;
  /** Counts the dead letters without moving them. @default false */
  readonly dryRun?: boolean | undefined;
}

export interface Redriven {
  readonly moved: number;
  readonly skipped: number;
  /** The reason for skipping a dead letter. If several were skipped, this is the last reason. Undefined if none was skipped. */
  readonly problem: string | undefined;
  /** The names of the broker groups that had no leader. The dead letters in these broker groups were not redriven. */
  readonly missing: readonly string[];
  /** Present if other consumer groups receive the messages too, because the cluster does not use data format 8 yet. */
  readonly warning?: string;
}
