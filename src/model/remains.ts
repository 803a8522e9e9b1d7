import type { BrokerGroupMode } from './cluster.ts';

/** One consumer group's lag on one topic, counting only the messages in the broker group that is being decommissioned. */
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
   * The number of topics that block this broker group's decommissioning. A topic is counted if any of these conditions holds:
   * - The topic's new messages are still routed to this broker group.
   * - This broker group is the topic's home.
   * - The topic's slices moved away from this broker group less than 60 seconds ago.
   * - The broker group stores messages that the topic's own retention still keeps.
   */
  readonly heldTopics: number;
  /** The topics that block the decommission, with their reasons, sorted by name. The list may be truncated. */
  readonly held: readonly { readonly topic: string; readonly reason: string }[];
  readonly delayed: number;
  readonly transactions: number;
  /** The number of dead letters, plus the number of messages from expired transactions. */
  readonly letters: number;
  /** The unacknowledged messages per topic and consumer group, with the largest backlog first. The list may be truncated. */
  readonly backlogs: readonly RemainingBacklog[];
  /** The number of entries that `backlogs` would have if the list were not truncated. */
  readonly backlogCount: number;
  /** The number of messages in the topics that are not relocated. These messages are discarded with the broker group. */
  readonly stored: number;
  /** The reason for a recent failure to migrate messages to another broker group, or '' if there was no failure. */
  readonly problem: string;
}

/** Keeps a response below 4 MiB. */
export const remainsLimits = { held: 5000, backlogs: 5000 } as const;
