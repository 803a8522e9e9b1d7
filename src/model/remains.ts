import type { BrokerGroupMode } from './cluster.ts';

/** The number of a topic's messages that one consumer group has yet to acknowledge on a broker group that is being decommissioned. */
export interface RemainingBacklog {
  readonly topic: string;
  readonly group: string;
  readonly messages: number;
  /** Whether the consumer group has active clients. */
  readonly isConsumed: boolean;
}

/** What still blocks a broker group's decommissioning. The broker group can be retired once it holds only consumed messages. */
export interface BrokerGroupRemains {
  readonly mode: BrokerGroupMode;
  /** The number of topics that this broker group hosts. */
  readonly topics: number;
  /**
   * The number of topics that block the decommissioning. A topic blocks it in three cases: new messages are still routed to this
   * broker group, this broker group is the topic's home, or the topic's slices left it less than 60 seconds ago.
   */
  readonly heldTopics: number;
  /** The first few topics, in name order, that block the broker group's decommissioning, with the reason for each. */
  readonly held: readonly { readonly topic: string; readonly reason: string }[];
  readonly delayed: number;
  readonly transactions: number;
  /** The number of dead letters, plus the number of messages from expired transactions. */
  readonly letters: number;
  /** The unacknowledged messages per topic and consumer group, with the largest backlog first. The list may be truncated. */
  readonly backlogs: readonly RemainingBacklog[];
  /** The total number of consumer group backlogs, including those that were cut from `backlogs`. */
  readonly backlogCount: number;
  /** The number of messages in the broker group's queues. They are not migrated, so they are gone when the broker group is retired. */
  readonly stored: number;
  /** The reason for a recent failure to migrate messages to another broker group, or '' if there was no failure. */
  readonly problem: string;
}

export const remainsLimits = { held: 10, backlogs: 100 } as const;
