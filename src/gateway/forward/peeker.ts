import { crc32 } from 'node:zlib';
import { done, type Outcome } from '../../errors/outcome.ts';
import { topicQueuesMax } from '../../model/placement.ts';
import { isOrdered, type TopicType } from '../../model/topics.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { Delivery, PeekRequest, PeekResult, ReceiveRequest } from '../../store/api.ts';
import type { CallLimits } from '../call-limits.ts';
import { peek, receive } from '../operations/receive.ts';
import type { LeaderCalls } from './leader-calls.ts';
import { isHosted } from '../../store/consumers/lease-limits.ts';

/** The broker groups that host a topic. */
interface Holders {
  readonly groups: readonly string[];
  readonly type: TopicType | undefined;
  /** The version of the topic's placement. It distinguishes this topic from a deleted topic that had the same name. */
  readonly incarnation: number;
}

/** The broker group from which to receive messages. */
interface Place {
  readonly group: string;
  /** How long to wait for messages in that broker group. */
  readonly pollMs: number;
}

/**
 * The usual timeout of a peek, which checks a leader for available messages without leasing them. The timeout is short, so that a
 * slow leader does not delay messages that other broker groups could deliver.
 */
const turnMs = 100;
/**
 * The extended timeout of a peek (a check for available messages). It applies when a consumer group first contacts a broker
 * group, and when the gateway peeks at all broker groups without long-polling.
 */
const responseMs = 1000;
const begunMax = 65_536;
/**
 * How long a receive call waits at a broker group that has just reported available messages. If another consumer leased those
 * messages first, the gateway asks all broker groups again after this time.
 */
const takeMs = 50;

/**
 * Receives messages from a topic that spans several broker groups. The gateway first peeks: it asks the broker groups whether
 * they have messages, without leasing any. It then leases messages from only one broker group, so no messages are left leased in
 * a broker group that responds too late. If a broker group joins the topic during a long poll, the leaders end the poll, and the
 * next poll includes the new broker group.
 */
export class Peeker {
  readonly #clock: Clock;
  readonly #calls: LeaderCalls;
  #turn = 0;
  /**
   * The broker groups in which a consumer group is known to have a start offset for a topic. The key consists of the consumer
   * group, the topic and the placement version. The version keeps a recreated topic from matching the deleted topic's entry.
   */
  readonly #begun = new Map<string, Set<string>>();

  constructor(clock: Clock, calls: LeaderCalls) {
    this.#clock = clock;
    this.#calls = calls;
  }

