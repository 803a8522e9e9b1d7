import { assert, FlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerGroupRemainsResponse__Output } from '../../proto/gen/flotilla/v1/BrokerGroupRemainsResponse.ts';
import type { BrokerStatusResponse__Output } from '../../proto/gen/flotilla/v1/BrokerStatusResponse.ts';
import type { ClusterStatusResponse__Output } from '../../proto/gen/flotilla/v1/ClusterStatusResponse.ts';
import type { CreateTopicResponse__Output } from '../../proto/gen/flotilla/v1/CreateTopicResponse.ts';
import type { DescribeGroupResponse__Output } from '../../proto/gen/flotilla/v1/DescribeGroupResponse.ts';
import type { DescribeLogResponse__Output } from '../../proto/gen/flotilla/v1/DescribeLogResponse.ts';
import type { DescribeTopicResponse__Output } from '../../proto/gen/flotilla/v1/DescribeTopicResponse.ts';
import type { GroupMembersResponse__Output } from '../../proto/gen/flotilla/v1/GroupMembersResponse.ts';
import type { ListDeadLettersResponse__Output } from '../../proto/gen/flotilla/v1/ListDeadLettersResponse.ts';
import type { ListGroupsResponse__Output } from '../../proto/gen/flotilla/v1/ListGroupsResponse.ts';
import type { ListUsersResponse__Output } from '../../proto/gen/flotilla/v1/ListUsersResponse.ts';
import type { ListTopicsResponse__Output } from '../../proto/gen/flotilla/v1/ListTopicsResponse.ts';
import type { ReadLogResponse__Output } from '../../proto/gen/flotilla/v1/ReadLogResponse.ts';
import type { ReadQueueResponse__Output } from '../../proto/gen/flotilla/v1/ReadQueueResponse.ts';
import type { RecoverGroupResponse__Output } from '../../proto/gen/flotilla/v1/RecoverGroupResponse.ts';
import type { RedriveResponse__Output } from '../../proto/gen/flotilla/v1/RedriveResponse.ts';
import type { ResetGroupResponse__Output } from '../../proto/gen/flotilla/v1/ResetGroupResponse.ts';
import type { SearchMessagesResponse__Output } from '../../proto/gen/flotilla/v1/SearchMessagesResponse.ts';
import type { TraceMessageResponse__Output } from '../../proto/gen/flotilla/v1/TraceMessageResponse.ts';
import type { SpreadTopicResponse__Output } from '../../proto/gen/flotilla/v1/SpreadTopicResponse.ts';
import type { TopicTotalsResponse__Output } from '../../proto/gen/flotilla/v1/TopicTotalsResponse.ts';
import type { TransferLeaderResponse__Output } from '../../proto/gen/flotilla/v1/TransferLeaderResponse.ts';
import type { UpdateTopicResponse__Output } from '../../proto/gen/flotilla/v1/UpdateTopicResponse.ts';
import { adminMethod, encodeAdminRequest, type AdminMethodName } from '../../proto/admin-codec.ts';
import type { CallOptions, PartialOptions } from '../arguments/options.ts';
import { AdminCalls, type AdminClientOptions, type RetryContext } from './admin-calls.ts';
import { type AccessRule, type RuleKey, type UserInfo } from '../../model/access.ts';
import {
  changedSettings,
  defaultGroupSettings,
  type GroupReset,
  type GroupSettings,
  type GroupSettingsChange,
  type GroupStatus,
  type GroupSummary,
  type ResetQueue,
} from '../../model/groups.ts';
import type { DeadLetterQueue, RedriveRequest, RedriveResult } from '../../model/dead-letters.ts';
import { type TopicConfig, type TopicStatus, type TopicTotal, type TopicUpdate } from '../../model/topics.ts';
import type {
  GroupMembers,
  MemberMode,
  RecoverOptions,
  RemoveOptions,
  Survivor,
} from '../../model/members.ts';
import type { MessageSearch } from '../../model/message-search.ts';
import type { MessageTrace } from '../../model/message-trace.ts';
import { storedMessage, type StoredMessage } from '../../model/message/stored-message.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { BrokerGroupRemains } from '../../model/remains.ts';
import type { LogExtent, LogPart } from '../../model/log-copy.ts';
import type { Diagnostics } from '../../model/diagnostics.ts';
import { dataFormats } from '../../model/data-formats.ts';
import { modeFrom, type BrokerGroupMode, type ClusterView } from '../../model/cluster.ts';
import {
  ruleFrom,
  queueFrom,
  settingsFrom,
  settingsMessage,
  topicFrom,
  traceFrom,
  membersFrom,
} from '../../proto/admin-wire.ts';

