import type { ExpiredFilter } from '../../model/filter/group-filters.ts';
import type { RemoveExpiredFilters } from './types/consumer-groups.ts';
import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import {
  adminMethod,
  encodeAdminRequest,
  type AdminMethodName,
  type AdminRequest,
  type AdminResponse,
} from '../../proto/admin-codec.ts';
import type { CallOptions, PartialOptions } from '../arguments/options.ts';
import { AdminCalls, type AdminClientOptions, type ProofOfChange } from './admin-calls.ts';
import { usesSecretOptions } from '../../model/identity/access.ts';
import type { Accounts, AccessRule, RuleKey, UserInfo, UserUpdate } from '../../model/identity/access.ts';
import {
  changedSettings,
  defaultGroupSettings,
  hasDeliveryLimits,
  needsLifecycleFormat,
  type GroupReset,
  type GroupSettings,
  type GroupSettingsChange,
  type GroupStatus,
  type GroupSummary,
  type ResetQueue,
  withArchiveWaits,
  withLimits,
} from '../../model/groups.ts';
import type { DeadLetterQueue, RedriveRequest, RedriveResult } from '../../model/dead-letters.ts';
import {
  topicSettings,
  withTopicDefaults,
  type TopicConfig,
  type TopicStatus,
  type TopicTotal,
  type TopicUpdate,
} from '../../model/topics.ts';
import type { GroupMembers, RecoverOptions, RemoveOptions, Survivor } from '../../model/members.ts';
import type { MessageTrace } from '../../model/message/message-trace.ts';
import { storedMessage, type StoredMessage } from '../../model/message/stored-message.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { BrokerGroupRemains, StoredPolicy } from '../../model/remains.ts';
import type { LogExtent, LogPart } from '../../model/backup/log-copy.ts';
import type { Diagnostics } from '../../model/diagnostics.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { formatGap, modeFrom, type BrokerGroupMode, type ClusterView } from '../../model/cluster.ts';
import {
  userFrom,
  queueFrom,
  settingsFrom,
  settingsMessage,
  topicFrom,
  traceFrom,
  membersFrom,
} from '../../proto/admin-wire.ts';
import type { SpreadMode } from '../../model/placement.ts';
import { withAliases } from '../../model/queue-aliases.ts';
import { changedValues, formatToStore } from '../../model/setting-table.ts';
import { retryKindOf } from './retry-kinds.ts';
import { allRows, pagesOf } from './pages.ts';
import { ChangeAttempts } from './change-attempts.ts';

export type { AdminClientOptions } from './admin-calls.ts';
/** Runs `use` with a client that applies the given abort signal and timeout. */
export type CallAdmin = <T>(
  options: CallOptions | undefined,
  use: (client: AdminClient) => Promise<T>,
) => Promise<T>;
type OnMissing = PartialOptions['onMissing'];
type PartialMethodName = 'DescribeTopic' | 'DescribeGroup' | 'ListDeadLetters';

/**
 * The client for `flotilla.v1.Admin`. A failed call throws a `FlotillaError`. Its code is the server's error code, UNREACHABLE if
 * no server responded, or OUTCOME_UNKNOWN if the requested change may have been made.
 */
export class AdminClient implements Disposable {
  readonly #calls: AdminCalls;
  readonly #change: ChangeAttempts | undefined;

  constructor(options: AdminClientOptions | AdminCalls, change?: ChangeAttempts) {
    this.#change = change;
    this.#calls = options instanceof AdminCalls ? options : new AdminCalls(options);
  }

