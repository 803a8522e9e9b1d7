import { randomUUID } from 'node:crypto';
import { mapDone, refused, done, type Outcome, type Refusal, type Checked } from '../../errors/outcome.ts';
import { clientKey } from '../../model/identity/client-key.ts';
import { dataFormats } from '../../model/data-formats.ts';
import type { FilterExpression } from '../../model/filter/message-filter.ts';
import { isOrdered, type TopicConfig } from '../../model/topics.ts';
import type { Clock } from '../../runtime/clock.ts';
import type {
  AckEntry,
  AckResult,
  DeadLetterRequest,
  GiveBackRequest,
  ReceiveRequest,
} from '../../store/api.ts';
import { parseHandle } from '../../store/consumers/handle.ts';
import { extensionPrefix } from '../../store/consumers/lease.ts';
import { authorize, type Rights } from '../access/rights.ts';
import type { Unwatch } from '../access/rights-watcher.ts';
import { detachedLimits, operationLimits, type CallLimits } from '../call-limits.ts';
import { findTopic, type GatewayState } from '../gateway-state.ts';
import { changeEach } from '../operations/give-back-run.ts';
import type { Operation } from '../operations/operation.ts';
import {
  ack,
  changeInvisible,
  checkLeases,
  confirmLeases,
  consumerDisconnected,
  deadLetter,
  releaseLeases,
} from '../operations/receive.ts';
import { MessageReader } from '../read/message-reader.ts';
import { checkFilter } from '../validate/filter.ts';
import { limits } from '../validate/limits.ts';
import { checkAttemptId, checkClientId, checkInvisibleTime } from '../validate/receive-options.ts';
import { Rejected, validated } from '../validate/rejected.ts';
import { formatOf } from '../../model/cluster.ts';
import { isReadable, topicInView } from '../view/topics.ts';
import { firstPositions, pageOf, type BrowseOptions, type BrowsePage } from './browse.ts';
import { Feed, type FeedHost, type FeedOptions } from './feed.ts';
import { longPoll, withAttemptId, type PollCall, type Polled } from './long-poll.ts';
import { filterAdvice } from '../../model/filter/group-filters.ts';
import { filterWarnings } from '../operations/offsets.ts';
import { GiveBackBatcher } from './give-back-batcher.ts';

export interface PollOptions {
  readonly clientId: string;
  readonly filter: FilterExpression;
  /** The maximum number of messages to receive. The gateway clamps the value to the range from 1 to `limits.pushBatch`. */
  readonly batchSize: number;
  /** The duration of the leases. If it is undefined, the leader renews them while the client is alive. */
  readonly invisibleMs: number | undefined;
  /** Identifies this receive call. If the response is lost, a retry with the same id gets the same messages. @default none */
  readonly attemptId?: string | undefined;
  /** How long to wait for the first message. It is capped at `limits.pollMs`. */
  readonly pollMs: number;
  /** Whether a batch from a FIFO topic may hold only one message of each message group. @default false */
  readonly isOnePerGroup?: boolean;
}

interface Keys {
  readonly topic: string;
  readonly group: string;
}

/** Consecutive messages that were leased together, identified by the receipt handle of the first one. */
type Run = Pick<GiveBackRequest, 'handle' | 'count'>;
type ChangedRun = ReturnType<typeof changeEach>;

/** How long the gateway watches a client's leases beyond their duration, because they may be renewed or extended. */
const leaseWatchMs = 5 * 60_000;
const releaseMs = 10_000;
const noHandle = refused('RECEIPT_INVALID', 'the receipt handle is empty');

function notReadable(): Rejected {
  return new Rejected('topicNotReadable', "no readable queue: the topic's permission does not allow reading");
}

/** Serves a consumer group's requests on one topic. Each request requires the right `sub` on the consumer group and on the topic. */
export class Subscription {
  readonly clock: Clock;
  readonly topic: string;
  readonly group: string;
  readonly #state: GatewayState;
  readonly #rights: Rights;
  #giveBacks: GiveBackBatcher | undefined;

