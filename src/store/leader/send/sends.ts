import type { Outcome } from '../../../errors/outcome.ts';
import type { CombinedSends, Reply, ReplyToEach, SendRequest, SendResult } from '../../api.ts';
import { DedupWindow } from '../../messages/dedup-window.ts';
import { copyRoomBytes } from '../../limits.ts';
import { asSingleMessages } from '../../messages/packed-message.ts';
import { isPack } from '../../../model/message/pack/layout.ts';
import type { PendingMessages } from '../../delays-and-transactions/pending-messages.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { checkMessages, tooLarge } from './send-checks.ts';
import { hasQuota, SendQuota } from './send-quota.ts';
import { DelayThrottle } from './delay-throttle.ts';
import { SlowedSends, type SlowedSend } from './slowed-sends.ts';
import { awaitingDiskSpace, diskFull, noTopic, notLeader, readOnly } from '../refusals.ts';
import { tailOf, type Tail } from './tail.ts';
import { dataFormats } from '../../../model/data-formats.ts';
import type { TopicConfig } from '../../../model/topics.ts';
import { RedirectedSends } from './redirected-sends.ts';
import { timingOf } from '../send-backlog.ts';
import { SendWork, type SendHost } from './send-work.ts';
import { doubtOf, hasOnlyDuplicates, isKnown, pendingTypeOf, refusalOf, type PendingType } from './dedup.ts';
import { BacklogLimit } from '../backlogs/backlog-limit.ts';
import { Isolation } from '../backlogs/isolation.ts';
import { hasBacklogLimit } from '../backlogs/reader-backlogs.ts';
import { PendingSends } from './pending-sends.ts';
import { Counts, type Meter, type Quota } from '../../quota.ts';
import { PagedIds } from '../paged-ids/paged-ids.ts';
import type { Member } from '../prefix-quotas/account.ts';
import { awaitingMeasurement, PrefixQuotaProcessor } from '../prefix-quotas/prefix-quotas.ts';
import { CombinedWork } from './combined-work.ts';
import { DelayLimits } from './delay-limits.ts';

const maxIdsInFlight = 1 << 22;

/** Validates sends and queues them for the log. Each message is assigned its queue and offset when its log entry is built. */
export class SendProcessor implements SendHost {
  readonly context: LeaderContext;
  readonly inFlight = new DedupWindow(maxIdsInFlight);
  readonly paged: PagedIds;
  readonly redirected: RedirectedSends;
  readonly isolation: Isolation;
  readonly prefixQuotas: PrefixQuotaProcessor;
  /**
   * Tracks the in-flight sends for topics that span several broker groups. Sends to other topics need no tracking, because their
   * retries always reach this broker group.
   */
  readonly pending = new PendingSends();
  /** The topics with a deletion in flight. None of their messages may follow the deletion in the log. */
  readonly deleting: Set<string>;
  readonly pendingInFlight = { DELAY: new Counts(), TRANSACTION: new Counts() };
  readonly onFull: SendHost['onFull'];
  readonly #tails = new Map<string, Tail>();
  readonly #slowed: SlowedSends;
  readonly #transactions: Quota;
  readonly #delays: DelayLimits;
  readonly #throttle: DelayThrottle;

