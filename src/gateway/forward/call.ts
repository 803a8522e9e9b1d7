import type { ErrorCode } from '../../errors/codes.ts';
import { refused, unknown, type Outcome, type Refusal } from '../../errors/outcome.ts';
import { isUnavailable } from '../../errors/retry-policy.ts';
import { mark } from '../../marks/marks.ts';
import { redirectOf } from '../../model/relocation.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import type { LeaderHint } from './frames.ts';
import type { Target } from './leaders.ts';
import { heldBytes, type AnyOperation, type Operation } from '../operations/operation.ts';
import type { ChangeRequest } from '../change-requests.ts';
import { attemptChange, needsChangeId } from './change-attempt.ts';
import type { LinkReply } from './link.ts';

const backoffMinMs = 20;
const backoffMaxMs = 50;

/** A request for a topic, before the router has chosen the broker group that will serve it. */
export interface TopicRequest<Req, Res> {
  readonly operation: Operation<Req, Res>;
  readonly request: Req;
  readonly topic: string;
}

/** A request to the leader of a broker group. */
export interface CallRequest<Req, Res> {
  readonly operation: Operation<Req, Res>;
  readonly request: Req;
  readonly group: string;
  /**
   * The topic that the request concerns. The call counts against this topic's share of the gateway's limits on calls in flight.
   * Without a topic, it counts against the broker group's share.
   */
  readonly topic?: string | undefined;
  /**
   * Reroutes the call after a SLICE_MOVED refusal, which means that the gateway and the broker group have different versions of
   * the topic's placement. If this method is absent, the caller receives the refusal.
   */
  follow?(what: CallRequest<Req, Res>, limits: CallLimits): Promise<Outcome<Res>>;
  /**
   * Whether another broker group can serve the request in place of `group`. If so, the call ends with SEND_ELSEWHERE. The router
   * calls this method only if the request has definitely not reached a leader.
   */
  hasFallback?(what: CallRequest<Req, Res>, limits: CallLimits): boolean;
}

/**
 * The callback that receives a call's outcome. The type is declared as a method so that TypeScript checks its parameter
 * bivariantly. `Call` can then store a `Settle<T>` for any `T` as a `Settle<unknown>`.
 */
export type Settle<T> = { settle(outcome: Outcome<T> | Promise<Outcome<T>>): void }['settle'];

/** The services that a call needs from the router. */
export interface CallHost {
  /** Returns the monotonic time in ms. All deadlines refer to this clock. */
  nowMs(): number;
  /**
   * Called when an attempt has failed and a retry may succeed. If a broker refused the attempt, `hint` names the current leader
   * according to the refusing broker.
   */
  onWaiting(call: Call, hint: LeaderHint | undefined): void;
  onSettled(call: Call, outcome: Outcome<unknown>): void;
  readonly giveBack: ClusterBackend['giveBack'];
}

/**
 * One request on its way to a broker group's leader. The call makes one attempt at a time, and retries until it gets a final
 * response or its deadline passes. If a retry is refused but an earlier attempt may have taken effect (`#maybeDone`), the call
 * reports the outcome as unknown.
 */
export class Call {
  /** Changes if a leader redirects the call, because the topic has been relocated. */
  group: string;
  /**
   * The call's topic, or its broker group if it has no topic. The gateway shares its capacity for calls in flight among these
   * owners.
   */
  readonly owner: string;
  readonly bytes: number;
  readonly deadlineMs: number;
  readonly startedMs: number;
  readonly operation: AnyOperation;
  readonly #what: CallRequest<unknown, unknown>;
  /**
   * Cleared when the call has settled. A finished call often stays reachable until the next full garbage collection, and this
   * callback would keep the whole response in memory with it.
   */
  #settle: Settle<unknown> | undefined;
  readonly #limits: CallLimits;
  readonly #host: CallHost;
  /** Set if the call is part of an admin change. */
  readonly #identity: ChangeRequest | undefined;
  /**
   * The listener on the caller's abort signal. Only calls that can wait at the leader for a long time, such as long polls, have a
   * listener. For all other calls, `LeaderCalls` checks the signal periodically.
   */
  readonly #onAbort: (() => void) | undefined;
  #target: Target | undefined;
  #withdraw: (() => boolean) | undefined;
  #attempts = 0;
  #maybeDone = false;
  #settled = false;
  #failed = false;
  #retryAtMs = 0;

