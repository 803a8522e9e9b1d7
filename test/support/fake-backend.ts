import { noRetries, type RetryStep } from '../../src/model/retries.ts';
import { done, refused, type Outcome } from '../../src/errors/outcome.ts';
import type { ClusterBackend } from '../../src/gateway/backend.ts';
import type { CallLimits } from '../../src/gateway/call-limits.ts';
import type { Operation, Placed } from '../../src/gateway/operations/operation.ts';
import { laterHandle } from '../../src/proto/consume/method.ts';
import { systemClock, type Clock } from '../../src/runtime/clock.ts';
import { noUsage, type PrefixQuota } from '../../src/model/prefix-quotas.ts';
import { PrefixQuotaTable, quotaRecordOf } from '../../src/store/settings/prefix-quotas.ts';
import { AccessTable } from '../../src/store/settings/access.ts';
import type { AccessChange } from '../../src/store/settings/access-codec.ts';
import type { GroupChange } from '../../src/store/settings/group-settings.ts';
import { GroupTable } from '../../src/store/settings/groups.ts';
import type {
  AccessSnapshot,
  AckEntry,
  AckResult,
  CheckedEntry,
  DeadLetterRequest,
  Delivery,
  EndTransactionRequest,
  PollChecksRequest,
  ReadMessagesRequest,
  ReadMessagesResult,
  RecallRequest,
  ReceiveRequest,
  SendRequest,
  SendResult,
  TransactionCheck,
} from '../../src/store/api.ts';
import type { QueueImport } from '../../src/store/leader/classic/imports.ts';
import { checkMessages } from '../../src/store/leader/send/send-checks.ts';
import { asSingleMessages } from '../../src/store/messages/packed-message.ts';
import { isPack } from '../../src/model/message/pack/layout.ts';
import { TopicState } from '../../src/store/topics/topics.ts';
import { messageRecord } from '../../src/model/message/message-record.ts';
import { FakeLeases } from './fake-leases.ts';
import { readStored } from './fake-reads.ts';
import { ParkedCalls } from './parked-calls.ts';
import { giveBackRun } from '../../src/gateway/operations/give-back-run.ts';
import type { BrokerInfo, ClusterView } from '../../src/model/cluster.ts';
import type {
  GroupReset,
  GroupSettings,
  GroupStatus,
  GroupSummary,
  ResetQueue,
} from '../../src/model/groups.ts';
import type { DeadLetterQueue, RedriveRequest, RedriveResult } from '../../src/model/dead-letters.ts';
import type { FoundRecords, ScannedRecords } from '../../src/model/message/message-search.ts';
import { nothingLeft } from './remains.ts';
import type { MessageTrace } from '../../src/model/message/message-trace.ts';
import { writeU64 } from '../../src/bytes/u64.ts';
import {
  changedTopic,
  type TopicConfig,
  type TopicStatus,
  type TopicUpdate,
} from '../../src/model/topics.ts';

type Failing =
  | 'lookupTopic'
  | 'groupSettings'
  | 'send'
  | 'receive'
  | 'ack'
  | 'changeInvisible'
  | 'recall'
  | 'endTransaction'
  | 'pollChecks';
type FakeBroker = Pick<BrokerInfo, 'name' | 'live' | 'drained'> & { readonly address: string };

/** An in-memory cluster with one broker group and one leader. Add an entry to `failures` to make an operation fail. */
export class FakeBackend implements ClusterBackend {
  readonly clock: Clock;
  readonly topics = new Map<string, TopicConfig>();
  readonly access = new AccessTable();
  readonly groups = new GroupTable();
  readonly prefixQuotas = new PrefixQuotaTable();
  /** The stored records by topic, in send order. */
  readonly stored = new Map<string, Buffer[]>();
  readonly failures = new Map<Failing, Outcome<never>>();
  /** Every request that reached the backend, for assertions. */
  readonly received: ReceiveRequest[] = [];
  readonly recalls: RecallRequest[] = [];
  readonly alive: string[] = [];
  readonly gone: string[] = [];
  readonly cutOff: string[] = [];
  readonly cutOffAgesMs: number[] = [];
  readonly disconnected: string[] = [];
  brokers: readonly FakeBroker[];
  found: FoundRecords['found'] = [];
  trace: MessageTrace = { steps: [], consumption: [], gaps: [] };
  /** If false, the view omits topics, so only a lookup finds them. */
  topicsInView = true;
  /** The data format that the view reports. @default none */
  reportedFormat: number | undefined;
  get parked(): number {
    return this.#calls.count;
  }
  readonly #leases = new FakeLeases();
  readonly #calls: ParkedCalls;
  #nextQueue = 0;

