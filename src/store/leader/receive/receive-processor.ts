import { done, refused, unknown, type Outcome } from '../../../errors/outcome.ts';
import type {
  Delivery,
  EndReceivesRequest,
  PeekRequest,
  PeekResult,
  ReceiveRequest,
  Reply,
} from '../../api.ts';
import type { CompiledFilter } from '../../../model/filter/filter-cache.ts';
import { FilterSyntaxError } from '../../../model/filter/syntax-error.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { SelectiveReceives, selectorProblem } from './selectors/selective-receives.ts';
import { ArrivalLeases } from './arrivals.ts';
import {
  Availability,
  choose,
  findingOf,
  isExhausted,
  isStuck,
  nothing,
  tooManyLeases,
  type ReadyFor,
} from './availability.ts';
import type { Peek } from './notified-receivers.ts';
import { Picker } from './picker.ts';
import { isDraining, Poll, type WaitingReceive, type GroupReceives } from './group-receives.ts';
import { admittedBegin } from './begin-work.ts';
import { endDrains } from './drains.ts';
import { ReceiveJobs } from './receive-jobs.ts';
import { SuspectIsolation } from './suspect-isolation.ts';
import { noTopic, notLeader } from '../refusals.ts';
import type { Subscription } from '../../../model/groups.ts';
import { newGroupRefusal } from '../quota-admission.ts';
import { userOf } from '../../../model/identity/client-key.ts';
import { MessageGroups } from './message-groups/message-groups.ts';
import { FilterRegistry, type Removal } from './filters/filter-registry.ts';
import { ReceiveFilters } from './filters/receive-filters.ts';
import type { FinishUnclaimed } from './filters/unclaimed.ts';
import { PollTable } from './poll-table.ts';
import { wakeTimeOf } from './wake-time.ts';
import { Sweep, sweepAfterClose } from '../../../runtime/sweep.ts';

/** How often the leader forgets inactive clients. */
const pruneMs = 60_000;
/** How long a draining request may wait for locked queues or for a selector's search. */
const drainMaxMs = 10_000;
/** A retry replaces the receipt handles of its batch, so a copy that it has overtaken must not be served after it (S63). */
const lateCopy = unknown('a later attempt of this receive has already arrived');

/** Blocks a consumer group's new receives on some queues until `release` is called. */
export interface Reservation {
  /** Whether the receives that were in progress on these queues have finished. */
  isFree(): boolean;
  release(): void;
}

interface Admitted {
  readonly request: ReceiveRequest;
  readonly receives: GroupReceives;
  readonly filter: CompiledFilter['matcher'];
  readonly deadlineMs: number;
}

/** The waiting requests that a pump considers. */
interface Candidates {
  readonly polls: Iterable<Poll>;
  readonly peeks: Iterable<Peek>;
}

/** Handles receive requests. Each request waits until messages are available or its deadline passes. */
export class ReceiveProcessor {
  readonly groupFilters: FilterRegistry;
  readonly arrivals: ArrivalLeases;
  readonly #context: LeaderContext;
  readonly #groups: MessageGroups;
  readonly #picker: Picker;
  readonly #table: PollTable;
  readonly #filters: ReceiveFilters;
  readonly #jobs: ReceiveJobs;
  readonly #availability: Availability;
  readonly #selective: SelectiveReceives;
  readonly #isolation: SuspectIsolation;
  #prunedMs = 0;

