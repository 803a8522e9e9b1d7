import { performance } from 'node:perf_hooks';
import { isDate } from 'node:util/types';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { didYouMean } from '../../errors/nearest.ts';
import type { BrokerStatus } from '../../model/brokers.ts';
import type { ClusterView } from '../../model/cluster.ts';
import type { DeadLetterQueue } from '../../model/dead-letters.ts';
import type { GroupSettings, GroupStatus, GroupSummary, ResetQueue } from '../../model/groups.ts';
import type { History, HistoryQuery } from '../../model/history.ts';
import type { MessageTrace } from '../../model/message/message-trace.ts';
import { type TopicConfig, type TopicStatus, type TopicUpdate } from '../../model/topics.ts';
import { keyIn } from '../../model/resource-key.ts';
import { callOptions } from '../arguments/rules.ts';
import { expect, named, optional } from '../arguments/expect.ts';
import type { CallOptions, PartialOptions } from '../arguments/options.ts';
import type { Session } from '../wire/session.ts';
import { defaultTimeoutMs } from '../wire/retry.ts';
import type { Admin } from './admin.ts';
import type { HealthOptions, MemberOptions, Finding } from './types/cluster.ts';
import type { GroupUpdate, ResetGroup } from './types/consumer-groups.ts';
import type { Redrive, Redriven, DeadLetters, ReadDeadLetters, RedriveOne } from './types/dead-letters.ts';
import type {
  InTopic,
  DelayedMessages,
  FindMessages,
  FoundMessage,
  FoundMessages,
  ListDelayed,
} from './types/messages.ts';
import type { NewTopic, WithRates, SpreadTopic } from './types/topics.ts';
import type { AdminClient } from './admin-client.ts';
import { AdminConnections } from './admin-connections.ts';
import { policyOf } from './retry-list.ts';
import * as rules from './arguments.ts';
import { Histories } from '../reader/histories.ts';
import { readable } from '../reader/listing.ts';
import { ReaderSource } from '../reader/source.ts';
import { countBefore, startOffsets } from '../reader/start.ts';
import { sleep } from '../../net/aborts.ts';
import { readAuditLog } from './audit.ts';
import { balancer } from './balance.ts';
import { BrokerGroupClient } from './broker-group.ts';
import { askerOf, healthOf } from './cluster-findings.ts';
import { readDeadLetters, redriveOne } from './dead-letters.ts';
import { clusterHistory } from './history.ts';
import { findMessages, firstWithId, listDelayed, type MessageSource } from './message-search.ts';
import { membersOf } from './members.ts';
import { mqttOf } from './mqtt.ts';
import { discardDeadLetters, pendingQueues, purgeGroup } from './purge.ts';
import { retryGroup } from './retry-group.ts';
import { emitAudienceWarning, redriveAll, redriveResult, type RedriveCounts } from './redrive.ts';
import { inventoryOf } from './inventory.ts';
import { quotasOf } from './quotas.ts';
import { usersOf } from './users.ts';
import { whoami } from './whoami.ts';
import { brokerGroupsOf } from './whole-groups.ts';

/** Implements `flotilla.admin`. */
export class SdkAdmin implements Admin, Disposable {
  readonly #session: Session;
  readonly #connections: AdminConnections;

  constructor(session: Session) {
    this.#session = session;
    this.#connections = new AdminConnections(session);
  }