  constructor(brokers: readonly FakeBroker[], clock = systemClock) {
    this.clock = clock;
    this.#calls = new ParkedCalls(clock);
    this.brokers = brokers;
  }

  addTopic(name: string, settings: Partial<TopicConfig> = {}): TopicConfig {
    const config: TopicConfig = { name, type: 'NORMAL', queues: 4, permission: 'READ_WRITE', ...settings };
    this.topics.set(name, config);
    return config;
  }

  storedIn(topic: string): readonly Buffer[] {
    return this.stored.get(topic) ?? [];
  }

  get view(): ClusterView {
    const brokers = this.brokers.map(({ address, ...rest }) => ({
      ...rest,
      clientAddress: address,
      peerAddress: address,
    }));
    const topics = this.topicsInView ? this.topics : new Map<string, TopicConfig>();
    const group = { name: 'g0', term: 1, leader: brokers[0]?.name, brokers, topics };
    const format = this.reportedFormat;
    return { clusterName: 'test', groups: [format === undefined ? group : { ...group, format }] };
  }

  /** Dispatches the operation to the method with the same name. */
  call<Req, Res>({ name }: Operation<Req, Res>, request: Req, limits: CallLimits): Promise<Outcome<Res>> {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- it has the types of the operation
    const methods = this as unknown as Partial<
      Record<string, (request: Req, limits: CallLimits) => Promise<Outcome<Res>>>
    >;
    return methods[name]?.(request, limits) ?? Promise.reject(new Error(`the fake has no ${name}`));
  }

  /** The fake keeps no change ids, like a leader of an older release. */
  describeChange(): Promise<Outcome<never>> {
    return Promise.resolve(refused('UNSUPPORTED', 'the fake keeps no change ids'));
  }

  changedHosts(): Promise<Outcome<never>> {
    return this.describeChange();
  }

  finishChange(): Promise<Outcome<never>> {
    return this.describeChange();
  }

  retryGroup(): Promise<Outcome<RetryStep>> {
    return Promise.resolve(done({ ...noRetries, remaining: [] }));
  }

  removeExpiredFilters(): Promise<Outcome<readonly never[]>> {
    return Promise.resolve(done([]));
  }

  lookupTopic(topic: string): Promise<Outcome<TopicConfig | undefined>> {
    return Promise.resolve(this.failures.get('lookupTopic') ?? done(this.topics.get(topic)));
  }

  /** Stores a pack as individual, consecutive messages in one queue, like a broker group whose data format predates packs. */
  send(sent: SendRequest): Promise<Outcome<SendResult>> {
    const failure = this.failures.get('send');
    if (failure !== undefined) return Promise.resolve(failure);
    const config = this.topics.get(sent.topic);
    if (config === undefined) return Promise.resolve(refused('TOPIC_NOT_FOUND', `no topic ${sent.topic}`));
    const problem = checkMessages(sent, new TopicState(config));
    if (problem !== undefined) return Promise.resolve(problem);
    const wasPack = isPack(sent.records);
    const group = wasPack ? asSingleMessages(sent) : sent;
    const result = { queueIds: [] as number[], queueOffsets: [] as number[] };
    const list = this.stored.get(group.topic) ?? [];
    this.stored.set(group.topic, list);
    for (let at = 0; at < group.records.length;) {
      const bytes = group.records.readUInt32LE(at);
      const record = Buffer.from(group.records.subarray(at, at + bytes));
      const queueId = this.#nextQueue % config.queues;
      if (!wasPack) this.#nextQueue += 1;
      const offset = list.filter((other) => other.readUInt32LE(messageRecord.queueId) === queueId).length;
      record.writeUInt32LE(queueId, messageRecord.queueId);
      record.writeUInt32LE(offset, messageRecord.queueOffset);
      writeU64(record, messageRecord.storeTimestamp, Date.now());
      list.push(record);
      result.queueIds.push(queueId);
      result.queueOffsets.push(offset);
      at += bytes;
    }
    if (wasPack) this.#nextQueue += 1;
    this.#calls.wake();
    return Promise.resolve(done(result));
  }