  async receive(
    request: ReceiveRequest,
    holders: Holders,
    limits: CallLimits,
  ): Promise<Outcome<readonly Delivery[]>> {
    const startMs = this.#clock.monotonicMs();
    const endMs = startMs + request.pollMs;
    const groups = this.#inTurn(holders.groups, request.attemptId);
    let place = await this.#peekOnce(request, { ...holders, groups }, limits);
    // A drain ends only when no broker group reports messages.
    const isOver = (): boolean =>
      (request.isDrain !== true && this.#clock.monotonicMs() >= endMs) || limits.signal.aborted;
    for (;;) {
      const remainingMs = endMs - this.#clock.monotonicMs();
      if (place === undefined) {
        const hasBegunElsewhere = this.#begunOf(request, holders.incarnation).size > 0;
        const wanted = { ...request, pollMs: Math.max(0, remainingMs), hasBegunElsewhere };
        const found = await this.#peekAt(wanted, groups, limits);
        if (found.kind !== 'done') return found;
        if (found.value === undefined) return done([]);
        place = found.value;
      }
      const taken = await this.#take(
        reissued(request, this.#clock.monotonicMs() - startMs),
        { ...place, pollMs: Math.min(place.pollMs, remainingMs) },
        limits,
      );
      if (taken.kind !== 'done' || taken.value.length > 0 || isOver()) return taken;
      place = undefined;
    }
  }

  /**
   * Rotates the list of broker groups, so that each is asked first equally often. If the request has an attempt id (an
   * idempotency key that retries reuse), the id determines the rotation. A retry on any gateway then starts at the same broker
   * group as the original request.
   */
  #inTurn(groups: readonly string[], attemptId: string): readonly string[] {
    const at = (attemptId === '' ? this.#turn++ : crc32(attemptId)) % groups.length;
    return [...groups.slice(at), ...groups.slice(0, at)];
  }

  #begunOf({ group, topic }: ReceiveRequest, incarnation: number): Set<string> {
    const key = `${group} ${topic} ${incarnation}`;
    const known = this.#begun.get(key);
    if (known !== undefined) return known;
    const [oldest] = this.#begun.keys();
    if (this.#begun.size >= begunMax && oldest !== undefined) this.#begun.delete(oldest);
    const begun = new Set<string>();
    this.#begun.set(key, begun);
    return begun;
  }

  /**
   * Asks for available messages without waiting for new ones, and returns the best broker group to receive from. Normally asks
   * only the first broker group that has a leader. Asks all broker groups in these cases:
   * - The topic is FIFO or the consumer can own message groups, because a retry must find the original request's messages.
   * - The topic is PRIORITY, because the highest priority must be delivered first.
   * - The consumer group is new, because every broker group must set a start offset before the consumer gets a response. A
   * consumer group that starts at the latest message would otherwise miss messages stored in the meantime.
   * - The request retries a lost response. It then even waits for leaderless broker groups, because a request that leases new
   * messages can no longer recover the lost ones.
   */
  async #peekOnce(
    request: ReceiveRequest,
    { groups, type, incarnation }: Holders,
    { signal, recoverUntilMs = -Infinity }: CallLimits,
  ): Promise<Place | undefined> {
    const nowMs = this.#clock.monotonicMs();
    const led = groups.filter((group) => this.#calls.hasLeader(group));
    const begun = this.#begunOf(request, incarnation);
    const peeksAll =
      (type !== undefined && isOrdered(type)) || type === 'PRIORITY' || isHosted(request.clientId);
    const asked =
      nowMs < recoverUntilMs ? groups : led.filter((group, at) => peeksAll || at === 0 || !begun.has(group));
    const waitMs = asked.every((group) => begun.has(group)) ? turnMs : responseMs;
    const limits = { deadlineMs: Math.max(nowMs + waitMs, recoverUntilMs), signal };
    const wanted = { ...request, pollMs: 0, hasBegunElsewhere: begun.size > 0 };
    const outcomes = await Promise.all(
      asked.map(async (group) => ({
        group,
        outcome: await this.#peek(wanted, group, limits),
      })),
    );
    for (const { group, outcome } of outcomes) if (outcome.kind === 'done') begun.add(group);
    const [best] = outcomes.toSorted((a, b) => rankOf(b.outcome) - rankOf(a.outcome));
    return best && placeOf(best.group, best.outcome);
  }

  /**
   * Asks all broker groups concurrently for available messages, and returns the first broker group that has some. The result is
   * undefined if none has messages within `request.pollMs`.
   */
  #peekAt(
    request: PeekRequest,
    groups: readonly string[],
    { signal, deadlineMs }: CallLimits,
  ): Promise<Outcome<Place | undefined>> {
    const waits = request.pollMs > 0;
    const led = groups.filter((group) => this.#calls.hasLeader(group));
    // A peek that can wait includes leaderless broker groups, because they may elect a leader in time.
    const asked = waits || led.length === 0 ? groups : led;
    // A drain must not mistake a slow leader for one that has no messages.
    const untilMs =
      waits || request.isDrain === true
        ? deadlineMs
        : Math.min(deadlineMs, this.#clock.monotonicMs() + responseMs);
    const over = new AbortController();
    const giveUp = (): void => over.abort();
    if (signal.aborted) giveUp();
    return new Promise((resolve) => {
      let remaining = asked.length;
      let hasResponse = false;
      const finish = (outcome: Outcome<Place | undefined>): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(outcome);
        giveUp();
      };
      signal.addEventListener('abort', giveUp);
      const ask = async (group: string): Promise<void> => {
        const outcome = await this.#peek(request, group, { deadlineMs: untilMs, signal: over.signal });
        const place = placeOf(group, outcome);
        remaining -= 1;
        hasResponse ||= outcome.kind === 'done';
        if (place !== undefined) finish(done(place));
        // One empty response ends a long-polling peek, because it means that the poll time is over in every broker group.
        else if (hasResponse && (waits || remaining === 0)) finish(done(undefined));
        else if (remaining === 0 && outcome.kind !== 'done') finish(outcome);
      };
      for (const group of asked) void ask(group);
    });
  }

  #peek(request: PeekRequest, group: string, limits: CallLimits): Promise<Outcome<PeekResult>> {
    return this.#calls.call({ operation: peek, request, topic: request.topic, group }, limits);
  }

  #take(
    request: ReceiveRequest,
    { group, pollMs }: Place,
    limits: CallLimits,
  ): Promise<Outcome<readonly Delivery[]>> {
    const wanted = { ...request, pollMs: Math.max(0, pollMs) };
    return this.#calls.call({ operation: receive, request: wanted, topic: request.topic, group }, limits);
  }
}

/** Advances `issuedMs`, so that the leader does not mistake a request for a late copy of one that was retried before it (S63). */
function reissued(request: ReceiveRequest, elapsedMs: number): ReceiveRequest {
  const { issuedMs } = request;
  return issuedMs === undefined ? request : { ...request, issuedMs: issuedMs + Math.floor(elapsedMs) };
}

/**
 * Decides how to receive from a broker group, given its response to a peek (a check for available messages). Returns undefined if
 * the broker group has no messages. If its leader is too old to support peeks, the gateway long-polls it for the rest of the poll
 * time.
 */
function placeOf(group: string, outcome: Outcome<PeekResult>): Place | undefined {
  if (outcome.kind === 'refused' && outcome.code === 'UNSUPPORTED') return { group, pollMs: Infinity };
  return outcome.kind === 'done' && outcome.value.has !== 'nothing' ? { group, pollMs: takeMs } : undefined;
}

/**
 * Scores a broker group's response to a peek (a check for available messages). The gateway receives from the broker group with
 * the highest score. Messages that an earlier try of the same request leased score highest, and other messages score by priority.
 */
function rankOf(outcome: Outcome<PeekResult>): number {
  if (outcome.kind !== 'done' || outcome.value.has === 'nothing') return -1;
  // In a PRIORITY topic, each broker group has one queue per priority, so the queue id gives the priority.
  return outcome.value.has === 'attempt' ? Infinity : outcome.value.queueId % topicQueuesMax;
}
