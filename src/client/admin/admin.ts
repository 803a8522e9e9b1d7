import type { ErrorCode } from '../../errors/codes.ts';
import type { AccessRule, RuleKey, UserInfo } from '../../model/access.ts';
import type { AuditPage } from '../../model/audit.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { ClusterView } from '../../model/cluster.ts';
import type { DeadLetterQueue } from '../../model/dead-letters.ts';
import type {
  GroupSettings,
  GroupSettingsChange,
  GroupStatus,
  GroupSummary,
  ResetQueue,
} from '../../model/groups.ts';
import type { MessageTrace } from '../../model/message-trace.ts';
import type { History, HistoryQuery } from '../../model/history.ts';
import type { GroupMembers } from '../../model/members.ts';
import type { BrokerGroupRemains } from '../../model/remains.ts';
import type { TopicConfig, TopicStatus, TopicUpdate } from '../../model/topics.ts';
import type { CallOptions, PartialOptions } from '../arguments/options.ts';
import type { Start } from '../reader/reader.ts';
import type {
  AuditFilter,
  BrokerConfigs,
  ClientList,
  DeadLetters,
  MqttAdmin,
  ReadDeadLetters,
  RedriveOne,
  TopicSizes,
} from './inspection.ts';
import type { RetryList } from './retry-list.ts';
import type { Finding } from './findings.ts';
import type {
  DelayedMessages,
  FindMessages,
  FoundMessage,
  FoundMessages,
  ListDelayed,
} from './types/messages.ts';
import type { ClientFilter } from '../../model/clients.ts';

/**
 * Settings for a new topic. Only `name` is required.
 * @default type NORMAL, 8 queues, permission READ_WRITE, no quotas
 */
export interface NewTopic extends TopicUpdate {
  readonly name: string;
  /**
   * The broker groups to spread the topic across: `'all'`, a count, or a list of names.
   * @default one broker group, chosen by the cluster
   */
  readonly brokerGroups?: 'all' | number | readonly string[] | undefined;
}

export interface SpreadTopic {
  readonly name: string;
  /** The broker groups that should receive the topic's new messages: `'all'`, a count, or a list of names. */
  readonly brokerGroups: 'all' | number | readonly string[];
  /** If true, the call returns the settings that would result, but does not change the topic. @default false */
  readonly dryRun?: boolean | undefined;
}

export interface DryRunOptions extends CallOptions {
  /** If true, the call reports what it would change, but changes nothing. @default false */
  readonly dryRun?: boolean | undefined;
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

export interface Redrive {
  /** The consumer group whose dead letters are redriven. */
  readonly group: string;
  /** The destination topic. @default each dead letter's original topic */
  readonly to?: string | undefined;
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
}

export interface InTopic extends CallOptions {
  /** The topic in which to look for the message. @default all topics */
  readonly topic?: string | undefined;
}

/** A change to a consumer group's settings. Pass the consumer group's name in either the `name` or the `group` property. */
export type GroupUpdate = Omit<GroupSettingsChange, 'retry'> & {
  readonly retry?: GroupSettingsChange['retry'] | RetryList;
} & ({ readonly name: string } | { readonly group: string });

/**
 * The admin API, which offers the same operations as the `flotilla` command. A call that changes the cluster is retried until the
 * change takes effect or the call times out.
 */
export interface Admin extends Inventory {
  /** Creates a topic. Also succeeds if the topic already exists with the same settings. */
  createTopic(topic: NewTopic, options?: CallOptions): Promise<TopicConfig>;
  /** Changes the given settings of a topic and keeps the others. Returns all settings. */
  updateTopic(change: TopicUpdate, options?: CallOptions): Promise<TopicConfig>;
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
  topics(options?: PartialOptions): Promise<readonly TopicConfig[]>;