  /** @param giveBack ends the lease on a delivery whose receive was cancelled while the lease command was in flight */
  constructor(
    context: LeaderContext,
    soon: (run: () => void) => void,
    giveBack: (request: ReceiveRequest, delivery: Delivery) => void,
    finishUnclaimed: FinishUnclaimed,
  ) {
    this.#context = context;
    const groups = (this.#groups = new MessageGroups(context));
    this.#picker = new Picker(context, groups);
    this.groupFilters = new FilterRegistry(context, soon, finishUnclaimed);
    const table = (this.#table = new PollTable(context, {
      serve: (receives) => this.#onWake(receives),
      timeOut: (entry) => this.#timeOut(entry),
    }));
    const suspend = this.#suspend.bind(this);
    this.#filters = new ReceiveFilters(context, { table, registry: this.groupFilters, suspend });
    const isolation = (this.#isolation = new SuspectIsolation(context, table));
    const pump = (receives: GroupReceives): void => this.pump(receives);
    this.#jobs = new ReceiveJobs(context, { table, picker: this.#picker, groups, isolation, giveBack, pump });
    this.#availability = new Availability(context, this.#picker, groups);
    this.#selective = new SelectiveReceives(context, {
      table,
      jobs: this.#jobs,
      groups,
      isolation,
      pump,
      soon,
    });
    this.arrivals = new ArrivalLeases(context, { table, jobs: this.#jobs, isolation });
  }

  /** The number of waiting receives and peeks. */
  get waitingCount(): number {
    return this.#table.size;
  }

  isPolling(clientId: string): boolean {
    return this.#table.byClient.ofClient(clientId).size > 0;
  }

  receive(original: ReceiveRequest, reply: Reply<readonly Delivery[]>): () => void {
    const admitted = this.#admit(original, reply);
    if (admitted === undefined) return () => undefined;
    const { request, receives, filter, deadlineMs } = admitted;
    const retryQueues = this.#picker.retryQueuesOf(request, receives.topic);
    if (!this.#isNewest(request) && (retryQueues.length > 0 || this.#isInProgress(receives, request))) {
      reply(lateCopy);
      return () => undefined;
    }
    const poll = new Poll(request, filter, { deadlineMs, reply });
    this.#table.setRetryQueues(receives, poll, retryQueues);
    receives.notified.arrived();
    this.#table.add(receives, poll);
    for (const stale of this.#groups.staleReceives(this.#table, receives, request))
      this.#table.finish(receives, stale, done([]));
    // Thousands of long polls arrive together after a failover.
    const { fanOut } = this.#context.wakeups;
    if (request.pollMs <= 0 || fanOut.admit(1))
      this.#pumpNew(receives, { polls: [poll], peeks: receives.peeks });
    else fanOut.defer(receives, () => this.pump(receives));
    if (request.pollMs <= 0 && !isDraining(request) && !receives.isSuspended)
      this.#jobs.timeOut(receives, poll);
    return () => {
      if (!poll.hasReplied) this.#table.finish(receives, poll, done([]));
    };
  }

  /** Replies as soon as messages are available, without leasing any. For a new consumer group, first commits the start offsets. */
  peek(original: PeekRequest, reply: Reply<PeekResult>): () => void {
    const admitted = this.#admit(original, reply);
    if (admitted === undefined) return () => undefined;
    const { request, receives, filter, deadlineMs } = admitted;
    const { topic, group } = receives;
    receives.hasBegunElsewhere ||= original.hasBegunElsewhere === true;
    const hasBegun = topic.isConsumedBy(group) && !receives.isSuspended;
    if (receives.hasAttempt(request.attemptId) || this.#picker.retryQueuesOf(request, topic).length > 0)
      reply(done({ has: 'attempt', queueId: 0 }));
    else if (request.pollMs <= 0 && hasBegun && !isDraining(request))
      reply(
        done(
          this.#isolation.withholds(receives, request)
            ? nothing
            : findingOf(topic, this.#availability.of(receives)(request).open),
        ),
      );
    else {
      const peek: Peek = {
        request,
        filter,
        selector: request.isSelective === true ? filter : undefined,
        deadlineMs,
        reply,
      };
      this.#table.add(receives, peek);
      this.#pumpNew(receives, { polls: [], peeks: [peek] });
      return () => this.#table.endPeek(receives, peek, done(nothing));
    }
    return () => undefined;
  }

  /** Ends long polls early. A draining request is spared, because it reuses the attempt id of the long poll before it. */
  endReceives({ topic: name, group, attemptIds }: EndReceivesRequest, reply: Reply<null>): void {
    const topic = this.#context.state.topics.get(name);
    const receives = topic && this.#table.find(topic, group);
    const ended = [...(receives?.waiting.values() ?? [])].filter(
      ({ waiting: { request } }) => !isDraining(request) && attemptIds.includes(request.attemptId),
    );
    for (const entry of ended) {
      entry.waiting.deadlineMs = 0;
      this.#table.schedule(entry);
    }
    for (const entry of ended) this.#timeOut(entry);
    reply(done(null));
  }

  #isNewest({ clientId, issuedMs }: ReceiveRequest): boolean {
    return issuedMs === undefined || this.#context.clients.recordIssue(clientId, issuedMs);
  }

  /** Whether another copy of this receive is waiting for messages or leasing them. */
  #isInProgress(receives: GroupReceives, { attemptId }: ReceiveRequest): boolean {
    return receives.hasAttempt(attemptId) || this.#table.ofAttempt(receives, attemptId).length > 0;
  }

  /** Validates a receive or peek and returns its `GroupReceives`. If the request is refused, sends the reply and returns undefined. */
  #admit(request: ReceiveRequest, reply: Reply<never>): Admitted | undefined {
    const topic = this.#context.state.topics.get(request.topic);
    if (topic === undefined) {
      this.#context.reads.readTopic(request.topic, reply, () => noTopic(request.topic));
      return undefined;
    }
    const problem = this.#problem(request, topic) ?? selectorProblem(this.#context, request, topic);
    if (problem !== undefined) {
      reply(problem);
      return undefined;
    }
    const filter = this.#filters.compile(request.filter);
    if (filter instanceof FilterSyntaxError) {
      reply(refused('INVALID_ARGUMENT', `invalid filter for group ${request.group}: ${filter.message}`));
      return undefined;
    }
    const nowMs = this.#context.clock();
    this.#context.clients.recordActivity(request.clientId, nowMs);
    this.#table.endReplaced(request);
    const receives = this.#table.get(topic, request.group);
    const refusal = this.groupFilters.record(receives, request, filter);
    if (refusal === undefined) return this.#accept(receives, request, filter, nowMs);
    reply(refusal);
    return undefined;
  }

  #accept(receives: GroupReceives, request: ReceiveRequest, filter: CompiledFilter, nowMs: number): Admitted {
    // Selectors may differ within a consumer group, so they never conflict.
    if (request.isSelective === true) receives.hasSelectors = true;
    else this.#filters.recordClient(receives, { filter: filter.canonical, clientId: request.clientId });
    receives.lastUsedMs = nowMs;
    receives.lastClientId = request.clientId;
    receives.lastRequestMs = this.#context.elapsedMs();
    receives.isEarly ||= request.isEarly === true;
    // A selector searches in the background, so even a request that does not poll must wait for the result.
    const drained =
      request.pollMs <= 0 && this.groupFilters.isMixed(receives) ? { ...request, isDrain: true } : request;
    const served = this.#isolation.singleAttempts.appliesTo(receives, request)
      ? { ...drained, batchSize: 1 }
      : drained;
    const drains = isDraining(served);
    receives.hasDrains ||= drains;
    receives.hasStickyConsumers ||= this.#groups.isSticky(request);
    return {
      request: served,
      receives,
      filter: filter.matcher,
      deadlineMs: nowMs + (drains ? drainMaxMs : request.pollMs),
    };
  }

  #problem(request: ReceiveRequest, topic: TopicState): Outcome<never> | undefined {
    if (this.#context.closed) return notLeader;
    const { permission, name } = topic.config;
    if (permission === 'NONE' || permission === 'WRITE') {
      return refused('TOPIC_FORBIDDEN', `topic ${name} is not readable; its permission is ${permission}`);
    }
    if (request.group === '') return refused('INVALID_ARGUMENT', 'the request must specify a consumer group');
    return (
      this.#table.refusal(request) ??
      newGroupRefusal(this.#context, topic, request.group, userOf(request.clientId))
    );
  }

  /** Returns the receive state of a consumer group on a topic, if it has been used recently. */
  groupReceives(topic: TopicState, group: string): GroupReceives | undefined {
    return this.#table.find(topic, group);
  }

  /** Whether the consumer group has recently received from any topic. */
  isKnown(group: string): boolean {
    return this.#table.ofGroup(group).length > 0;
  }

  subscriptionsOf(group: string): Subscription[] {
    return this.#filters.subscriptionsOf(group);
  }

  subscribersOf(group: string): Iterable<Subscription> {
    return this.#filters.subscribersOf(group);
  }

  get conflicts(): readonly GroupReceives[] {
    return this.#filters.conflicts;
  }

  /**
   * Commits a new consumer group's start offsets before any reply. From then on, retention keeps the consumer group's messages, and
   * every later leader uses the same offsets.
   */
  #begin(receives: GroupReceives): void {
    // A reset in progress sets the start offsets instead.
    if (receives.hasReservations) return;
    this.#filters.begin(receives);
    const end = this.#suspend(receives);
    this.#context.workQueue.submit(
      admittedBegin(this.#context, receives, userOf(receives.lastClientId), end),
    );
  }

  /** Suspends a consumer group's receives until the returned function is called, which fails them if it gets a failure. */
  #suspend(receives: GroupReceives): (failure: Outcome<never> | undefined) => void {
    receives.suspend();
    return (outcome) => {
      receives.resume();
      if (outcome !== undefined) this.#table.failAll(receives, outcome);
      this.pump(receives);
      this.#endLate(receives);
    };
  }

  removeFilters(topic: TopicState, group: string, removal: Removal): void {
    this.#filters.remove(this.#table.get(topic, group), removal);
  }

  /** Blocks a consumer group's receives on a queue until the returned function is called. Returns undefined if the queue is in use. */
  reserve(topic: TopicState, group: string, queueId: number): (() => void) | undefined {
    const receives = this.#table.get(topic, group);
    if (receives.isHeld(queueId) || !receives.isFree(queueId)) return undefined;
    receives.lastUsedMs = this.#context.clock();
    receives.lock(queueId);
    return () => {
      receives.unlock(queueId);
      this.pump(receives);
    };
  }

  /** Blocks a consumer group's new receives on these queues. Returns undefined if one of the queues is already reserved. */
  reserveAll(topic: TopicState, group: string, queueIds: readonly number[]): Reservation | undefined {
    const receives = this.#table.get(topic, group);
    if (!receives.reserve(queueIds)) return undefined;
    return {
      isFree: () => queueIds.every((queueId) => receives.isFree(queueId)),
      release: () => {
        receives.unreserve(queueIds);
        receives.lastUsedMs = this.#context.clock();
        this.pump(receives);
      },
    };
  }

  /** Serves the waiting receives and peeks of one consumer group and topic, as far as possible. */
  pump(receives: GroupReceives): void {
    if (!receives.isAwaited) return;
    // A busy consumer group is pumped many times per tick, so the next tick calculates its wake-up time.
    receives.waiter.wake();
    this.#serve(receives, receives);
  }

  /** Serves a new request. Unless a wake-up is due, the requests that were already waiting still have nothing to get. */
  #pumpNew(receives: GroupReceives, candidates: Candidates): void {
    if (receives.waiter.timer.atMs <= this.#context.clock()) this.pump(receives);
    else this.#onWake(receives, candidates);
  }

  /** Serves requests, schedules the next wake-up, and returns whether there was anything to do. */
  #onWake(receives: GroupReceives, candidates: Candidates = receives): boolean {
    const { steps, isSuspended } = receives;
    const nowMs = this.#context.clock();
    this.#serve(receives, candidates);
    receives.waiter.wakeAt(wakeTimeOf(this.#context, receives, nowMs));
    return receives.steps !== steps || receives.isSuspended !== isSuspended;
  }

  /** The topics and consumers of a limited consumer group compete for its room, so a request must not overtake the others. */
  #serve(receives: GroupReceives, candidates: Candidates): void {
    const throttle = this.#context.throttles.of(receives);
    const topics = throttle?.topicsInTurn(receives);
    if (throttle === undefined || topics === undefined) return this.#serveTopic(receives, candidates);
    for (const next of topics) {
      if (throttle.room > 0) throttle.blocked.delete(next);
      else if (next !== receives) continue;
      this.#serveTopic(next, { polls: throttle.inTurn(next.polls), peeks: throttle.inTurn(next.peeks) });
    }
  }

  #serveTopic(receives: GroupReceives, { polls, peeks }: Candidates): void {
    // During resignation, `resign` refuses the receives, after those with a lease in flight have got an unknown outcome.
    if (this.#context.closed) return;
    if (receives.detectSpread(this.#context.clock))
      for (const entry of receives.waiting.values()) this.#table.schedule(entry);
    if (!receives.isAwaited || receives.isSuspended) return;
    if (receives.topic.deleted) {
      this.#table.failAll(receives, noTopic(receives.topic.config.name), (poll) => !poll.active);
      return;
    }
    if (!receives.topic.isConsumedBy(receives.group)) return this.#begin(receives);
    this.#isolation.review(receives);
    if (!this.#filters.apply(receives)) return;
    const readyFor = this.#availability.of(receives);
    this.#startJobs(receives, polls, readyFor);
    this.#notifyReceivers(receives, peeks, readyFor);
    if (receives.hasDrains) endDrains(receives, readyFor, this.#table, this.#isolation);
    if (receives.isSelective) this.#selective.serve(receives, this.#context.throttles.of(receives));
  }

  #startJobs(receives: GroupReceives, polls: Iterable<Poll>, readyFor: ReadyFor): void {
    for (const poll of polls) {
      if (!this.#mayStart(receives, poll)) continue;
      const ready = readyFor(poll.request);
      if (isExhausted(receives, ready) && !this.#table.hasRetries(receives)) return;
      const from = choose(receives, poll, ready.open);
      if (from.length > 0) this.#jobs.start(receives, poll, { from, open: ready.open });
      else if (poll.request.isDrain !== true && isStuck(receives, poll, ready, this.#context))
        this.#table.finish(receives, poll, tooManyLeases(this.#context, receives));
    }
  }

  #mayStart(receives: GroupReceives, poll: Poll): boolean {
    // A retry waits while the original attempt is in progress, so that it gets the same messages.
    if (poll.hasReplied || receives.isServing(poll)) return false;
    if (poll.retryQueues.length > 0) return true;
    if (poll.selector !== undefined || this.#isolation.withholds(receives, poll.request)) return false;
    return this.#context.throttles.of(receives)?.withholds(receives) !== true;
  }

  /** Notifies waiting peeks that messages are available. The number of notified peeks is limited to the number of `open` queues. */
  #notifyReceivers(receives: GroupReceives, peeks: Iterable<Peek>, readyFor: ReadyFor): void {
    if (receives.peeks.size === 0) return;
    const nowMs = this.#context.clock();
    const room = this.#context.throttles.of(receives)?.room ?? Infinity;
    for (const peek of peeks) {
      if (peek.selector !== undefined || this.#isolation.withholds(receives, peek.request)) continue;
      const ready = readyFor(peek.request);
      if (isExhausted(receives, ready)) return;
      const { open } = ready;
      if (receives.notified.remaining(Math.min(open.size, room), nowMs) <= 0) {
        if (open.size > 0) receives.waiter.wakeAt(receives.notified.untilMs);
        continue;
      }
      receives.notified.notify(nowMs);
      this.#table.endPeek(receives, peek, done(findingOf(receives.topic, open)));
    }
  }

  /** Called when the topic has new messages or has changed. */
  wake(topic: TopicState): void {
    this.#context.wakeups.fanOut.wake(this.#table.of(topic), (receives) => this.pump(receives));
  }

  tick(): void {
    const nowMs = this.#context.clock();
    this.#isolation.tick();
    this.#filters.tick();
    if (nowMs - this.#prunedMs < pruneMs) return;
    this.#prunedMs = nowMs;
    this.#filters.pruneConflicts();
    this.#table.fence.prune();
    const { clients, slicing } = this.#context;
    new Sweep(slicing).start(clients.ids(), (clientId) => clients.prune(clientId, nowMs));
  }

  #endLate(receives: GroupReceives): void {
    const nowMs = this.#context.clock();
    for (const entry of receives.waiting.values())
      if (receives.timeoutOf(entry.waiting) <= nowMs) this.#timeOut(entry);
  }

  /** Ends a request without messages, unless it must wait for work in progress. */
  #timeOut({ receives, waiting }: WaitingReceive): void {
    if (receives.isSuspended) return;
    if (!(waiting instanceof Poll)) this.#table.endPeek(receives, waiting, done(nothing));
    else this.#jobs.timeOut(receives, waiting);
  }

  clientGone(clientId: string): void {
    for (const { receives, waiting } of Array.from(this.#table.byClient.ofClient(clientId))) {
      if (!(waiting instanceof Poll)) this.#table.endPeek(receives, waiting, done(nothing));
      else if (!waiting.active) this.#table.finish(receives, waiting, done([]));
    }
    this.#groups.clientGone();
    this.#context.leaseHolders.forgetExpiries(clientId);
  }

  /** Starts the time within which an SDK consumer must reconnect to keep its messages. */
  consumerDisconnected(clientId: string, reply: Reply<null>): void {
    const { clients, clock, limits, closed } = this.#context;
    if (closed) return reply(notLeader);
    clients.disconnected(clientId, clock(), limits.reconnectGraceMs);
    this.#context.leaseHolders.forgetExpiries(clientId);
    return reply(done(null));
  }

  resign(): void {
    this.groupFilters.resign();
    sweepAfterClose(this.#context.slicing, this.#table.all(), ({ receives, waiting }) =>
      this.#table.fail(receives, waiting, notLeader),
    );
  }
}
