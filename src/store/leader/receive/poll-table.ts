import type { Outcome, Refusal } from '../../../errors/outcome.ts';
import { userOf } from '../../../model/identity/client-key.ts';
import { MultiMap } from '../../../model/util/multi-map.ts';
import type { Delivery, PeekResult, ReceiveRequest } from '../../api.ts';
import type { TopicState } from '../../topics/topics.ts';
import type { LeaderContext } from '../context.ts';
import { ClientIndex } from '../leases/client-index.ts';
import { Timer } from '../scheduling/timer-wheel.ts';
import { WaitQuota, type WaitOwner } from '../scheduling/wait-quota.ts';
import type { Peek } from './notified-receivers.ts';
import { Poll, GroupReceives, type WaitingReceive } from './group-receives.ts';
import { StreamFence, streamReplaced } from './stream-fence.ts';

/** How long a `GroupReceives` is kept after its last use. */
const idleMs = 60_000;
const none: ReadonlyMap<string, GroupReceives> = new Map();

interface Hooks {
  /** Serves a `GroupReceives` that has been woken, and returns whether any request made progress. */
  readonly serve: (receives: GroupReceives) => boolean;
  /** Ends a request that has waited long enough. It is called on every tick until the request has ended. */
  readonly timeOut: (entry: WaitingReceive) => void;
}

/** All waiting receives and peeks of a leader, in one `GroupReceives` per topic and consumer group. */
export class PollTable {
  readonly byClient = new ClientIndex<WaitingReceive>();
  readonly fence = new StreamFence();
  readonly #context: LeaderContext;
  readonly #hooks: Hooks;
  readonly #quota: WaitQuota;
  readonly #byTopic = new Map<TopicState, Map<string, GroupReceives>>();
  readonly #byGroup = new MultiMap<string, GroupReceives>();
  readonly #byAttempt = new MultiMap<string, Poll>();
  readonly #retries = new MultiMap<GroupReceives, Poll>();

  constructor(context: LeaderContext, hooks: Hooks) {
    this.#context = context;
    this.#hooks = hooks;
    this.#quota = new WaitQuota(context, 'waitingReceives');
  }

  /** The number of waiting receives and peeks. */
  get size(): number {
    return this.#quota.size;
  }

  get(topic: TopicState, group: string): GroupReceives {
    return this.find(topic, group) ?? this.#create(topic, group);
  }

  find(topic: TopicState, group: string): GroupReceives | undefined {
    return this.#byTopic.get(topic)?.get(group);
  }

  of(topic: TopicState): ReadonlyMap<string, GroupReceives> {
    return this.#byTopic.get(topic) ?? none;
  }