  constructor(context: LeaderContext, onFull: SendHost['onFull']) {
    this.context = context;
    this.onFull = onFull;
    this.redirected = new RedirectedSends(context.clock);
    this.isolation = new Isolation(context);
    this.prefixQuotas = new PrefixQuotaProcessor(context, this.isolation.holdings);
    this.deleting = context.deleting.topics;
    this.#transactions = context.quotas.track('transactions', this.#meter('TRANSACTION'));
    this.#delays = new DelayLimits(
      context,
      this.#meter('DELAY', context.state.delayed),
      this.#meter('DELAY'),
    );
    this.#throttle = new DelayThrottle(context);
    this.#slowed = new SlowedSends({
      clock: context.clock,
      take: (send) => this.#take(send, true),
      refuse: (request, reply) => this.#refuse(request, reply),
    });
    this.paged = new PagedIds(context, () => this.#slowed.tick());
  }

  send(sent: SendRequest, onOutcome: Reply<SendResult>): void {
    const request = isPack(sent.records) && !this.#storesPacks(sent.topic) ? asSingleMessages(sent) : sent;
    const respond = this.#throttle.track(request, onOutcome);
    const reply = (request.placement ?? 0) > 0 ? this.pending.track(request, respond) : respond;
    const isTurn = !this.#slowed.isWaiting(request.topic);
    const timing = timingOf(request, this.context.elapsedMs());
    const send = { request, reply, redirectedBefore: this.redirected.count, timing };
    if (!this.#take(send, isTurn) && !this.#slowed.add(send)) this.#refuse(request, reply);
  }

  /** Queues the sends as one request if `send` would queue each of them at once. Otherwise returns false. */
  sendCombined(combined: CombinedSends<SendRequest>, reply: ReplyToEach<SendResult>): boolean {
    const topic = this.topic(combined.topic);
    if (topic === undefined) return false;
    const tail = this.tail(topic);
    const isValid = (request: SendRequest): boolean =>
      this.check(request, topic) === undefined && pendingTypeOf(request.records, 0) === undefined;
    if (
      !this.#isUnrestricted(topic, tail) ||
      !this.#hasRoom(tail, combined) ||
      !combined.requests.every(isValid)
    )
      return false;
    const replyToFirst = this.context.avoidance.timed<SendResult>((outcome) => reply(0, outcome));
    const timed: ReplyToEach<SendResult> = (index, outcome) =>
      index === 0 ? replyToFirst(outcome) : reply(index, outcome);
    this.context.workQueue.submit(new CombinedWork(this, combined, tail, timed));
    return true;
  }

  /** Whether no placement, quota, backlog limit, waiting send or page of delayed messages concerns the topic's next send. */
  #isUnrestricted(topic: TopicState, tail: Tail): boolean {
    const { name } = topic.config;
    return (
      tail.placement === 0 &&
      !hasQuota(topic.config) &&
      this.prefixQuotas.member(name) === undefined &&
      this.#limit(topic, tail) === undefined &&
      !this.#slowed.isWaiting(name) &&
      this.context.state.delayed.paged.rowOf(name) === undefined
    );
  }

  #hasRoom({ share }: Tail, combined: CombinedSends<SendRequest>): boolean {
    const bytes = combined.records.length;
    return (
      (this.refusal() ?? this.#tooLarge(combined)) === undefined &&
      this.isolation.hasRoomFor(bytes) &&
      this.context.workQueue.keepsUpWith(share, bytes)
    );
  }

  /** A MIXED_FIFO topic accepts packs, but stores single messages, because ordered delivery tracks each message separately. */
  #storesPacks(topic: string): boolean {
    return this.context.format() >= dataFormats.packs && this.topic(topic)?.config.type !== 'MIXED_FIFO';
  }

  /** Returns a refusal if the cluster is read-only, the messages are malformed, or the topic does not accept them. */
  check(request: SendRequest, topic: TopicState): Outcome<never> | undefined {
    return this.context.state.brokerGroups.isReadOnly
      ? readOnly(this.context.groupName)
      : checkMessages(request, topic);
  }

  /**
   * Tries to admit a send. Returns true if the send was refused or queued for the log, and false if it must wait for its topic's
   * quota, for disk space or for a read of delayed messages.
   */
  #take(send: SlowedSend, isTurn: boolean): boolean {
    const { request, reply } = send;
    const topic = this.context.state.topics.get(request.topic);
    if (topic === undefined) {
      this.context.reads.readTopic(request.topic, reply, () => noTopic(request.topic));
      return true;
    }
    const outcome = this.refusal() ?? this.#tooLarge(request) ?? this.check(request, topic);
    if (outcome !== undefined) {
      if (outcome === diskFull) this.context.refusals.count('disk');
      reply(outcome);
      return true;
    }
    const tail = this.tail(topic);
    if (!isTurn && (request.placement ?? 0) >= tail.placement) return false;
    const doubt = doubtOf(this, request, request.count);
    if (doubt === undefined) return this.#admit(topic, tail, send, isTurn);
    // Waiting for a repair would hold up the topic's other sends.
    if (doubt === 'unreadable') reply(refusalOf[doubt]);
    return doubt === 'unreadable';
  }

  /** Applies the prefix quotas to a valid send, and then submits it. Returns false if it must wait. */
  #admit(topic: TopicState, tail: Tail, send: SlowedSend, isTurn: boolean): boolean {
    const { request, reply } = send;
    const member = this.prefixQuotas.member(request.topic);
    if (isTurn) tail.throttledBy = undefined;
    if (member === undefined || this.#storesNothing(topic, tail, request))
      return this.#submit(topic, tail, send, { isTurn });
    if (this.prefixQuotas.isMeasuring(member)) return false;
    const full = this.prefixQuotas.fullAccount(member);
    if (full !== undefined) {
      reply(this.prefixQuotas.refuse(full, 'maxHeldBytes'));
      return true;
    }
    tail.throttledBy = this.prefixQuotas.throttledAccount(member);
    return tail.throttledBy === undefined && this.#submit(topic, tail, send, { isTurn, member });
  }

  /** Whether the send will get its original response, or will be refused for its stale placement. */
  #storesNothing(topic: TopicState, tail: Tail, request: SendRequest): boolean {
    const isStale = (request.placement ?? 0) < tail.placement;
    return hasOnlyDuplicates(this, topic, request) || (isStale && !isKnown(this, request));
  }

  /** Queues a valid send for the log, or refuses it because of a backlog. Returns false if it must wait. */
  #submit(
    topic: TopicState,
    tail: Tail,
    { request, reply, redirectedBefore, timing }: SlowedSend,
    { isTurn, member }: { readonly isTurn: boolean; readonly member?: Member },
  ): boolean {
    const quota = this.#quota(tail, topic.config, request);
    const isThrottled = quota?.usedUp(this.context.clock()) !== undefined;
    if (isTurn) tail.isThrottled = isThrottled;
    // A throttled send stores nothing yet, so it must not spend the bytes that cleanup admits.
    const refusal = this.#backlogRefusal(topic, tail, isThrottled ? 0 : request.records.length, request);
    if (refusal === 'wait') return false;
    if (refusal !== undefined) {
      reply(refusal);
      return true;
    }
    if (isThrottled) return false;
    const charged = this.prefixQuotas.track(member, request, reply);
    const timed = this.context.avoidance.timed(tail.limit?.track(request, charged) ?? charged);
    const how = { reply: timed, share: tail.share, redirectedBefore, timing };
    if (this.context.workQueue.submit(new SendWork(this, request, how)))
      quota?.take(request.count, request.records.length);
    return true;
  }

  #backlogRefusal(
    topic: TopicState,
    tail: Tail,
    sendBytes: number,
    request?: SendRequest,
  ): Outcome<never> | 'wait' | undefined {
    const atLimit = this.#limit(topic, tail)?.refusal();
    const refusal = atLimit ?? this.isolation.check(topic, tail.share.held, sendBytes);
    if (refusal === undefined) return undefined;
    // A duplicate must get the original response, and a send with a stale placement stores nothing.
    if (request !== undefined && (isKnown(this, request) || (request.placement ?? 0) < tail.placement))
      return undefined;
    if (refusal !== 'wait') this.context.refusals.count(atLimit === undefined ? 'disk' : 'backlog');
    return refusal;
  }

  #limit(topic: TopicState, tail: Tail): BacklogLimit | undefined {
    const refuses = hasBacklogLimit(topic.config) && topic.config.backlogPolicy !== 'drop-oldest';
    tail.limit = refuses ? (tail.limit ?? new BacklogLimit(this.context, topic, tail.next)) : undefined;
    return tail.limit;
  }

  #refuse(request: SendRequest, reply: Reply<SendResult>): void {
    const doubt = doubtOf(this, request, request.count);
    if (doubt !== undefined) return reply(refusalOf[doubt]);
    if (this.prefixQuotas.isMeasuring(this.prefixQuotas.member(request.topic)))
      return reply(awaitingMeasurement);
    const tail = this.#tails.get(request.topic);
    if (tail?.throttledBy !== undefined)
      return reply(this.prefixQuotas.refuse(tail.throttledBy, 'maxSendBytes'));
    const quota = tail?.isThrottled === true ? tail.quota : undefined;
    reply(quota?.refusal(this.context.clock()) ?? awaitingDiskSpace);
  }

  /** Resumes the sends that are waiting for their topic's quota, and sheds load. */
  tick(): void {
    if (!this.context.closed) this.context.workQueue.shed();
    this.#throttle.release();
    this.paged.runs.tick();
    this.#slowed.tick();
  }

  /** Resumes the waiting sends, which are all refused because the session is closed. */
  resign(): void {
    this.tick();
  }

  /** Returns a refusal if the topic's quota or backlog allows no send. It is for sends that cannot wait, such as those of a step. */
  quotaRefusal({ records }: SendRequest, topic: TopicState): Outcome<never> | undefined {
    const tail = this.tail(topic);
    const refusal = this.refusal() ?? this.#backlogRefusal(topic, tail, records.length);
    if (refusal !== undefined) return refusal === 'wait' ? awaitingDiskSpace : refusal;
    const quota = this.#quota(tail, topic.config, tail);
    const nowMs = this.context.clock();
    return quota?.usedUp(nowMs) === undefined ? undefined : quota.refusal(nowMs);
  }

  /** Counts a send that passed `quotaRefusal` against its topic's quota. */
  chargeQuota(send: SendRequest): void {
    const tail = this.#tails.get(send.topic);
    tail?.quota?.take(send.count, send.records.length);
    tail?.limit?.charge(send);
  }

  #quota(
    tail: Tail,
    config: TopicConfig,
    { placement = 0 }: Pick<SendRequest, 'placement'>,
  ): SendQuota | undefined {
    // A send with a stale placement uses no quota, because it is either a duplicate or will be refused.
    if (!hasQuota(config) || placement < tail.placement) return undefined;
    if (tail.quota?.config !== config) tail.quota = new SendQuota(config, this.context);
    return tail.quota;
  }

  refusal(): Outcome<never> | undefined {
    if (this.context.closed) return notLeader;
    return this.context.host.disk.isFull ? diskFull : undefined;
  }

  copyRefusal(position = Number.MAX_SAFE_INTEGER): Outcome<never> | undefined {
    if (this.context.closed) return notLeader;
    return position < this.context.host.disk.copiesBelow ? undefined : diskFull;
  }

  #tooLarge({ records }: Pick<SendRequest, 'records'>): Outcome<never> | undefined {
    return tooLarge(records, this.context.limits.maxEntryBytes - copyRoomBytes);
  }

  copyTooLarge({ records }: SendRequest): Outcome<never> | undefined {
    return tooLarge(records, this.context.limits.maxEntryBytes - copyRoomBytes / 2);
  }

  topic(name: string): TopicState | undefined {
    const { topics, relocations } = this.context.state;
    return this.deleting.has(name) || relocations.isFenced(name) ? undefined : topics.get(name);
  }

  tooMany(type: PendingType, topic: string): Outcome<never> | undefined {
    return (type === 'DELAY' ? this.#delays : this.#transactions).excess(topic);
  }

  #meter(
    type: PendingType,
    stored: Pick<PendingMessages, 'size' | 'countOf' | 'topics'> = this.pendingOf(type),
  ): Meter {
    const inFlight = this.pendingInFlight[type];
    return {
      total: () => stored.size + inFlight.total(),
      of: (topic) => stored.countOf(topic) + inFlight.of(topic),
      holders: () => stored.topics(),
    };
  }

  pendingOf(type: PendingType): PendingMessages {
    const { delays, transactions } = this.context.state;
    return type === 'DELAY' ? delays : transactions.messages;
  }

  tail(topic: TopicState): Tail {
    let tail = this.#tails.get(topic.config.name);
    if (tail === undefined) {
      tail = tailOf(topic, this.context.state.sessions.isPinned(topic.config.name));
      // The copy of a relocated topic grows without sends, so its tail would become outdated.
      if (!this.context.state.relocations.isFenced(topic.config.name))
        this.#tails.set(topic.config.name, tail);
    }
    return tail;
  }

  /** Discards the leader's in-memory send state and traffic counters for a topic, once the topic's deletion has been applied. */
  forget(name: string): void {
    this.deleting.delete(name);
    this.#tails.delete(name);
    // The sends of the deletion's own entry are counted after the store has dropped the counters.
    this.context.traffic.forget(name, '');
    for (const processor of this.context.processors()) processor.topicDeleted?.(name);
  }
}