  constructor(state: GatewayState, rights: Rights, { topic, group }: Keys) {
    this.#state = state;
    this.clock = state.clock;
    this.#rights = rights;
    this.topic = topic;
    this.group = group;
  }

  /**
   * Returns a refusal if the user lacks the right `sub` on the consumer group or on the topic. Callers need not check first,
   * because every request in this class runs this check.
   */
  authorize(): Refusal | undefined {
    return this.#authorize(this.#rights);
  }

  #authorize(rights: Rights): Refusal | undefined {
    return authorize(rights, 'sub', 'group', this.group) ?? authorize(rights, 'sub', 'topic', this.topic);
  }

  /** The same subscription without the expiry of the client's token, for the settlements that are still pending at that time. */
  get lasting(): Subscription {
    return new Subscription(this.#state, this.#rights.lasting ?? this.#rights, this.#keys());
  }

  /** Calls `end` once, shortly after the user has lost a right that `authorize` requires. */
  onRefused(end: (refusal: Refusal) => void): Unwatch {
    return this.#state.watcher.onRefused(this.#rights, () => this.authorize(), end);
  }

  /**
   * Ends the client's leases if its user loses the right to settle them, even after the client has disconnected. `poll` calls this
   * method. A front that uses `feed` calls it at least once a minute.
   */
  watchLeases(clientId: string, leaseMs: number): void {
    const owner = this.#keyOf(clientId);
    this.#state.watcher.hold(`leases ${this.group} ${this.topic} ${owner}`, this.#rights, {
      forMs: leaseMs + leaseWatchMs,
      authorize: (rights) => this.#authorize(rights),
      release: () => void this.#releaseLeases(owner),
    });
  }

  /**
   * Returns the topic's settings. If the topic does not exist yet, records that the consumer group must start at the topic's
   * first message once the topic is created.
   */
  async lookUpTopic(callLimits: CallLimits): Promise<Outcome<TopicConfig>> {
    const found = this.authorize() ?? (await findTopic(this.#state.backend, this.topic, callLimits));
    this.#noteIfEarly(found);
    return found;
  }

  /** Leases one batch of messages, for protocols in which the client polls. */
  async poll(options: PollOptions, call: PollCall): Promise<Outcome<Polled>> {
    const request = this.#state.clients.closedRefusal() ?? validated(() => this.#requestOf(options));
    if (request.kind !== 'done') return request;
    const topic = await this.lookUpTopic(operationLimits(this.clock, call));
    if (topic.kind !== 'done') return topic;
    if (!isReadable(topic.value)) return notReadable();
    this.watchLeases(options.clientId, request.value.invisibleMs);
    const isOnePerGroup = options.isOnePerGroup === true && isOrdered(topic.value.type);
    const wanted = isOnePerGroup ? { ...request.value, isOnePerGroup } : request.value;
    return longPoll(this.#state, withAttemptId(wanted), call, this);
  }

  /**
   * Returns a `Feed`, which keeps leasing messages for as long as the client is ready to accept more. It serves protocols in
   * which the server pushes messages.
   */
  feed(options: FeedOptions, host: FeedHost): Checked<Feed> {
    const { backend, filters, earlyConsumers } = this.#state;
    const filter = validated(() => {
      checkClientId(options.clientId);
      if (options.leaseMs > 0) checkInvisibleTime(options.leaseMs, limits.invisibleMinMs);
      return checkFilter(options.filter, filters);
    });
    if (filter.kind !== 'done') return filter;
    const request = earlyConsumers.marked({
      ...options,
      ...this.#keys(),
      filter: filter.value,
      clientId: this.#keyOf(options.clientId),
      resume: options.resume && { ...options.resume, id: this.#keyOf(options.resume.id) },
    });
    const failed = (failure: Refusal): void => {
      this.#noteIfEarly(failure);
      host.failed(failure);
    };
    const feed = new Feed(backend, request, { ...host, failed, authorize: () => this.authorize() });
    return this.authorize() ?? done(feed);
  }

  /** Reads one page of the messages that the consumer group has not acknowledged, including leased ones. It changes nothing. */
  async browse(options: BrowseOptions, callLimits: CallLimits): Promise<Outcome<BrowsePage>> {
    const filter = this.authorize() ?? validated(() => checkFilter(options.filter, this.#state.filters));
    if (filter.kind !== 'done') return filter;
    const topic = await findTopic(this.#state.backend, this.topic, callLimits);
    if (topic.kind !== 'done') return topic;
    if (!isReadable(topic.value)) return notReadable();
    const {
      maxMessages,
      maxBytes,
      positions = firstPositions(topic.value, this.#state.backend.view),
    } = options;
    const read = await new MessageReader(this.#state, this.#rights).read(
      {
        topic: this.topic,
        unacknowledgedBy: this.group,
        filter: filter.value,
        positions,
        maxMessages,
        maxBytes,
        pollMs: 0,
      },
      callLimits,
    );
    return mapDone(read, (result) => pageOf(result, positions));
  }

  ack(entries: readonly AckEntry[], callLimits: CallLimits): Promise<Outcome<AckResult>> {
    return this.#call(ack, { group: this.group, topic: this.topic, entries }, callLimits);
  }

  /** Reports which leases are still valid, without changing them. */
  checkLeases(entries: readonly AckEntry[], callLimits: CallLimits): Promise<Outcome<AckResult>> {
    return this.#call(checkLeases, { ...this.#keys(), entries }, callLimits);
  }

  /** Makes the leader keep renewing a hosted consumer's leases. */
  confirmLeases(entries: readonly AckEntry[], callLimits: CallLimits): Promise<Outcome<null>> {
    return this.#call(confirmLeases, { ...this.#keys(), entries }, callLimits);
  }

  /** Makes the leaders redeliver the client's messages unless it reconnects soon. If the request fails, the leases expire as usual. */
  reportDisconnected(clientId: string): Promise<Outcome<null>> {
    const request = { topic: this.topic, clientId: this.#keyOf(clientId) };
    return this.#state.backend.call(consumerDisconnected, request, detachedLimits(this.clock, releaseMs));
  }

  /** Changes a message's lease to end `invisibleMs` from now, and returns the message's new receipt handle. */
  async changeInvisible(
    handle: string,
    invisibleMs: number,
    callLimits: CallLimits,
  ): Promise<Outcome<string>> {
    const checked = this.authorize() ?? validated(() => checkInvisibleTime(invisibleMs, 0));
    if (checked.kind !== 'done') return checked;
    if (handle === '') return noHandle;
    return this.#call(
      changeInvisible,
      { ...this.#keys(), handle, invisibleMs, operationId: randomUUID() },
      callLimits,
    );
  }

  /** Moves a message to the consumer group's dead-letter topic. Succeeds even if the message is already acknowledged. */
  async deadLetter(
    request: Omit<DeadLetterRequest, keyof Keys>,
    callLimits: CallLimits,
  ): Promise<Outcome<null>> {
    if (request.handle === '') return this.authorize() ?? noHandle;
    return this.#call(deadLetter, { ...request, ...this.#keys() }, callLimits);
  }

  /**
   * Gives back consecutive messages that were leased together. Returns the ranges of messages whose leases had already been lost,
   * as `[start, count, start, count, ...]` with zero-based indexes.
   */
  async giveBack(
    run: Omit<GiveBackRequest, keyof Keys>,
    callLimits: CallLimits,
  ): Promise<Outcome<readonly number[]>> {
    const checked = this.authorize() ?? validated(() => checkInvisibleTime(run.invisibleMs, 0));
    return checked.kind === 'done'
      ? (this.#giveBacks ??= new GiveBackBatcher(this.#state.backend)).giveBack(
          { ...run, ...this.#keys() },
          callLimits,
        )
      : checked;
  }

  /** Extends the leases of consecutive messages. Retries are safe, because the leader recognizes a retry by the old receipt handle. */
  async extendRun(run: Run, invisibleMs: number, callLimits: CallLimits): ChangedRun {
    const checked = validated(() => checkInvisibleTime(invisibleMs, 0));
    if (checked.kind !== 'done') return checked;
    const prefix = this.#formatOf(run.handle) >= dataFormats.crashes ? extensionPrefix : '';
    return changeEach(run, (handle) =>
      this.#call(
        changeInvisible,
        { ...this.#keys(), handle, invisibleMs, operationId: prefix + handle },
        callLimits,
      ),
    );
  }

  deadLetterRun(run: Run, error: string | undefined, callLimits: CallLimits): ChangedRun {
    const cause = { attempts: 0, ...(error !== undefined && { error }) };
    return changeEach(run, async (handle) =>
      mapDone(await this.deadLetter({ handle, ...cause }, callLimits), () => ''),
    );
  }

  /** Returns a warning for the client if the consumer group's different filters are known to skip or block messages. */
  async filterWarning(callLimits: CallLimits): Promise<string | undefined> {
    const outcome = await this.#call(filterWarnings, this.#keys(), callLimits);
    const [first] = outcome.kind === 'done' ? outcome.value : [];
    return first === undefined ? undefined : `${first}; ${filterAdvice(first)}`;
  }

  /** Whether the topic delivers its messages in order. */
  get isOrdered(): boolean {
    const config = topicInView(this.#state.backend.view, this.topic);
    return config !== undefined && isOrdered(config.type);
  }

  /** Whether the broker group that issued the receipt handle supports giving a message back without counting an attempt. */
  canRelease(handle: string): boolean {
    return this.#formatOf(handle) >= dataFormats.releases;
  }

  #formatOf(handle: string): number {
    const brokerGroup = parseHandle(handle)?.brokerGroup;
    const group = this.#state.backend.view.groups.find(({ name }) => name === brokerGroup);
    return formatOf(group ?? {});
  }

  #call<Req, Res>(
    operation: Operation<Req, Res>,
    request: Req,
    callLimits: CallLimits,
  ): Promise<Outcome<Res>> {
    const refusal = this.authorize();
    return refusal === undefined
      ? this.#state.backend.call(operation, request, callLimits)
      : Promise.resolve(refusal);
  }

  async #releaseLeases(clientId: string): Promise<void> {
    const { backend } = this.#state;
    const outcome = await backend.call(
      releaseLeases,
      { clientId, ...this.#keys() },
      detachedLimits(this.clock, releaseMs),
    );
    // A leader without data format 7 can still end the leases that it renews.
    if (outcome.kind !== 'done') backend.clientGone(clientId);
  }

  #keyOf(id: string): string {
    return clientKey(this.#rights.user, id);
  }

  #keys(): Keys {
    return { group: this.group, topic: this.topic };
  }

  #noteIfEarly(outcome: Outcome<unknown>): void {
    if (outcome.kind === 'refused' && outcome.code === 'TOPIC_NOT_FOUND')
      this.#state.earlyConsumers.note(this);
  }

  #requestOf({
    clientId,
    filter,
    batchSize,
    invisibleMs,
    attemptId = '',
    pollMs,
  }: PollOptions): ReceiveRequest {
    return this.#state.earlyConsumers.marked({
      topic: this.topic,
      group: this.group,
      filter: checkFilter(filter, this.#state.filters),
      batchSize: Math.min(Math.max(batchSize, 1), limits.pushBatch),
      invisibleMs:
        invisibleMs === undefined
          ? limits.clientAliveMs
          : checkInvisibleTime(invisibleMs, limits.invisibleMinMs),
      autoRenew: invisibleMs === undefined,
      clientId: this.#keyOf(checkClientId(clientId)),
      attemptId: attemptId === '' ? '' : this.#keyOf(checkAttemptId(attemptId)),
      pollMs: Math.min(pollMs, limits.pollMs),
    });
  }
}