export type { AdminClientOptions } from './admin-calls.ts';
type OnMissing = PartialOptions['onMissing'];

/**
 * The client for `flotilla.v1.Admin`. A failed call throws a `FlotillaError`. Its code is the server's error code, UNREACHABLE if
 * no server responded, or OUTCOME_UNKNOWN if the requested change may have been made.
 */
export class AdminClient implements Disposable {
  readonly #calls: AdminCalls;

  constructor(options: AdminClientOptions | AdminCalls) {
    this.#calls = options instanceof AdminCalls ? options : new AdminCalls(options);
  }

  /** Returns a client that shares this client's connections, but uses the given abort signal or timeout. */
  within(limits: CallOptions): AdminClient {
    return new AdminClient(this.#calls.within(limits));
  }

  /** @param brokerGroups a list of broker group names, `['all']`, or a count such as `['2']`. If empty, the cluster chooses. */
  async createTopic(config: TopicConfig, brokerGroups: readonly string[] = []): Promise<TopicConfig> {
    const request = { topic: config, brokerGroups };
    const response = await this.#call<CreateTopicResponse__Output>('CreateTopic', request, change);
    return topicFrom(response.topic);
  }

  /** Changes the topic settings that `update` contains, and keeps the others. Returns all of the topic's settings. */
  async updateTopic(update: TopicUpdate): Promise<TopicConfig> {
    const response = await this.#call<UpdateTopicResponse__Output>('UpdateTopic', update, change);
    return topicFrom(response.topic);
  }

  /**
   * Spreads a topic across broker groups. Returns the topic's resulting settings, even in a dry run.
   * @param brokerGroups a list of broker group names, `['all']`, or a count such as `['2']`
   */
  async spreadTopic(name: string, brokerGroups: readonly string[], dryRun: boolean): Promise<TopicConfig> {
    const request = { name, brokerGroups, dryRun };
    const response = await this.#call<SpreadTopicResponse__Output>('SpreadTopic', request, change);
    return topicFrom(response.topic);
  }

  async deleteTopic(name: string): Promise<void> {
    const gone = { kind: 'change', provenBy: 'TOPIC_NOT_FOUND', value: {} } as const;
    await this.#call<object>('DeleteTopic', { name }, gone);
  }

  /** @param onMissing allows a partial result; it is called with the names of any broker groups that have no leader */
  async describeTopic(name: string, onMissing?: OnMissing): Promise<TopicStatus> {
    const pendingCall = this.#callParts<DescribeTopicResponse__Output>('DescribeTopic', { name }, onMissing);
    const { topic, pending, expired, queues } = await pendingCall;
    return { config: topicFrom(topic), pending, expired, queues };
  }

  async listTopics(onMissing?: OnMissing): Promise<readonly TopicConfig[]> {
    const response = await this.#callParts<ListTopicsResponse__Output>('ListTopics', {}, onMissing);
    return response.topics.map(topicFrom);
  }

  /** Returns one broker group's message counts per topic. Fails with UNSUPPORTED if the leader is too old (data format 1). */
  async topicTotals(brokerGroup: string): Promise<readonly TopicTotal[]> {
    return (await this.#call<TopicTotalsResponse__Output>('TopicTotals', { brokerGroup })).topics;
  }

  async describeGroup(group: string, onMissing?: OnMissing): Promise<GroupStatus> {
    const pendingCall = this.#callParts<DescribeGroupResponse__Output>('DescribeGroup', { group }, onMissing);
    const { missing: _missing, ...response } = await pendingCall;
    const queues = response.queues.map(queueFrom).toSorted(byPlace);
    return { ...response, settings: settingsFrom(response.settings), queues };
  }

  async listGroups(onMissing?: OnMissing): Promise<readonly GroupSummary[]> {
    return (await this.#callParts<ListGroupsResponse__Output>('ListGroups', {}, onMissing)).groups;
  }

  async setGroup(group: string, settings: GroupSettings): Promise<void> {
    await this.#call<object>('SetGroup', { group, settings: settingsMessage(settings) }, change);
  }

  /** Changes the given settings of a consumer group, and returns all settings. A new consumer group starts from the defaults. */
  async updateGroup(group: string, change: GroupSettingsChange): Promise<GroupSettings> {
    const settings = changedSettings(await this.#settingsOf(group), change);
    await this.setGroup(group, settings);
    return settings;
  }

  /** Deletes the consumer group's settings and progress. Also succeeds if the consumer group does not exist. */
  async deleteGroup(group: string): Promise<void> {
    await this.#call<object>('DeleteGroup', { group }, change);
  }

  /**
   * Resets a consumer group's offsets. Fails with OVERLOADED or CHANGE_PENDING while a receive request or another reset is
   * running.
   */
  async resetGroup(reset: GroupReset): Promise<readonly ResetQueue[]> {
    return (await this.#call<ResetGroupResponse__Output>('ResetGroup', reset, change)).queues;
  }

  async listDeadLetters(onMissing?: OnMissing): Promise<readonly DeadLetterQueue[]> {
    return (await this.#callParts<ListDeadLettersResponse__Output>('ListDeadLetters', {}, onMissing)).queues;
  }

  /** Redrives one batch of dead letters, without retries. Fails with OVERLOADED if a consumer is receiving the same dead letters. */
  async redrive(request: RedriveRequest & { readonly brokerGroup: string }): Promise<RedriveResult> {
    return this.#call<RedriveResponse__Output>('Redrive', request, { kind: 'never' });
  }

  /** Fetches one page of search results. More results may follow even if the page has fewer than `max` messages. */
  async searchMessages(
    search: MessageSearch & { readonly after: string },
  ): Promise<SearchMessagesResponse__Output> {
    return this.#call<SearchMessagesResponse__Output>('SearchMessages', search);
  }

  async traceMessage(messageId: string, topic: string): Promise<MessageTrace> {
    return traceFrom(await this.#call<TraceMessageResponse__Output>('TraceMessage', { messageId, topic }));
  }

  /** Returns the state of the cluster as seen by the broker or NameServer that responds. */
  async clusterStatus(): Promise<ClusterView> {
    const response = await this.#call<ClusterStatusResponse__Output>('ClusterStatus', {});
    const groups = response.groups.map(({ leader, topics, format, mode, ...group }) => ({
      ...group,
      leader: leader === '' ? undefined : leader,
      topics: new Map(topics.map((topic) => [topic.name, topicFrom(topic)])),
      format: Math.max(format, dataFormats.first),
      mode: modeFrom(mode),
    }));
    return { clusterName: response.clusterName, groups };
  }

  /** Declares a broker group permanently lost, so that it is no longer reported as missing. Also succeeds for an unknown name. */
  async forgetBrokerGroup(name: string): Promise<void> {
    await this.#call<object>('ForgetBrokerGroup', { name }, change);
  }

  async setBrokerGroupMode(name: string, mode: BrokerGroupMode): Promise<void> {
    await this.#call<object>('SetBrokerGroupMode', { name, mode }, change);
  }

  async brokerGroupRemains(name: string): Promise<BrokerGroupRemains> {
    const response = await this.#call<BrokerGroupRemainsResponse__Output>('BrokerGroupRemains', { name });
    return { ...response, mode: modeFrom(response.mode) };
  }

  /** Returns a broker's status. The caller must create the client with only that broker's address. */
  async brokerStatus(): Promise<BrokerStatus> {
    const response = await this.#call<BrokerStatusResponse__Output>('BrokerStatus', {});
    const role = roles.find((known) => known === response.role);
    assert(role !== undefined, `unknown role ${response.role}`);
    return {
      ...response,
      role,
      leader: response.leader === '' ? undefined : response.leader,
      durability: response.durability === 'fsync' ? 'fsync' : 'page-cache',
      membership: memberships.find((known) => known === response.membership) ?? 'none',
      seeding: response.seeding ?? undefined,
      version: response.version === '' ? undefined : response.version,
      startedAtMs: response.startedAtMs === 0 ? undefined : response.startedAtMs,
      diskUsedPercent: response.diskUsedPercent === 0 ? undefined : response.diskUsedPercent,
      sendLatency: response.sendLatency ?? undefined,
      clients: response.clients ?? undefined,
      diagnostics: response.diagnostics ?? undefined,
    };
  }

  /** Returns a NameServer's diagnostics. The caller must create the client with only that NameServer's address. */
  async nameServerDiagnostics(): Promise<Diagnostics | undefined> {
    return (
      (await this.#call<{ diagnostics: Diagnostics | null }>('NameServerStatus', {})).diagnostics ?? undefined
    );
  }

  /** Returns a broker group's members. Like all membership calls, it fails with NOT_LEADER unless it is sent to the leader. */
  async groupMembers(group: string): Promise<GroupMembers> {
    return membersFrom(await this.#call<GroupMembersResponse__Output>('GroupMembers', { group }));
  }

  async addMember(group: string, member: { name: string; address: string }): Promise<GroupMembers> {
    return membersFrom(
      await this.#call<GroupMembersResponse__Output>('AddMember', { group, ...member }, change),
    );
  }

  async promoteMember(group: string, name: string): Promise<GroupMembers> {
    return membersFrom(
      await this.#call<GroupMembersResponse__Output>('PromoteMember', { group, name }, change),
    );
  }

  async removeMember(group: string, name: string, options: RemoveOptions): Promise<GroupMembers> {
    const gone = { kind: 'change', provenBy: 'MEMBER_NOT_FOUND', value: undefined } as const;
    const request = { group, name, ...options };
    const response = await this.#call<GroupMembersResponse__Output | undefined>(
      'RemoveMember',
      request,
      gone,
    );
    return response === undefined ? this.groupMembers(group) : membersFrom(response);
  }

  async setMemberMode(group: string, name: string, mode: MemberMode): Promise<GroupMembers> {
    return membersFrom(
      await this.#call<GroupMembersResponse__Output>('SetMemberMode', { group, name, mode }, change),
    );
  }

  async finalizeUpgrade(group: string, format: number): Promise<GroupMembers> {
    return membersFrom(
      await this.#call<GroupMembersResponse__Output>('FinalizeUpgrade', { group, format }, change),
    );
  }

  /** Previews `recoverGroup`, and reports which data the broker would keep. This client must have only that broker's address. */
  survivor(group: string, options: RecoverOptions = {}): Promise<Survivor> {
    return this.#recoverGroup({ group, dryRun: true, ...options }, { kind: 'read' });
  }

  /**
   * Makes a surviving broker the only member of its broker group, permanently. This client must have only that broker's address.
   * The call is never retried.
   */
  recoverGroup(group: string, options: RecoverOptions = {}): Promise<Survivor> {
    return this.#recoverGroup({ group, dryRun: false, ...options }, { kind: 'never' });
  }

  /**
   * Transfers a broker group's leadership and returns the new leader's name. Never retried.
   * @param target the broker that should lead; by default, the most up-to-date voter
   */
  async transferLeader(group: string, target: string | undefined): Promise<string> {
    const request = { group, target: target ?? '' };
    const response = this.#call<TransferLeaderResponse__Output>('TransferLeader', request, { kind: 'never' });
    return (await response).leader;
  }

  async listUsers(): Promise<readonly UserInfo[]> {
    const response = await this.#call<ListUsersResponse__Output>('ListUsers', {});
    return response.users.map((user) => ({ ...user, rules: user.rules.map(ruleFrom) }));
  }

  /** Creates or updates a user. If `secretKey` is omitted, an existing user keeps the current secret key. */
  async setUser(user: Omit<UserInfo, 'rules'> & { readonly secretKey?: string | undefined }): Promise<void> {
    await this.#call<object>('SetUser', { ...user, secretKey: user.secretKey ?? '' }, change);
  }

  async deleteUser(name: string): Promise<void> {
    await this.#call<object>('DeleteUser', { name }, change);
  }

  async setRule(user: string, rule: AccessRule): Promise<void> {
    await this.#call<object>('SetRule', { user, rule }, change);
  }

  async deleteRule(user: string, rule: RuleKey): Promise<void> {
    await this.#call<object>('DeleteRule', { user, rule }, change);
  }

  /** Reads a queue from `offset` onward. A follower may serve the read. Returns an empty array at the end of the queue. */
  async readQueue(
    topic: string,
    queueId: number,
    range: { offset: number; maxMessages: number },
  ): Promise<readonly StoredMessage[]> {
    const response = await this.#call<ReadQueueResponse__Output>('ReadQueue', { topic, queueId, ...range });
    return response.records.map(storedMessage);
  }

  /** Returns where a broker group's log starts and ends, for a backup. The caller must send this call to the leader. */
  logExtent(group: string): Promise<LogExtent> {
    return this.#call<DescribeLogResponse__Output>('DescribeLog', { group });
  }

  /** Reads bytes of a broker's log or state snapshot. The caller must create the client with only that broker's address. */
  async readLog(group: string, part: LogPart): Promise<Buffer> {
    return (await this.#call<ReadLogResponse__Output>('ReadLog', { group, ...part })).data;
  }

  [Symbol.dispose](): void {
    this.#calls[Symbol.dispose]();
  }

  async #callParts<Res extends { readonly missing: readonly string[] }>(
    name: AdminMethodName,
    request: object,
    onMissing: OnMissing | undefined,
  ): Promise<Res> {
    const response = await this.#call<Res>(name, { ...request, partial: onMissing !== undefined });
    if (response.missing.length > 0) onMissing?.(response.missing);
    return response;
  }

  async #settingsOf(group: string): Promise<GroupSettings> {
    const request = { group, settingsOnly: true };
    try {
      return settingsFrom(
        (await this.#call<DescribeGroupResponse__Output>('DescribeGroup', request)).settings,
      );
    } catch (error) {
      // Older brokers ignore `settingsOnly`, and fail if the consumer group does not exist.
      if (FlotillaError.is(error, 'GROUP_NOT_FOUND')) return defaultGroupSettings;
      throw error;
    }
  }

  async #recoverGroup(
    request: RecoverOptions & { group: string; dryRun: boolean },
    retryContext: RetryContext<RecoverGroupResponse__Output>,
  ): Promise<Survivor> {
    const response = await this.#call('RecoverGroup', request, retryContext);
    const { newestMs, obstacle } = response;
    return { ...response, newestMs: newestMs || undefined, obstacle: obstacle || undefined };
  }

  async #call<Res>(
    name: AdminMethodName,
    message: object,
    retryContext: RetryContext<Res> = { kind: 'read' },
  ): Promise<Res> {
    const request = encodeAdminRequest(name, message);
    return this.#calls.run({ method: adminMethod<Res>(name), request, retryContext });
  }
}

const change = { kind: 'change' } as const;
const memberships = ['voter', 'learner', 'none', 'removed', 'retired'] as const;
const roles = ['follower', 'preCandidate', 'candidate', 'leader'] as const;

/** Orders queues by topic and queue id. Sorting is needed because broker groups report their queues in any order. */
function byPlace(a: GroupStatus['queues'][number], b: GroupStatus['queues'][number]): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.queueId - b.queueId;
}