  constructor(
    what: CallRequest<unknown, unknown>,
    limits: CallLimits,
    host: CallHost,
    settle: Settle<unknown>,
  ) {
    this.group = what.group;
    this.owner = ownerOf(what);
    this.operation = what.operation;
    this.#what = what;
    this.#settle = settle;
    this.bytes = heldBytes(what.operation, what.request);
    this.deadlineMs = limits.deadlineMs;
    this.#limits = limits;
    this.#host = host;
    this.startedMs = host.nowMs();
    if (limits.change !== undefined && needsChangeId(what.operation, what.request))
      this.#identity = limits.change.begin(what.group, what.operation.code);
    if (what.operation.waits !== true) return;
    this.#onAbort = (): void => this.cancel();
    limits.signal.addEventListener('abort', this.#onAbort);
  }

  /** The leader that is handling the current attempt, or undefined between attempts. */
  get target(): Target | undefined {
    return this.#target;
  }

  get aborted(): boolean {
    return this.#limits.signal.aborted;
  }

  get failsFast(): boolean {
    return this.#limits.failsFast === true;
  }

  /** Whether the call listens for its cancellation, and needs no attention before its deadline while a leader has it. */
  get isLongPoll(): boolean {
    return this.#onAbort !== undefined && !this.failsFast;
  }

  /** Whether the call has passed its deadline and any `CallLimits.graceMs`, or has no leader to serve it after `CallLimits.leaderWaitMs`. */
  isOverdue(nowMs: number): boolean {
    const { leaderWaitMs = Infinity, graceMs = 0 } = this.#limits;
    if (this.#target === undefined) return nowMs >= Math.min(this.deadlineMs, this.startedMs + leaderWaitMs);
    return nowMs >= this.deadlineMs + (this.#target.isResponsive ? graceMs : 0);
  }

  /** Whether the next attempt should start now: the call is unfinished, has no attempt in flight, and its backoff has elapsed. */
  due(nowMs: number): boolean {
    return !this.#settled && this.#target === undefined && nowMs >= this.#retryAtMs;
  }

  attempt(target: Target): void {
    if (this.#settled) return;
    const request = this.#requestNow();
    if (this.#attempts > 0) mark('forwardRepeated');
    this.#attempts += 1;
    const attempt = this.#attempts;
    this.#target = target;
    const withdraw = this.#send(target, request, (outcome, hint) => {
      if (attempt === this.#attempts && !this.#settled) this.#onResponse(outcome, hint);
      else if (this.#failed && outcome.kind === 'done') {
        mark('forwardUnclaimed');
        this.#host.giveBack(this.operation, this.#what.request, outcome.value);
      }
    });
    // The response may have arrived synchronously and already started the next attempt.
    if (attempt === this.#attempts && this.#target === target) this.#withdraw = withdraw;
  }

  /** Abandons the current attempt after a leader change, so that the old leader's response is ignored. */
  abandon(): void {
    if (this.#target !== undefined) mark('forwardMoved');
    this.#withdrawAttempt();
  }

  /**
   * Whether the call can be rerouted to another broker group. That is safe only if the request has definitely not reached a
   * leader.
   */
  get hasFallback(): boolean {
    if (this.#target !== undefined || this.#maybeDone) return false;
    return this.#what.hasFallback?.(this.#what, this.#limits) === true;
  }

  passOn(): void {
    this.#giveUp('SEND_ELSEWHERE', `messages for broker group ${this.group} are redirected to other groups`);
  }

  expire(): void {
    this.#giveUp('NO_LEADER', `no leader of group ${this.group} responded before the deadline`);
  }

  cancel(): void {
    this.#giveUp('CLOSED', 'the caller cancelled the request');
  }

  close(): void {
    this.#giveUp('CLOSED', 'the gateway is closing');
  }

  #send(target: Target, request: unknown, reply: LinkReply): () => boolean {
    const { operation, deadlineMs, group: brokerGroup } = this;
    const identity = this.#identity;
    if (identity === undefined && operation.expires !== true) return target.run(operation, request, reply);
    const call = { identity, brokerGroup, deadlineMs, nowMs: () => this.#host.nowMs() };
    return attemptChange(target, call, { operation, request }, reply);
  }

  #requestNow(): unknown {
    const { request } = this.#what;
    if (this.#attempts === 0 || this.operation.forRetry === undefined) return request;
    return this.operation.forRetry(request, this.#host.nowMs() - this.startedMs);
  }

  #onResponse(outcome: Outcome<unknown>, hint: LeaderHint | undefined): void {
    this.#target = undefined;
    this.#withdraw = undefined;
    if (outcome.kind === 'done') this.#finish(outcome);
    else if (outcome.kind === 'unknown') {
      this.#maybeDone = true;
      this.#wait(hint);
    } else if (isUnavailable(outcome.code)) this.#retry(outcome, hint);
    else this.#finish(this.#refusal(outcome));
  }

  #retry(refusal: Refusal, hint: LeaderHint | undefined): void {
    const redirect = redirectOf(refusal);
    this.group = redirect ?? this.group;
    this.#wait(redirect === undefined ? hint : undefined);
  }

  #wait(hint: LeaderHint | undefined): void {
    this.#retryAtMs = this.#host.nowMs() + Math.min(backoffMaxMs, backoffMinMs + 10 * this.#attempts);
    this.#host.onWaiting(this, hint);
  }

  #refusal(refusal: Refusal): Outcome<unknown> {
    if (!this.#maybeDone || !this.operation.changes) return refusal;
    const { code, message } = refusal;
    mark('forwardRefusalWithheld');
    return (
      this.operation.outcomeOfRetry?.(code) ??
      unknown(`an earlier attempt got no response, and the retry failed with ${code}: ${message}`)
    );
  }

  #giveUp(code: ErrorCode, message: string): void {
    if (this.#settled) return;
    this.#withdrawAttempt();
    this.#finish(this.#refusal(refused(code, message)));
  }

  #withdrawAttempt(): void {
    if (this.#target === undefined) return;
    this.#attempts += 1; // ignore a late response to this attempt
    const unsent = this.#withdraw?.() ?? false;
    if (!unsent) this.#maybeDone = true;
    this.#target = undefined;
    this.#withdraw = undefined;
    this.#retryAtMs = 0;
  }

  #finish(outcome: Outcome<unknown>): void {
    this.#settled = true;
    this.#failed = outcome.kind !== 'done';
    if (this.#onAbort !== undefined) this.#limits.signal.removeEventListener('abort', this.#onAbort);
    this.#identity?.settled(outcome);
    this.#host.onSettled(this, outcome);
    const what = this.#what;
    const settle = this.#settle;
    this.#settle = undefined;
    settle?.(wasMoved(outcome) && what.follow !== undefined ? what.follow(what, this.#limits) : outcome);
  }
}

/**
 * Whether the broker group refused the request because its version of the topic's placement differs from the version that the
 * gateway used for routing.
 */
export function wasMoved(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'refused' && outcome.code === 'SLICE_MOVED';
}

/**
 * Whether the broker group declined to store the messages, so that the gateway must send them to another broker group of the
 * topic.
 */
export function wasRedirected(outcome: Outcome<unknown>): boolean {
  return outcome.kind === 'refused' && outcome.code === 'SEND_ELSEWHERE';
}

/**
 * Returns a key for the call's topic, or for its broker group if the call has no topic. The gateway shares its capacity for calls
 * in flight among these keys.
 */
export function ownerOf({ group, topic }: Pick<CallRequest<unknown, unknown>, 'group' | 'topic'>): string {
  return topic === undefined ? `group ${group}` : `topic ${topic}`;
}