  /** Returns a client that shares this client's connections, but uses the given abort signal or timeout. */
  within(limits: CallOptions): AdminClient {
    return new AdminClient(this.#calls.within(limits), this.#change);
  }

  /** Returns a client whose calls are attempts of `change`, for a caller that retries on its own. It shares this client's connections. */
  attempting(change: ChangeAttempts): AdminClient {
    return new AdminClient(this.#calls, change);
  }

  /** @param brokerGroups a list of broker group names, `['all']`, or a count such as `['2']`. If empty, the cluster chooses. */
  async createTopic(
    config: TopicConfig | TopicUpdate,
    brokerGroups: readonly string[] = [],
  ): Promise<TopicConfig> {
    // An older server ignores `omittedSettings`, and may not know the type MIXED.
    const topic = { ...config, ...withTopicDefaults(config), type: config.type ?? 'NORMAL' };
    const omittedSettings = topicSettings
      .map(({ field }) => field)
      .filter((field) => config[field] === undefined);
    const response = await this.call('CreateTopic', { topic, brokerGroups, omittedSettings });
    return checkStored(config, topicFrom(response.topic));
  }

  /** Changes the topic settings that `update` contains, and keeps the others. Returns all of the topic's settings. */
  async updateTopic(update: TopicUpdate): Promise<TopicConfig> {
    const response = await this.call('UpdateTopic', update);
    return checkStored(update, topicFrom(response.topic));
  }

  /**
   * Spreads a topic across broker groups. Returns the topic's resulting settings, even in a dry run.
   * @param brokerGroups a list of broker group names, `['all']`, or a count such as `['2']`
   */
  async spreadTopic(
    name: string,
    brokerGroups: readonly string[],
    dryRun: boolean,
    mode?: SpreadMode,
  ): Promise<TopicConfig> {
    const response = await this.call('SpreadTopic', {
      name,
      brokerGroups,
      dryRun,
      ...(mode && { [mode satisfies keyof AdminRequest<'SpreadTopic'>]: true }),
    });
    return topicFrom(response.topic);
  }

  async deleteTopic(name: string): Promise<void> {
    const gone = { provenBy: 'TOPIC_NOT_FOUND', value: {} } as const;
    await this.call('DeleteTopic', { name }, gone);
  }

  /** @param onMissing allows a partial result; it is called with the names of any broker groups that have no leader */
  async describeTopic(name: string, onMissing?: OnMissing): Promise<TopicStatus> {
    const pendingCall = this.#callParts('DescribeTopic', { name }, onMissing);
    const { topic, pending, expired, queues, departed, aliases } = await pendingCall;
    const status = { config: topicFrom(topic), pending, expired, queues: withAliases(queues, aliases) };
    return departed.length > 0 ? { ...status, departed: withAliases(departed, aliases) } : status;
  }

  listTopics(onMissing?: OnMissing): Promise<readonly TopicConfig[]> {
    return allRows(
      (page) => this.call('ListTopics', { page, partial: onMissing !== undefined }),
      ({ topics }) => topics.map(topicFrom),
      onMissing,
    );
  }

  /** Returns one broker group's message counts per topic. Fails with UNSUPPORTED if the leader is too old (data format 1). */
  topicTotals(brokerGroup: string): Promise<readonly TopicTotal[]> {
    return allRows(
      (page) => this.call('TopicTotals', { brokerGroup, page }),
      ({ topics }) => topics,
    );
  }

  async describeGroup(group: string, onMissing?: OnMissing): Promise<GroupStatus> {
    const pendingCall = this.#callParts('DescribeGroup', { group }, onMissing);
    const {
      missing: _missing,
      knowsStalls,
      stalls: reported,
      limits,
      archiveWaits,
      ...response
    } = await pendingCall;
    const queues = response.queues.map(queueFrom).toSorted(byPlace);
    const stalls = reported.map(({ _retryInMs, ...stall }) => stall);
    return {
      ...response,
      settings: settingsFrom(response.settings),
      queues,
      ...(knowsStalls && { stalls }),
      ...withLimits(limits),
      ...withArchiveWaits(archiveWaits),
    };
  }

  listGroups(onMissing?: OnMissing): Promise<readonly GroupSummary[]> {
    return allRows(
      (page) => this.call('ListGroups', { page, partial: onMissing !== undefined }),
      ({ groups }) => groups,
      onMissing,
    );
  }

  async setGroup(group: string, settings: GroupSettings): Promise<void> {
    checkKnown(settings, await this.call('SetGroup', { group, settings: settingsMessage(settings) }));
  }

  /** Changes the given settings of a consumer group, and returns all settings. A new consumer group starts from the defaults. */
  async updateGroup(group: string, change: GroupSettingsChange): Promise<GroupSettings> {
    const settings = changedSettings(await this.groupSettings(group), change);
    await this.setGroup(group, change.paused === false ? { ...settings, paused: false } : settings);
    return settings;
  }

  /** Deletes the consumer group's settings and progress, or only its progress on `topic`. Also succeeds if there are none. */
  async deleteGroup(group: string, topic?: string): Promise<void> {
    if (topic === undefined) await this.call('DeleteGroup', { group });
    else await this.call('DeleteGroupOffsets', { group, topic });
  }

  /**
   * Resets a consumer group's offsets. Fails with OVERLOADED or CHANGE_PENDING while a receive request or another reset is
   * running.
   */
  async resetGroup(reset: GroupReset): Promise<readonly ResetQueue[]> {
    return (await this.call('ResetGroup', reset)).queues;
  }

  async removeExpiredFilters({
    group,
    topic,
    filter,
    dryRun = false,
  }: RemoveExpiredFilters): Promise<readonly ExpiredFilter[]> {
    // An empty tag filter matches every message, whereas empty fields would select all filters.
    const only = typeof filter === 'string' ? { tags: filter || '*' } : filter;
    return (await this.call('RemoveExpiredFilters', { group, topic, dryRun, ...only })).filters;
  }

  async listDeadLetters(onMissing?: OnMissing): Promise<readonly DeadLetterQueue[]> {
    return (await this.#callParts('ListDeadLetters', {}, onMissing)).queues;
  }

  /** Redrives one batch of dead letters, without retries. Fails with OVERLOADED if a consumer is receiving the same dead letters. */
  async redrive(
    request: Omit<RedriveRequest, 'isGroupOnly'> & {
      readonly brokerGroup: string;
      readonly allGroups?: boolean;
    },
    change = new ChangeAttempts(),
  ): Promise<RedriveResult> {
    return this.attempting(change).call('Redrive', request);
  }

  async traceMessage(messageId: string, topic: string): Promise<MessageTrace> {
    return traceFrom(await this.call('TraceMessage', { messageId, topic }));
  }

  /** Returns the state of the cluster as seen by the broker or NameServer that responds. */
  async clusterStatus(): Promise<ClusterView> {
    const groups = new Map<
      string,
      ClusterView['groups'][number] & { readonly topics: Map<string, TopicConfig> }
    >();
    let clusterName = '';
    for await (const response of pagesOf((page) => this.call('ClusterStatus', { page }))) {
      ({ clusterName } = response);
      for (const { leader, topics, format, mode, ...group } of response.groups) {
        const before = groups.get(group.name);
        const configs = before?.topics ?? new Map<string, TopicConfig>();
        for (const topic of topics) configs.set(topic.name, topicFrom(topic));
        groups.set(group.name, {
          ...group,
          leader: leader === '' ? undefined : leader,
          topics: configs,
          hasUnknownTopics: group.hasUnknownTopics || before?.hasUnknownTopics === true,
          format: Math.max(format, dataFormats.first),
          mode: modeFrom(mode),
        });
      }
    }
    return { clusterName, groups: [...groups.values()] };
  }

  /** Declares a broker group permanently lost, so that it is no longer reported as missing. Also succeeds for an unknown name. */
  async forgetBrokerGroup(name: string): Promise<void> {
    await this.call('ForgetBrokerGroup', { name });
  }

  async setBrokerGroupMode(name: string, mode: BrokerGroupMode, stored?: StoredPolicy): Promise<void> {
    // An older gateway would ignore the policy.
    if (stored !== undefined) {
      const view = await this.clusterStatus();
      const gap = formatGap(
        view,
        view.groups.map((group) => group.name),
        dataFormats.storedMoves,
      );
      if (gap !== undefined) throw new FlotillaError('CHANGE_PENDING', gap);
    }
    await this.call('SetBrokerGroupMode', { name, mode, ...(stored && { stored }) });
  }

  async brokerGroupRemains(name: string): Promise<BrokerGroupRemains> {
    const { space, ...response } = await this.call('BrokerGroupRemains', { name });
    return { ...response, mode: modeFrom(response.mode), ...(space && { space }) };
  }

  /** Returns a broker's status. The caller must create the client with only that broker's address. */
  async brokerStatus(): Promise<BrokerStatus> {
    const response = await this.call('BrokerStatus', {});
    const role = roles.find((known) => known === response.role);
    assert(role !== undefined, `unknown role ${response.role}`);
    return {
      ...response,
      role,
      leader: ifSet(response.leader),
      durability: response.durability === 'fsync' ? 'fsync' : 'page-cache',
      membership: memberships.find((known) => known === response.membership) ?? 'none',
      seeding: response.seeding ?? undefined,
      version: ifSet(response.version),
      startedAtMs: ifSet(response.startedAtMs),
      diskUsedPercent: ifSet(response.diskUsedPercent),
      sendLatency: response.sendLatency ?? undefined,
      clients: response.clients ?? undefined,
      disk: response.disk ?? undefined,
      archive: response.archive ?? undefined,
      diagnostics: response.diagnostics ?? undefined,
    };
  }

  /** Returns a NameServer's diagnostics. The caller must create the client with only that NameServer's address. */
  async nameServerDiagnostics(): Promise<Diagnostics | undefined> {
    return (await this.call('NameServerStatus', {})).diagnostics ?? undefined;
  }

  /** Returns a broker group's members. Like all membership calls, it fails with NOT_LEADER unless it is sent to the leader. */
  async groupMembers(group: string): Promise<GroupMembers> {
    return membersFrom(await this.call('GroupMembers', { group }));
  }

  async removeMember(group: string, name: string, options: RemoveOptions): Promise<GroupMembers> {
    const gone = { provenBy: 'MEMBER_NOT_FOUND', value: undefined } as const;
    const response = await this.call('RemoveMember', { group, name, ...options }, gone);
    return response === undefined ? this.groupMembers(group) : membersFrom(response);
  }

  /** Previews `recoverGroup`, and reports which data the broker would keep. This client must have only that broker's address. */
  survivor(group: string, options: RecoverOptions = {}): Promise<Survivor> {
    return this.#recoverGroup({ group, dryRun: true, ...options });
  }

  /**
   * Makes a surviving broker the only member of its broker group, permanently. This client must have only that broker's address.
   * The call is never retried.
   */
  recoverGroup(group: string, options: RecoverOptions = {}): Promise<Survivor> {
    return this.#recoverGroup({ group, dryRun: false, ...options });
  }

  /**
   * Lets a broker whose disk was rolled back vote and lead before it has caught up, which may lose acknowledged messages. This
   * client must have only that broker's address. The call is never retried.
   */
  async acceptRollback(group: string, name: string): Promise<void> {
    await this.call('AcceptRollback', { group, name });
  }

  /**
   * Transfers a broker group's leadership and returns the new leader's name. Never retried.
   * @param target the broker that should lead; by default, the most up-to-date voter
   */
  async transferLeader(group: string, target: string | undefined): Promise<string> {
    const response = this.call('TransferLeader', { group, target: target ?? '' });
    return (await response).leader;
  }

  async listUsers(): Promise<readonly UserInfo[]> {
    return (await this.accounts()).users;
  }

  async accounts(): Promise<Accounts> {
    const { users, fileAdministrator } = await this.call('ListUsers', {});
    return { users: users.map(userFrom), fileAdministrator };
  }

  async setUser(user: UserUpdate): Promise<void> {
    await this.call(usesSecretOptions(user) ? 'SetUserSecrets' : 'SetUser', user);
  }

  async evictUser(name: string): Promise<void> {
    await this.call('EvictUser', { name });
  }

  async deleteUser(name: string): Promise<void> {
    await this.call('DeleteUser', { name });
  }

  async setRule(user: string, rule: AccessRule): Promise<void> {
    await this.call('SetRule', { user, rule });
  }

  async deleteRule(user: string, rule: RuleKey): Promise<void> {
    await this.call('DeleteRule', { user, rule });
  }

  /** Reads a queue from `offset` onward. A follower may serve the read. Returns an empty array at the end of the queue. */
  async readQueue(
    topic: string,
    queueId: number,
    range: { offset: number; maxMessages: number },
  ): Promise<readonly StoredMessage[]> {
    const response = await this.call('ReadQueue', { topic, queueId, ...range });
    return response.records.map(storedMessage);
  }

  /** Returns where a broker group's log starts and ends, for a backup. The caller must send this call to the leader. */
  logExtent(group: string): Promise<LogExtent> {
    return this.call('DescribeLog', { group });
  }

  /** Reads bytes of a broker's log or state snapshot. The caller must create the client with only that broker's address. */
  async readLog(group: string, part: LogPart): Promise<Buffer> {
    return (await this.call('ReadLog', { group, ...part })).data;
  }

  /** Calls a method and returns the decoded response. The method's `RetryKind` decides whether a lost response causes a retry. */
  async call<Name extends AdminMethodName, Proven = never>(
    name: Name,
    message: AdminRequest<Name>,
    proof?: ProofOfChange<Proven>,
  ): Promise<AdminResponse<Name> | Proven> {
    const request = encodeAdminRequest(name, message);
    const method = adminMethod<AdminResponse<Name> | Proven>(name);
    const retryKind = retryKindOf(name, message);
    const change = retryKind === 'read' ? undefined : (this.#change ?? new ChangeAttempts());
    return this.#calls.run({ method, request, retryKind, proof, change });
  }

  [Symbol.dispose](): void {
    this.#calls[Symbol.dispose]();
  }

  async #callParts<Name extends PartialMethodName>(
    name: Name,
    request: AdminRequest<Name>,
    onMissing: OnMissing | undefined,
  ): Promise<AdminResponse<Name>> {
    const response = await this.call(name, { ...request, partial: onMissing !== undefined });
    const { missing }: AdminResponse<PartialMethodName> = response;
    if (missing.length > 0) onMissing?.(missing);
    return response;
  }

  async groupSettings(group: string): Promise<GroupSettings> {
    try {
      return settingsFrom((await this.call('DescribeGroup', { group, settingsOnly: true })).settings);
    } catch (error) {
      // Older brokers ignore `settingsOnly`, and fail if the consumer group does not exist.
      if (FlotillaError.is(error, 'GROUP_NOT_FOUND')) return defaultGroupSettings;
      throw error;
    }
  }

  async #recoverGroup(request: AdminRequest<'RecoverGroup'>): Promise<Survivor> {
    const response = await this.call('RecoverGroup', request);
    const { newestMs, obstacle } = response;
    return { ...response, newestMs: newestMs || undefined, obstacle: obstacle || undefined };
  }
}

const memberships = ['voter', 'learner', 'none', 'removed', 'retired'] as const;
const roles = ['follower', 'preCandidate', 'candidate', 'leader'] as const;

/** Orders queues by topic and queue id. Sorting is needed because broker groups report their queues in any order. */
function byPlace(a: GroupStatus['queues'][number], b: GroupStatus['queues'][number]): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.queueId - b.queueId;
}

/** Protobuf cannot distinguish an absent value from an empty one. */
function ifSet<T extends string | number>(value: T): T | undefined {
  return value === '' || value === 0 ? undefined : value;
}

/** An older server ignores the fields that it does not know. This check and `checkKnown` report that as an error. */
function checkStored(wanted: TopicUpdate, stored: TopicConfig): TopicConfig {
  const expected = changedValues(topicSettings, wanted);
  const lost = topicSettings.find(
    ({ field, format = 0 }) => expected[field] !== undefined && format > formatToStore(topicSettings, stored),
  );
  if (lost !== undefined)
    throw ignored(lost.format === dataFormats.retention ? 'retention and backlog limits' : lost.flag);
  return stored;
}

function checkKnown(
  wanted: GroupSettings,
  response: { readonly knowsPeriods: boolean; readonly knowsDeliveryLimits: boolean },
): void {
  if (needsLifecycleFormat(wanted) && !response.knowsPeriods)
    throw ignored('dead-letter retention, idle expiry and pausing');
  if (hasDeliveryLimits(wanted) && !response.knowsDeliveryLimits)
    throw ignored('max-delivery-rate and max-in-flight');
}

function ignored(settings: string): FlotillaError {
  return new FlotillaError(
    'UNSUPPORTED',
    `the server's release does not support ${settings}, so it applied only the other settings; upgrade the cluster and set them again`,
  );
}