  ofGroup(group: string): GroupReceives[] {
    return [...this.#byGroup.get(group)];
  }

  *all(): Generator<WaitingReceive> {
    for (const receives of this.#byGroup.values()) yield* receives.waiting.values();
  }

  /** Returns the receives with this attempt id, or none if the id is empty. */
  ofAttempt({ polls }: GroupReceives, attemptId: string): Poll[] {
    return [...this.#byAttempt.get(attemptId)].filter((poll) => polls.has(poll));
  }

  /** Sets the queues in which a waiting receive finds the messages of its earlier attempt. */
  setRetryQueues(receives: GroupReceives, poll: Poll, queueIds: Poll['retryQueues']): void {
    poll.retryQueues = queueIds;
    if (queueIds.length > 0) this.#retries.add(receives, poll);
    else this.#retries.delete(receives, poll);
  }

  hasRetries(receives: GroupReceives): boolean {
    return this.#retries.has(receives);
  }

  refusal(request: ReceiveRequest): Refusal | undefined {
    return this.fence.refusal(request) ?? this.#quota.refusal(ownerOf(request));
  }

  /** Fails the requests of the stream that this request's stream replaces. As after a cancellation, leases in flight are given back. */
  endReplaced(request: ReceiveRequest): void {
    for (const { receives, waiting } of this.fence.record(request))
      this.fail(receives, waiting, streamReplaced);
  }

  add(receives: GroupReceives, waiting: Poll | Peek): void {
    const timer = new Timer(() => {
      this.#hooks.timeOut(entry);
      if (receives.waiting.has(waiting)) this.schedule(entry);
    });
    const entry: WaitingReceive = { receives, waiting, timer };
    if (waiting instanceof Poll) {
      receives.polls.add(waiting);
      if (waiting.request.attemptId !== '') this.#byAttempt.add(waiting.request.attemptId, waiting);
    } else receives.peeks.add(waiting);
    receives.waiting.set(waiting, entry);
    this.byClient.add(waiting.request.clientId, entry);
    this.fence.add(entry);
    this.#quota.add(ownerOf(waiting.request), 1);
    this.schedule(entry);
  }

  /** Must be called whenever the result of `GroupReceives.timeoutOf` changes. */
  schedule({ receives, waiting, timer }: WaitingReceive): void {
    this.#context.timers.set(timer, receives.timeoutOf(waiting));
  }

  /** Replies to a waiting receive and removes it from the table. */
  finish(receives: GroupReceives, poll: Poll, outcome: Outcome<readonly Delivery[]>): void {
    if (receives.polls.delete(poll)) this.#remove(receives, poll);
    this.#byAttempt.delete(poll.request.attemptId, poll);
    this.#retries.delete(receives, poll);
    poll.respond(outcome);
  }

  /** Replies to a waiting peek and removes it from the table, unless the peek has already ended. */
  endPeek(receives: GroupReceives, peek: Peek, outcome: Outcome<PeekResult>): void {
    if (!receives.peeks.delete(peek)) return;
    this.#remove(receives, peek);
    peek.reply(outcome);
  }

  /** Fails a waiting receive or peek. */
  fail(receives: GroupReceives, waiting: Poll | Peek, failure: Outcome<never>): void {
    if (waiting instanceof Poll) this.finish(receives, waiting, failure);
    else this.endPeek(receives, waiting, failure);
  }

  /** Fails a consumer group's waiting peeks and receives on a topic. A receive is failed only if `isOver` returns true for it. */
  failAll(
    receives: GroupReceives,
    failure: Outcome<never>,
    isOver: (poll: Poll) => boolean = () => true,
  ): void {
    for (const poll of receives.polls) if (isOver(poll)) this.finish(receives, poll, failure);
    for (const peek of receives.peeks) this.endPeek(receives, peek, failure);
  }

  #remove(receives: GroupReceives, waiting: Poll | Peek): void {
    const entry = receives.waiting.get(waiting);
    if (entry === undefined) return;
    receives.waiting.delete(waiting);
    receives.steps += 1;
    this.#context.timers.clear(entry.timer);
    this.byClient.delete(waiting.request.clientId, entry);
    this.fence.delete(entry);
    this.#quota.add(ownerOf(waiting.request), -1);
    // The request may have kept a selective one from leasing or discarding messages.
    if (receives.isSelective) receives.waiter.wake();
    else if (!receives.isAwaited) receives.waiter.wakeAt(receives.lastUsedMs + idleMs);
  }

  #create(topic: TopicState, group: string): GroupReceives {
    const waiter = this.#context.wakeups.add({ topic: topic.config.name, group }, () => {
      if (receives.isAwaited) return this.#hooks.serve(receives);
      this.#removeIfIdle(receives);
      return false;
    });
    const receives: GroupReceives = new GroupReceives(topic, group, waiter);
    this.#byTopic.set(
      topic,
      (this.#byTopic.get(topic) ?? new Map<string, GroupReceives>()).set(group, receives),
    );
    this.#byGroup.add(group, receives);
    waiter.wake();
    return receives;
  }

  #removeIfIdle(receives: GroupReceives): void {
    const { topic, group, waiter } = receives;
    const nowMs = this.#context.clock();
    const untilMs = (receives.isQuiescent ? receives.lastUsedMs : nowMs) + idleMs;
    if (nowMs < untilMs) return waiter.wakeAt(untilMs);
    // A selector's scan can wake a `GroupReceives` that has already been removed.
    if (!this.#byGroup.delete(group, receives)) return;
    const ofTopic = this.#byTopic.get(topic);
    ofTopic?.delete(group);
    if (ofTopic?.size === 0) this.#byTopic.delete(topic);
    this.#context.wakeups.remove(waiter);
  }
}

function ownerOf({ clientId, group, topic }: ReceiveRequest): WaitOwner {
  return { user: userOf(clientId), group, topic };
}