  async createTopic(topic: WithRates<NewTopic>, options?: CallOptions): Promise<TopicConfig> {
    expect('topic', topic, rules.newTopic);
    const groups = rules.groupsOf(topic.brokerGroups ?? []);
    return this.#call(options, (client) =>
      client.createTopic({ ...rules.topicValuesOf(topic), name: this.key(topic.name) }, groups),
    );
  }

  async updateTopic(change: WithRates<TopicUpdate>, options?: CallOptions): Promise<TopicConfig> {
    expect('change', change, rules.topicUpdate);
    return this.#call(options, (client) =>
      client.updateTopic({ ...rules.topicValuesOf(change), name: this.key(change.name) }),
    );
  }

  async spreadTopic(spread: SpreadTopic, options?: CallOptions): Promise<TopicConfig> {
    expect('spread', spread, rules.topicSpread);
    const { name, brokerGroups, dryRun = false, force = false } = spread;
    return this.#call(options, (client) =>
      client.spreadTopic(this.key(name), rules.groupsOf(brokerGroups), dryRun, force ? 'force' : undefined),
    );
  }

  readonly balance: Admin['balance'] = balancer((options, use) => this.#call(options, use));

  async deleteTopic(name: string, options?: CallOptions): Promise<void> {
    expect('name', name, named('a topic'));
    await this.#call(options, (client) => client.deleteTopic(this.key(name)));
  }

  async topic(name: string, options?: PartialOptions): Promise<TopicStatus> {
    expect('name', name, named('a topic'));
    return this.#callPartial(options, (client, onMissing) => client.describeTopic(this.key(name), onMissing));
  }

  async queuesSince(name: string, sinceMs: number, options: CallOptions): Promise<TopicStatus['queues']> {
    return (await this.#call(options, (client) => client.call('DescribeTopic', { name, sinceMs }))).since;
  }

  async countMessagesBefore(topic: string, time: Date, options: CallOptions = {}): Promise<number> {
    expect('topic', topic, named('a topic'));
    using source = new ReaderSource(this.#session, this, this.key(topic));
    return await countBefore(source, time, options);
  }

  topics(options?: PartialOptions): Promise<readonly TopicConfig[]> {
    return this.#callPartial(options, (client, onMissing) => client.listTopics(onMissing));
  }

  async group(name: string, options?: PartialOptions): Promise<GroupStatus> {
    expect('name', name, named('a consumer group'));
    return this.#callPartial(options, (client, onMissing) => client.describeGroup(this.key(name), onMissing));
  }

  groups(options?: PartialOptions): Promise<readonly GroupSummary[]> {
    return this.#callPartial(options, (client, onMissing) => client.listGroups(onMissing));
  }

  async updateGroup(change: GroupUpdate, options?: CallOptions): Promise<GroupSettings> {
    expect('change', change, rules.groupUpdate);
    const name = 'name' in change ? change.name : change.group;
    return this.#call(options, (client) =>
      client.updateGroup(this.key(name), { ...change, retry: policyOf(change.retry) }),
    );
  }

  async deleteGroup(name: string, options: InTopic = {}): Promise<void> {
    expect('name', name, named('a consumer group'));
    expect('options', options, rules.inTopic);
    const topic = options.topic === undefined ? undefined : this.key(options.topic);
    await this.#call(options, (client) => client.deleteGroup(this.key(name), topic));
  }

  async resetGroup(params: ResetGroup, options: CallOptions = {}): Promise<readonly ResetQueue[]> {
    expect('reset', params, rules.groupReset);
    expect('options', options, callOptions);
    const { group, topic, to, create = false, dryRun = false } = params;
    if (!create) await this.#requireGroup(group, options);
    using source = new ReaderSource(this.#session, this, this.key(topic));
    const all = readable(await source.queues(options));
    const given = typeof to === 'string' || isDate(to) ? undefined : to;
    const queues =
      given === undefined
        ? all
        : all.filter((queue) => given.some((position) => position.queueId === queue.queueId));
    if (given?.some(({ history }) => history !== undefined) === true)
      await new Histories(source.topic, given).probe(source, queues, options);
    const offsets = await startOffsets(source, queues, { from: to, options });
    const positions = queues.map(({ queueId }, at) => ({ queueId, queueOffset: offsets[at] ?? 0 }));
    const reset = { group: this.key(group), topic: source.topic, positions, dryRun };
    return await this.#call(options, (client) => client.resetGroup(reset));
  }

  readonly purgeGroup: Admin['purgeGroup'] = async (purge, options) => {
    expect('purge', purge, rules.groupPurge);
    const topic = purge.topic === undefined ? undefined : this.key(purge.topic);
    return this.#call(options, (client) =>
      purgeGroup(client, { ...purge, group: this.key(purge.group), topic }),
    );
  };

  readonly retryGroup: Admin['retryGroup'] = async (retry, options) => {
    expect('retry', retry, rules.groupRetry);
    const topic = retry.topic === undefined ? undefined : this.key(retry.topic);
    return this.#call(options, (client) =>
      retryGroup(client, { ...retry, group: this.key(retry.group), topic }),
    );
  };

  readonly removeExpiredFilters: Admin['removeExpiredFilters'] = async (removal, options) => {
    expect('removal', removal, rules.filterRemoval);
    const keys = { group: this.key(removal.group), topic: this.key(removal.topic) };
    return this.#call(options, (client) => client.removeExpiredFilters({ ...removal, ...keys }));
  };

  readonly discardDeadLetters: Admin['discardDeadLetters'] = async (name, options) => {
    expect('group', name, named('a consumer group'));
    const group = this.key(name);
    return this.#call(options, async (client) =>
      discardDeadLetters(client, group, await pendingQueues(client, group)),
    );
  };

  async deadLetters(group?: string, options?: PartialOptions): Promise<readonly DeadLetterQueue[]> {
    expect('group', group, optional(named('a consumer group')));
    const queues = await this.#callPartial(options, (client, onMissing) => client.listDeadLetters(onMissing));
    return group === undefined ? queues : queues.filter((queue) => queue.group === this.key(group));
  }

  async readDeadLetters(request: ReadDeadLetters, options?: CallOptions): Promise<DeadLetters> {
    expect('request', request, rules.readDeadLettersRequest);
    return this.#call(options, (client) =>
      readDeadLetters(client, { ...request, group: this.key(request.group) }),
    );
  }

  async redriveOne(request: RedriveOne, options?: CallOptions): Promise<void> {
    expect('request', request, rules.redriveOneRequest);
    const { group, to } = request;
    const keyed = { ...request, group: this.key(group), to: to === undefined ? to : this.key(to) };
    const limits = { timeoutMs: options?.timeoutMs ?? defaultTimeoutMs, signal: options?.signal };
    const warning = await this.#call(options, (client) => redriveOne(client, keyed, limits));
    emitAudienceWarning(warning);
  }

  async redrive(params: Redrive, options: CallOptions = {}): Promise<Redriven> {
    expect('request', params, rules.redriveRequest);
    expect('options', options, callOptions);
    const {
      group,
      to,
      allGroups,
      max: limit = Infinity,
      perSecond: rate = Infinity,
      dryRun = false,
    } = params;
    const { signal = this.signal, timeoutMs = defaultTimeoutMs } = options;
    const missing: string[] = [];
    const onMissing = (names: readonly string[]): void => void missing.push(...names);
    const queues = await this.deadLetters(group, { ...options, onMissing });
    if (queues.length === 0 && missing.length > 0)
      throw new FlotillaError('NO_LEADER', `broker group ${missing.join(', ')} has no leader`);
    if (queues.length === 0)
      throw new FlotillaError(
        'GROUP_NOT_FOUND',
        `consumer group ${group} has no dead-letter topic, or you have no access to it`,
      );
    const counts: RedriveCounts = { moved: 0, skipped: 0, problem: '', unsure: false };
    const plan = { queues, to: to === undefined ? '' : this.key(to), allGroups, limit, rate, dryRun };
    await redriveAll(plan, counts, {
      admin: { redrive: (request) => this.#call({ timeoutMs }, (client) => client.redrive(request)) },
      signal,
      nowMs: () => performance.now(),
      pause: (ms) => sleep(ms, signal),
      onProgress: () => undefined,
      timeoutMs: timeoutMs,
    });
    if (!dryRun) emitAudienceWarning(counts.warning);
    return redriveResult(counts, missing);
  }

  async message(id: string, options: InTopic = {}): Promise<FoundMessage> {
    expect('id', id, named('a message'));
    expect('options', options, rules.inTopic);
    return firstWithId(id, this.#topicOf(options), this.#messageSource(options));
  }

  async messages(search: FindMessages, options: CallOptions = {}): Promise<FoundMessages> {
    expect('search', search, rules.findMessages);
    expect('options', options, callOptions);
    return findMessages({ ...search, topic: this.key(search.topic) }, this.#messageSource(options));
  }

  async delayedMessages(listing: ListDelayed, options: CallOptions = {}): Promise<DelayedMessages> {
    expect('listing', listing, rules.listDelayed);
    expect('options', options, callOptions);
    return listDelayed({ ...listing, topic: this.key(listing.topic) }, this.#messageSource(options));
  }

  async messageTrace(id: string, options: InTopic = {}): Promise<MessageTrace> {
    expect('id', id, named('a message'));
    expect('options', options, rules.inTopic);
    const topic = this.#topicOf(options);
    const trace = await this.#call(options, (client) => client.traceMessage(id, topic));
    if (trace.steps.length + trace.gaps.length > 0) return trace;
    throw new FlotillaError('MESSAGE_NOT_FOUND', `no stored message has the id ${id}`);
  }

  /** Returns the `topic` option prefixed with the client's namespace, or '' (meaning all topics) if the option is not set. */
  #topicOf({ topic }: InTopic): string {
    return topic === undefined ? '' : this.key(topic);
  }

  #messageSource(options: CallOptions): MessageSource {
    const { timeoutMs = defaultTimeoutMs } = options;
    return {
      untilMs: performance.now() + timeoutMs,
      call: (request) => this.#call(options, request),
    };
  }

  cluster(options?: CallOptions): Promise<ClusterView> {
    return this.#call(options, (client) => client.clusterStatus());
  }

  async forgetBrokerGroup(name: string, options?: CallOptions): Promise<void> {
    expect('name', name, named('a broker group'));
    await this.#call(options, (client) => client.forgetBrokerGroup(name));
  }

  async broker(name: string, options: CallOptions = {}): Promise<BrokerStatus> {
    expect('name', name, named('a broker'));
    const { groups } = await this.cluster(options);
    const broker = groups.flatMap(({ brokers }) => brokers).find((known) => known.name === name);
    if (broker === undefined) throw new FlotillaError('MEMBER_NOT_FOUND', `no broker "${name}" is known`);
    const client = await this.open([broker.clientAddress]);
    using limits = this.#connections.limits(options);
    try {
      return await client.within(limits).brokerStatus();
    } finally {
      this.release(client);
    }
  }

  async health(options: HealthOptions = {}): Promise<readonly Finding[]> {
    expect('options', options, rules.healthOptions);
    return healthOf(this, options);
  }

  readonly #inventory = inventoryOf(this);
  readonly clients: Admin['clients'] = (...args) => this.#inventory.clients(...args);
  readonly disconnect: Admin['disconnect'] = (...args) => this.#inventory.disconnect(...args);
  readonly topicSizes: Admin['topicSizes'] = (...args) => this.#inventory.topicSizes(...args);
  readonly brokerConfigs: Admin['brokerConfigs'] = (...args) => this.#inventory.brokerConfigs(...args);

  async history(query: HistoryQuery = {}, options: CallOptions = {}): Promise<History> {
    expect('query', query, rules.historyQuery);
    const [topic, group] = [query.topic, query.group].map((name) =>
      name === undefined ? undefined : this.key(name),
    );
    const view = await this.cluster(options);
    const history = clusterHistory(view, askerOf(this, options), {
      topic,
      group,
      sinceMs: query.sinceMs,
    });
    // An aborted call must not look like brokers that did not respond.
    return history.finally(() => options.signal?.throwIfAborted());
  }

  readonly brokerGroups = brokerGroupsOf((options, use) => this.#call(options, use));
  readonly members = membersOf((options, use) => this.#callGroup(options, use));
  readonly auditLog: Admin['auditLog'] = (filter = {}, options = {}) =>
    this.#callPartial(options, (client, onMissing) => readAuditLog(client, filter, onMissing));
  readonly whoami: Admin['whoami'] = (options) => this.#call(options, whoami);
  readonly mqtt = mqttOf((options, use) => this.#call(options, use));
  readonly quotas = quotasOf(
    (options, use) => this.#call(options, use),
    (options, use) => this.#callPartial(options, use),
  );
  readonly users = usersOf((options, use) => this.#call(options, use));

  /** A signal that aborts when the SDK client is closed. */
  get signal(): AbortSignal {
    return this.#connections.signal;
  }

  open(addresses: readonly string[]): Promise<AdminClient> {
    return this.#connections.open(addresses);
  }

  release(client: AdminClient): void {
    this.#connections.release(client);
  }

  [Symbol.dispose](): void {
    this.#connections[Symbol.dispose]();
  }

  /** Prefixes a topic or consumer group name with the client's namespace, unless the name already includes a namespace. */
  key(name: string): string {
    return keyIn(this.#session.namespace, name);
  }

  async #call<T>(options: CallOptions = {}, use: (client: AdminClient) => Promise<T>): Promise<T> {
    expect('options', options, rules.adminOptions);
    using limits = this.#connections.limits(options);
    return await this.#connections.useAuthenticated(limits, use);
  }

  async #requireGroup(name: string, limits: CallOptions): Promise<void> {
    // Accept a partial result, because it is enough that one broker group reports the consumer group.
    const options = { ...limits, onMissing: () => undefined };
    try {
      await this.group(name, options);
    } catch (error) {
      if (!FlotillaError.is(error, 'GROUP_NOT_FOUND')) throw error;
      const groups = (await this.groups(options)).map(({ group }) => group);
      const text = `consumer group ${name} does not exist (set the option \`create\` to create it)`;
      throw new FlotillaError('GROUP_NOT_FOUND', `${text}${didYouMean(this.key(name), groups)}`);
    }
  }

  async #callPartial<T>(
    options: PartialOptions = {},
    use: (client: AdminClient, onMissing: PartialOptions['onMissing']) => Promise<T>,
  ): Promise<T> {
    expect('options', options, rules.partialOptions);
    const { onMissing, ...limits } = options;
    return this.#call(limits, (client) => use(client, onMissing));
  }

  async #callGroup<T>(
    options: MemberOptions = {},
    use: (group: BrokerGroupClient) => Promise<T>,
  ): Promise<T> {
    expect('options', options, rules.memberOptions);
    const name = options.brokerGroup ?? (await this.#onlyGroup(options));
    const { AdminClient: Client } = await import('./admin-client.ts');
    using limits = this.#connections.limits(options);
    const [{ addresses, fallbacks }, { identity: dialer }] = [this.#connections, this.#session];
    using group = new BrokerGroupClient({
      name,
      open: (address) =>
        new Client({
          ...(address === undefined
            ? { addresses, fallbacks }
            : { addresses: [address], relays: this.#session.addresses }),
          dialer,
          ...limits,
        }),
      ...limits,
    });
    return await use(group);
  }

  async #onlyGroup(options: CallOptions): Promise<string> {
    const names = (await this.cluster(options)).groups.map(({ name }) => name);
    if (names[0] === undefined) throw new FlotillaError('NO_LEADER', 'no broker group is known');
    if (names.length === 1) return names[0];
    const advice = `set the option brokerGroup to one of: ${names.join(', ')}`;
    throw new FlotillaError('INVALID_ARGUMENT', `the cluster has several broker groups; ${advice}`);
  }
}