  group(name: string, options?: PartialOptions): Promise<GroupStatus>;
  groups(options?: PartialOptions): Promise<readonly GroupSummary[]>;
  /**
   * Changes the given settings of a consumer group and keeps the others. A new consumer group starts from the defaults. Returns
   * all settings.
   */
  updateGroup(change: GroupUpdate, options?: CallOptions): Promise<GroupSettings>;
  /** Deletes a consumer group's settings and progress. Also succeeds if the consumer group does not exist. */
  deleteGroup(name: string, options?: CallOptions): Promise<void>;

  /**
   * Resets a consumer group's offsets on a topic. Consumers may stay connected, but their current leases end. Returns each
   * affected queue's first unacknowledged offset before and after the reset.
   * @throws FlotillaError GROUP_NOT_FOUND if the consumer group does not exist and `create` is not set
   */
  resetGroup(reset: ResetGroup, options?: CallOptions): Promise<readonly ResetQueue[]>;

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
   * Republishes one dead letter. The other dead letters stay pending, and a later `redrive` does not republish this one again.
   * @throws FlotillaError MESSAGE_NOT_FOUND if the dead letter is no longer pending; CHANGE_REFUSED if it cannot be republished;
   * LIMIT_EXCEEDED if more than 20,000 older dead letters are pending in its queue
   */
  redriveOne(request: RedriveOne, options?: CallOptions): Promise<void>;
  /**
   * Republishes a consumer group's dead letters, by default to their original topics. Every consumer group of the destination
   * topic receives the republished messages. Dead letters in a broker group that has no leader are left in place. Aborting the
   * signal stops the redrive early. `timeoutMs` limits the wait for each response, not the whole redrive.
   */
  redrive(request: Redrive, options?: CallOptions): Promise<Redriven>;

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
  readonly brokerGroups: BrokerGroups;
  readonly members: Members;
  readonly mqtt: MqttAdmin;
  readonly users: Users;
}

/** Queries that go to individual servers. They need no leader, and report the servers that failed in the result's `missing`. */
export interface Inventory {
  /**
   * Lists the connected producers and consumers of all protocols. Administrators see all clients. Other users see their own
   * clients, and those of the topics and consumer groups on which they have the right `admin`.
   */
  clients(filter?: ClientFilter, options?: CallOptions): Promise<ClientList>;
  /**
   * Returns the number and total size of each topic's retained messages.
   * @param topic the only topic to measure; by default, all topics on which the user has a right
   * @throws FlotillaError TOPIC_NOT_FOUND
   */
  topicSizes(topic?: string, options?: CallOptions): Promise<TopicSizes>;
  /**
   * Returns each broker's effective configuration with secrets hidden, and the keys on which the brokers disagree.
   * @throws FlotillaError FORBIDDEN unless the user is an administrator
   */
  brokerConfigs(options?: CallOptions): Promise<BrokerConfigs>;
}

/**
 * Operations that take a whole broker group out of service or return it to service. With `dryRun`, an operation only reports the
 * broker group's current state, and does not check whether other broker groups could take over the traffic.
 */
export interface BrokerGroups {
  /**
   * Stops new messages from going to a broker group, by moving its topics to the other broker groups. The drained broker group
   * keeps delivering the messages that it has already stored. Returns the problems that still block the drain, or an empty list
   * once the drain is complete. Call `drain` again to check the progress.
   * @throws FlotillaError CHANGE_REFUSED if no other broker group is open for new messages
   */
  drain(name: string, options?: DryRunOptions): Promise<readonly Finding[]>;
  /**
   * Empties a broker group and removes it from the cluster. Its topics, delayed messages, open transactions and dead letters move
   * to the other broker groups, and consumers drain the backlog. Returns whatever still blocks the removal. Call `decommission`
   * again to check the progress. Once `cluster()` no longer lists the broker group, you can stop its brokers.
   * @throws FlotillaError CHANGE_REFUSED if no other broker group is open for new messages
   */
  decommission(name: string, options?: DryRunOptions): Promise<BrokerGroupRemains>;
  /** Reopens a broker group, so that it receives its share of new messages again. */
  undrain(name: string, options?: DryRunOptions): Promise<void>;
}

export interface MemberOptions extends CallOptions {
  /** The broker group to operate on. @default the cluster's only broker group */
  readonly brokerGroup?: string | undefined;
}

export interface HealthOptions extends CallOptions {
  /** The broker group to check. @default all broker groups */
  readonly brokerGroup?: string | undefined;
  /**
   * The name of a broker that you plan to stop. If set, `health` reports the problems that would arise if that broker stopped
   * now.
   * @default `health` reports the current problems
   */
  readonly without?: string | undefined;
}

/**
 * Manages which brokers are members of a broker group. Each method that changes a member returns the resulting membership.
 * Repeating a change that was already made is not an error.
 */
export interface Members {
  list(options?: MemberOptions): Promise<GroupMembers>;
  /**
   * Adds a broker as a learner, which replicates all data but does not vote.
   * @param broker `address` is the broker's peer address, as host:port
   */
  add(
    broker: { readonly name: string; readonly address: string },
    options?: MemberOptions,
  ): Promise<GroupMembers>;
  /**
   * Promotes a learner to a voter.
   * @throws FlotillaError CHANGE_PENDING if the learner has not caught up yet
   */
  promote(name: string, options?: MemberOptions): Promise<GroupMembers>;
  /**
   * Removes a broker from its broker group.
   * @param options `force` removes the broker even if the broker group could then no longer tolerate a broker failure
   */
  remove(
    name: string,
    options?: MemberOptions & { readonly force?: boolean | undefined },
  ): Promise<GroupMembers>;
  /**
   * Makes another broker the leader of the broker group, and returns the name of the new leader.
   * @param options `to` is the broker that should lead; by default, the broker with the most complete log
   */
  transferLeader(options?: MemberOptions & { readonly to?: string | undefined }): Promise<string>;
  /**
   * Moves clients and leadership off a broker before you stop it. The broker keeps its data and its vote, and still serves
   * requests. Use `admin.health({ without: name })` to check whether the broker can stop without affecting clients.
   * @param options `turnAway` makes the broker refuse clients, which then retry at another broker
   */
  drain(
    name: string,
    options?: MemberOptions & { readonly turnAway?: boolean | undefined },
  ): Promise<GroupMembers>;
  /** Reverses `drain`, so that the broker serves clients and may lead again. */
  undrain(name: string, options?: MemberOptions): Promise<GroupMembers>;
  /** Switches the broker group to a data format that all of its members support. This cannot be undone. */
  finalizeUpgrade(format: number, options?: MemberOptions): Promise<GroupMembers>;
}

export interface UserChange {
  /** The user name, which is also the access key. */
  readonly name: string;
  /** The user's secret key, 16 to 256 characters long. Required for a new user. An existing user keeps the current key by default. */
  readonly secretKey?: string | undefined;
  /** Whether the user is an administrator, who has all permissions. @default unchanged; false for a new user */
  readonly administrator?: boolean | undefined;
  /** Whether the user may authenticate. @default unchanged; true for a new user */
  readonly enabled?: boolean | undefined;
}

/** Manages users and their access rules. */
export interface Users {
  list(options?: CallOptions): Promise<readonly UserInfo[]>;
  /** Creates or updates a user. Existing access rules are kept. */
  set(user: UserChange, options?: CallOptions): Promise<void>;
  /** Deletes a user. Also succeeds if the user does not exist. */
  delete(name: string, options?: CallOptions): Promise<void>;
  /**
   * Adds an access rule to a user. If the user already has a rule with the same `effect`, `resource`, `match` and `name`, the new
   * rule replaces it.
   */
  setRule(user: string, rule: AccessRule, options?: CallOptions): Promise<void>;
  /** Deletes an access rule. Also succeeds if the user has no such rule. */
  deleteRule(user: string, rule: RuleKey, options?: CallOptions): Promise<void>;
}
