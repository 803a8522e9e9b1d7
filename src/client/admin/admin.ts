// The admin API's public types are in `types`, apart from the functions that implement them. Those functions depend on generated
// protobuf types, which are not published.
import type { AuditPage } from '../../model/identity/audit.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { ClusterView } from '../../model/cluster.ts';
import type { DeadLetterQueue } from '../../model/dead-letters.ts';
import type { GroupSettings, GroupStatus, GroupSummary, ResetQueue } from '../../model/groups.ts';
import type { History, HistoryQuery } from '../../model/history.ts';
import type { MessageTrace } from '../../model/message/message-trace.ts';
import type { WhoAmI } from '../../model/identity/subjects.ts';
import type { TopicConfig, TopicStatus, TopicUpdate } from '../../model/topics.ts';
import type { CallOptions, PartialOptions } from '../arguments/options.ts';
import type { Finding, BrokerGroups, HealthOptions, Members } from './types/cluster.ts';
import type { AuditFilter } from './types/audit.ts';
import type {
  GroupUpdate,
  PurgeGroup,
  RemoveExpiredFilters,
  RetryGroup,
  TopicRetries,
  ResetGroup,
  TopicBacklog,
} from './types/consumer-groups.ts';
import type { ExpiredFilter } from '../../model/filter/group-filters.ts';
import type { DeadLetters, ReadDeadLetters, Redrive, RedriveOne, Redriven } from './types/dead-letters.ts';
import type { Inventory } from './types/inventory.ts';
import type {
  DelayedMessages,
  FindMessages,
  FoundMessage,
  FoundMessages,
  InTopic,
  ListDelayed,
} from './types/messages.ts';
import type { MqttAdmin } from './types/mqtt.ts';
import type { BalanceOptions, BalancedTopic, NewTopic, WithRates, SpreadTopic } from './types/topics.ts';
import type { Quotas } from './types/quotas.ts';
import type { Users } from './types/users.ts';

/**
 * The admin API, which offers the same operations as the `flotilla` command. A call that changes the cluster is retried until the
 * change takes effect or the call times out.
 */
export interface Admin extends Inventory {
  /** Creates a topic. Also succeeds if it exists with the settings that the call names, or has since grown or become MIXED. */
  createTopic(topic: WithRates<NewTopic>, options?: CallOptions): Promise<TopicConfig>;
  /** Changes the given settings of a topic and keeps the others. Returns all settings. */
  updateTopic(change: WithRates<TopicUpdate>, options?: CallOptions): Promise<TopicConfig>;
  /**
   * Changes which broker groups receive a topic's new messages. Stored messages do not move. Returns the topic's settings with
   * the new placement.
   * @throws FlotillaError CHANGE_PENDING if a broker group has no leader, or if the topic was already moved in the last 60
   * seconds
   */
  spreadTopic(spread: SpreadTopic, options?: CallOptions): Promise<TopicConfig>;
  /**
   * Rebalances topics across broker groups, for example after you add a broker group. Returns one result for each affected topic.
   * If a result has a `refusal`, that topic was not moved. Call `balance` again to retry the move.
   */
  balance(options?: BalanceOptions): Promise<readonly BalancedTopic[]>;
  deleteTopic(name: string, options?: CallOptions): Promise<void>;
  topic(name: string, options?: PartialOptions): Promise<TopicStatus>;
  /** Counts the topic's messages that were stored before a time, for example to preview a shorter retention. Requires the right `sub`. */
  countMessagesBefore(topic: string, time: Date, options?: CallOptions): Promise<number>;
  topics(options?: PartialOptions): Promise<readonly TopicConfig[]>;

  group(name: string, options?: PartialOptions): Promise<GroupStatus>;
  groups(options?: PartialOptions): Promise<readonly GroupSummary[]>;
  /**
   * Changes the given settings of a consumer group and keeps the others. A new consumer group starts from the defaults. Returns
   * all settings. Pass `paused` to pause or resume the consumer group.
   */
  updateGroup(change: GroupUpdate, options?: CallOptions): Promise<GroupSettings>;
  /**
   * Deletes a consumer group's settings and progress. Also succeeds if the consumer group does not exist. With the option `topic`,
   * deletes only the progress on that topic, and the consumer group may keep consuming others.
   */
  deleteGroup(name: string, options?: InTopic): Promise<void>;

  /**
   * Resets a consumer group's offsets on a topic. Consumers may stay connected, but their current leases end. Returns each
   * affected queue's first unacknowledged offset before and after the reset.
   * @throws FlotillaError GROUP_NOT_FOUND if the consumer group does not exist and `create` is not set
   */
  resetGroup(reset: ResetGroup, options?: CallOptions): Promise<readonly ResetQueue[]>;
  /**
   * Makes a consumer group skip its backlog, and returns the size of that backlog. Consumers may stay connected.
   * @throws FlotillaError GROUP_NOT_FOUND if the consumer group does not exist or does not consume the topic
   */
  purgeGroup(purge: PurgeGroup, options?: CallOptions): Promise<readonly TopicBacklog[]>;
  /**
   * Makes a consumer group's waiting retries due now, or dead-letters them. Returns a row for each topic that has any.
   * @throws FlotillaError GROUP_NOT_FOUND; TOPIC_NOT_FOUND if the consumer group does not consume the topic;
   * MESSAGE_NOT_FOUND if none of the selected topics stores a message with the id
   */
  retryGroup(retry: RetryGroup, options?: CallOptions): Promise<readonly TopicRetries[]>;
  /**
   * Removes a consumer group's filters that have lost their last consumer, and returns them. The group then skips the messages that
   * only these filters match, instead of dead-lettering them.
   */
  removeExpiredFilters(
    removal: RemoveExpiredFilters,
    options?: CallOptions,
  ): Promise<readonly ExpiredFilter[]>;

