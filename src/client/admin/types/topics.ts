import type { ErrorCode } from '../../../errors/codes.ts';
import type { TopicUpdate } from '../../../model/topics.ts';
import type { DryRunOptions } from './cluster.ts';

/**
 * Settings for a new topic. Only `name` is required.
 * @default type MIXED, 8 queues, permission READ_WRITE, no quotas
 */
export interface NewTopic extends TopicUpdate {
  readonly name: string;
  /**
   * The broker groups to spread the topic across: `'all'`, a count, or a list of names.
   * @default one broker group, chosen by the cluster
   */
  readonly brokerGroups?: 'all' | number | readonly string[] | undefined;
}

/** Topic settings whose quotas may also be written as rates, such as `'100/s'` and `'10MB/s'`. */
export type WithRates<Settings> = Omit<Settings, 'maxSendRate' | 'maxSendBytes'> & {
  /** The send quota in messages per second, or 0 for none. */
  readonly maxSendRate?: number | string | undefined;
  /** The send quota in bytes per second, or 0 for none. */
  readonly maxSendBytes?: number | string | undefined;
};

export interface SpreadTopic {
  readonly name: string;
  /** The broker groups that should receive the topic's new messages: `'all'`, a count, or a list of names. */
  readonly brokerGroups: 'all' | number | readonly string[];
  /** If true, the call returns the settings that would result, but does not change the topic. @default false */
  readonly dryRun?: boolean | undefined;
  /** Spreads the topic even if `ackAndSend` or JMS or STOMP transactions have used it. They then fail. @default false */
  readonly force?: boolean | undefined;
}

export interface BalanceOptions extends DryRunOptions {}

/** The result of rebalancing one topic. */
export interface BalancedTopic {
  readonly topic: string;
  /** The broker groups that received the topic's new messages before `balance` was called. */
  readonly before: readonly string[];
  /** The broker groups that receive the topic's new messages after the rebalancing. */
  readonly after: readonly string[];
  /** The cluster's reason for refusing to move the topic. Absent if the move was accepted. */
  readonly refusal?: { readonly code: ErrorCode; readonly message: string };
}