  async receive(request: ReceiveRequest, limits: CallLimits): Promise<Outcome<readonly Delivery[]>> {
    this.received.push(request);
    const failure = this.failures.get('receive');
    if (failure !== undefined) return failure;
    const read = (): Delivery[] => this.#leases.take(this.storedIn(request.topic), request);
    return done(
      await this.#calls.poll(request.pollMs, limits.signal, { read, isFound: ({ length }) => length > 0 }),
    );
  }

  async readMessages(
    request: ReadMessagesRequest,
    { signal }: CallLimits,
  ): Promise<Outcome<ReadMessagesResult>> {
    const queues = this.topics.get(request.topic)?.queues;
    if (queues === undefined) return refused('TOPIC_NOT_FOUND', request.topic);
    const read = (): ReadMessagesResult => ({ ...readStored(this.storedIn(request.topic), request), queues });
    return done(
      await this.#calls.poll(request.pollMs, signal, { read, isFound: ({ records }) => records.length > 0 }),
    );
  }

  /** The fake cannot store atomically, so it behaves like a broker group whose data format predates commits. */
  commit(): Promise<Outcome<null>> {
    return Promise.resolve(refused('UNSUPPORTED', 'the fake does not support commits'));
  }

  ack(request: { group: string; topic: string; entries: readonly AckEntry[] }): Promise<Outcome<AckResult>> {
    const failure = this.failures.get('ack');
    if (failure !== undefined) return Promise.resolve(failure);
    return Promise.resolve(
      done(
        request.entries.flatMap(({ handle, count = 1 }) =>
          Array.from({ length: count }, (_, index) => {
            const lease = this.#leases.find(laterHandle(handle, index));
            if (lease === undefined) return 'invalid';
            lease.acked = true;
            return 'ok';
          }),
        ),
      ),
    );
  }

  readonly deadLetters: DeadLetterRequest[] = [];
  deadLetter(request: DeadLetterRequest): Promise<Outcome<null>> {
    this.deadLetters.push(request);
    const lease = this.#leases.find(request.handle);
    if (lease === undefined) return Promise.resolve(refused('RECEIPT_INVALID', 'no such lease'));
    lease.acked = true;
    return Promise.resolve(done(null));
  }

  giveBack<Req, Res>(operation: Operation<Req, Res>, request: Req, result: Res): void {
    for (const run of operation.giveBack?.(request, result) ?? [])
      void giveBackRun(this, run, { deadlineMs: Infinity, signal: new AbortController().signal });
  }

  /** Refuses the request, like an older leader that cannot give back leases in a batch. */
  giveBackLeases(): Promise<Outcome<never>> {
    return Promise.resolve(refused('UNSUPPORTED', 'one by one'));
  }

  giveBackBatch(): Promise<Outcome<never>> {
    return this.giveBackLeases();
  }

  changeInvisible(request: { handle: string; invisibleMs: number }): Promise<Outcome<string>> {
    const failure = this.failures.get('changeInvisible');
    if (failure !== undefined) return Promise.resolve(failure);
    const lease = this.#leases.find(request.handle);
    if (lease === undefined) return Promise.resolve(refused('RECEIPT_INVALID', 'no such lease'));
    lease.handle = this.#leases.newHandle();
    lease.visibleAtMs = Date.now() + request.invisibleMs;
    this.#calls.wake();
    return Promise.resolve(done(lease.handle));
  }
  recall(request: RecallRequest): Promise<Outcome<null>> {
    this.recalls.push(request);
    return Promise.resolve(this.failures.get('recall') ?? done(null));
  }

  importToQueue({ offset, count }: QueueImport): Promise<Outcome<number>> {
    return Promise.resolve(done(offset + count));
  }

  storeRetry(): Promise<Outcome<null>> {
    return Promise.resolve(done(null));
  }

  readonly ends: EndTransactionRequest[] = [];
  endTransaction(request: EndTransactionRequest): Promise<Outcome<null>> {
    this.ends.push(request);
    return Promise.resolve(this.failures.get('endTransaction') ?? done(null));
  }