  /**
   * Lists the dead-letter queues and their sizes.
   * @param group a consumer group; all consumer groups by default
   */
  deadLetters(group?: string, options?: PartialOptions): Promise<readonly DeadLetterQueue[]>;
  /**
   * Returns one page of a consumer group's dead letters with their errors, newest first by default. Dead letters that were
   * redriven or acknowledged are omitted. Reading changes nothing.
   * @throws FlotillaError GROUP_NOT_FOUND
   */
  readDeadLetters(request: ReadDeadLetters, options?: CallOptions): Promise<DeadLetters>;
  /**
   * Like `redrive`, for one dead letter. The other dead letters stay pending, and a later `redrive` omits this one.
   * @throws FlotillaError MESSAGE_NOT_FOUND if the dead letter is no longer pending; CHANGE_REFUSED if it cannot be republished;
   * LIMIT_EXCEEDED if more than 20,000 older dead letters are pending in its queue
   */
  redriveOne(request: RedriveOne, options?: CallOptions): Promise<void>;
  /**
   * Delivers a consumer group's dead letters to that group again, through their original topics. Other groups receive them only
   * with `allGroups` or `to`, or if the cluster does not use data format 8 yet, which causes a process warning.
   * Dead letters in a broker group that has no leader are left in place. Aborting the
   * signal stops the redrive early. `timeoutMs` limits the wait for each response, not the whole redrive.
   */
  redrive(request: Redrive, options?: CallOptions): Promise<Redriven>;
  /** Discards a consumer group's pending dead letters without a redrive, and returns their number. */
  discardDeadLetters(group: string, options?: CallOptions): Promise<number>;

  /**
   * Finds a message by id, in any topic. If several messages have the id, such as a message and its dead letter, returns the one
   * that was stored first.
   * @throws FlotillaError MESSAGE_NOT_FOUND
   */
  message(id: string, options?: InTopic): Promise<FoundMessage>;
  /**
   * Searches a topic's stored messages, and returns the matches in the order in which they were stored or in reverse. The search
   * stops after `max` matches or after `timeoutMs`, and then returns a cursor.
   */
  messages(search: FindMessages, options?: CallOptions): Promise<FoundMessages>;
  /** Lists a topic's delayed messages that have not been delivered or recalled yet, in delivery order. */
  delayedMessages(listing: ListDelayed, options?: CallOptions): Promise<DelayedMessages>;
  /**
   * Returns the history of a message, including any dead letters that were created from it. The history is read from the log, so
   * you do not have to enable tracing in advance.
   * @throws FlotillaError MESSAGE_NOT_FOUND
   */
  messageTrace(id: string, options?: InTopic): Promise<MessageTrace>;

  cluster(options?: CallOptions): Promise<ClusterView>;
  /**
   * Declares a broker group and its data permanently lost. Listings stop reporting the broker group as missing, and its topics
   * can be created again. Also succeeds if the broker group does not exist.
   * @throws FlotillaError CHANGE_REFUSED if one of the broker group's brokers is running
   */
  forgetBrokerGroup(name: string, options?: CallOptions): Promise<void>;
  /** Queries the named broker for its status. */
  broker(name: string, options?: CallOptions): Promise<BrokerStatus>;
  /** Returns the cluster's problems, or an empty list if it is healthy. Only administrators see all findings. */
  health(options?: HealthOptions): Promise<readonly Finding[]>;
  /**
   * Returns the last hour of rates, latency, lag and events of the cluster, a topic or a consumer group. It works without a leader.
   * Only administrators get the measures of brokers.
   * @throws FlotillaError TOPIC_NOT_FOUND, GROUP_NOT_FOUND, or UNSUPPORTED if all brokers run a release that records no history
   */
  history(query?: HistoryQuery, options?: CallOptions): Promise<History>;
  /** Lists administrative changes and failed logins, newest first. Requires an administrator. */
  auditLog(filter?: AuditFilter, options?: PartialOptions): Promise<AuditPage>;
  /**
   * Returns how the cluster has authenticated this client. Requires no rights and no leader.
   * @throws FlotillaError UNAUTHORIZED with the reason why the credentials were refused
   */
  whoami(options?: CallOptions): Promise<WhoAmI>;
  readonly brokerGroups: BrokerGroups;
  readonly members: Members;
  readonly mqtt: MqttAdmin;
  readonly quotas: Quotas;
  readonly users: Users;
}