  /** Transaction checks that the next poll returns. */
  readonly checks: TransactionCheck[] = [];
  readonly checkPolls: { readonly group: string; readonly topics: readonly string[] }[] = [];
  async pollChecks(
    { brokerGroup: group, topics, pollMs }: Placed<PollChecksRequest>,
    { signal }: CallLimits,
  ): Promise<Outcome<readonly TransactionCheck[]>> {
    this.checkPolls.push({ group, topics });
    const failure = this.failures.get('pollChecks');
    if (failure !== undefined) return failure;
    const end = this.clock.monotonicMs() + pollMs;
    while (this.checks.length === 0 && !signal.aborted && this.clock.monotonicMs() < end)
      await this.#calls.wait(20, signal);
    return done(signal.aborted ? [] : this.checks.splice(0));
  }
  readonly noted: CheckedEntry[] = [];
  noteChecks({ entries }: { readonly entries: readonly CheckedEntry[] }): Promise<Outcome<null>> {
    this.noted.push(...entries);
    return Promise.resolve(done(null));
  }

  createTopic(config: TopicConfig): Promise<Outcome<TopicConfig>> {
    return Promise.resolve(done(this.addTopic(config.name, config)));
  }
  updateTopic(update: TopicUpdate): Promise<Outcome<TopicConfig>> {
    const config = this.topics.get(update.name);
    if (config === undefined) return Promise.resolve(refused('TOPIC_NOT_FOUND', update.name));
    return Promise.resolve(done(this.addTopic(config.name, changedTopic(config, update))));
  }
  spreadTopic({ topic: name }: { readonly topic: string }): Promise<Outcome<TopicConfig>> {
    return this.updateTopic({ name });
  }
  deleteTopic(name: string): Promise<Outcome<null>> {
    this.topics.delete(name);
    return Promise.resolve(done(null));
  }
  describeTopic(name: string): Promise<Outcome<TopicStatus>> {
    const config = this.topics.get(name);
    if (config === undefined) return Promise.resolve(refused('TOPIC_NOT_FOUND', name));
    return Promise.resolve(done({ config, pending: 0, expired: 0, queues: [] }));
  }
  listTopics(): Promise<Outcome<readonly TopicConfig[]>> {
    return Promise.resolve(done([...this.topics.values()]));
  }
  topicTotals = (): Promise<Outcome<readonly object[]>> => Promise.resolve(done([]));
  readonly describeQueues = (): Promise<unknown> => Promise.resolve(done([]));
  describeGroup(group: string): Promise<Outcome<GroupStatus>> {
    return Promise.resolve(
      done({ group, settings: this.groups.settings(group), queues: [], subscriptions: [] }),
    );
  }
  groupSettings(group: string): Promise<Outcome<GroupSettings>> {
    return Promise.resolve(this.failures.get('groupSettings') ?? done(this.groups.settings(group)));
  }
  changeGroup(change: GroupChange): Promise<Outcome<null>> {
    this.groups.apply(change);
    return Promise.resolve(done(null));
  }
  /** Echoes the requested positions without moving any offsets. */
  resetGroup({ positions }: GroupReset): Promise<Outcome<readonly ResetQueue[]>> {
    return Promise.resolve(
      done(positions.map(({ queueId, queueOffset }) => ({ queueId, before: 0, after: queueOffset }))),
    );
  }
  listGroups(): Promise<Outcome<readonly GroupSummary[]>> {
    const groups = [...this.groups.configured.keys()];
    return Promise.resolve(
      done(groups.map((group) => ({ group, configured: true, topics: 0, lag: 0, leased: 0 }))),
    );
  }
  letters: readonly DeadLetterQueue[] = [];
  readonly listDeadLetters = (): Promise<Outcome<readonly DeadLetterQueue[]>> =>
    Promise.resolve(done(this.letters));
  readonly redrives: Placed<RedriveRequest>[] = [];
  redrive(request: Placed<RedriveRequest>): Promise<Outcome<RedriveResult>> {
    this.redrives.push(request);
    return Promise.resolve(
      done({ moved: 1, skipped: 0, next: request.until, problem: '', isGroupOnly: request.isGroupOnly }),
    );
  }
  readonly readDeadLetters = (): Promise<unknown> => Promise.resolve(done({ records: [], hasMore: false }));
  readonly redriveOne = (): Promise<unknown> =>
    Promise.resolve(refused('MESSAGE_NOT_FOUND', 'no dead letter'));
  readonly listDelayedMessages = (): Promise<unknown> =>
    Promise.resolve(done({ found: [], next: undefined, total: 0 }));
  searchMessages(): Promise<Outcome<FoundRecords>> {
    return Promise.resolve(done({ found: this.found, next: undefined }));
  }
  scanMessages(): Promise<Outcome<ScannedRecords>> {
    const { found } = this;
    return Promise.resolve(
      done({ found, next: undefined, scanned: found.length, reachedMs: undefined, end: 1 }),
    );
  }
  readonly traceMessage = (): Promise<Outcome<MessageTrace>> => Promise.resolve(done(this.trace));
  readonly forgetBrokerGroup = (): Promise<Outcome<null>> => Promise.resolve(done(null));
  readonly setBrokerGroupMode = this.forgetBrokerGroup;
  readonly describeRemains = (): Promise<unknown> => Promise.resolve(done(nothingLeft));
  readonly describeMoveSpace = (): Promise<unknown> =>
    Promise.resolve(done({ moving: 0, movingBytes: 0, spareBytes: 0 }));
  readonly listSessions = (): Promise<unknown> =>
    Promise.resolve(done({ sessions: [], next: undefined, totals: { sessions: 0, connected: 0 } }));
  readonly describeSession = (): Promise<unknown> => Promise.resolve(done(null));
  readonly lastClientEvents = (): Promise<unknown> => Promise.resolve(done({}));
  readonly changePrefixQuota = (change: PrefixQuota): Promise<unknown> => {
    const { prefixQuotas } = this;
    prefixQuotas.apply(quotaRecordOf(change, { ms: prefixQuotas.revision + 1, brokerGroup: 'g0' }));
    return Promise.resolve(done(prefixQuotas.records.get(change.prefix)));
  };
  readonly listPrefixQuotas = ({ prefix }: { prefix: string }): Promise<unknown> =>
    Promise.resolve(
      done(
        [...this.prefixQuotas.quotas.values()].filter((quota) => prefix === '' || quota.prefix === prefix),
      ),
    );
  readonly readPrefixUsage = (prefixes: readonly string[]): Promise<unknown> =>
    Promise.resolve(done(prefixes.map(() => noUsage)));
  readonly listDevices = (): Promise<unknown> => Promise.resolve(done({ devices: [], next: 0 }));
  readonly deleteSession = (): Promise<unknown> => Promise.resolve(done({ existed: false }));
  readonly listRetained = (): Promise<unknown> =>
    Promise.resolve(done({ retained: [], next: undefined, total: 0 }));
  readonly deleteRetained = this.deleteSession;
  readonly describeRestore = (): Promise<unknown> => Promise.resolve(refused('UNSUPPORTED', 'no archive'));
  readonly skipMissing = this.describeRestore;
  changeAccess(change: AccessChange): Promise<Outcome<null>> {
    const creates = change.kind === 'setUser' && change.sealedSecret !== undefined;
    if (!creates && !this.access.users.has(change.user))
      return Promise.resolve(refused('USER_NOT_FOUND', change.user));
    this.access.apply(change);
    return Promise.resolve(done(null));
  }
  readAccess(): Promise<Outcome<AccessSnapshot>> {
    return Promise.resolve(done({ digest: this.access.digest, users: [...this.access.users.values()] }));
  }
  clientAlive(clientId: string): void {
    this.alive.push(clientId);
  }
  releaseLeases(): Promise<Outcome<null>> {
    return Promise.resolve(refused('UNSUPPORTED', 'the fake does not know who holds a lease'));
  }
  clientGone(clientId: string): void {
    this.gone.push(clientId);
  }
  consumerDisconnected({ clientId }: { readonly clientId: string }): Promise<Outcome<null>> {
    this.disconnected.push(clientId);
    return Promise.resolve(done(null));
  }
  filterWarnings(): Promise<Outcome<readonly string[]>> {
    return Promise.resolve(done([]));
  }
  clientCutOff(clientId: string, agoMs = 0): void {
    this.cutOffAgesMs.push(agoMs);
    this.cutOff.push(clientId);
  }

  /** Returns the number of messages in the topic that the consumer group has not acknowledged. */
  unacked(group: string, topic: string): number {
    return this.storedIn(topic).filter((_, index) => !this.#leases.isAcked(group, topic, index)).length;
  }

  /** Expires the lease with this handle, which makes its message visible immediately. */
  expire(handle: string): void {
    const lease = this.#leases.find(handle);
    if (lease !== undefined) lease.visibleAtMs = 0;
  }
}
