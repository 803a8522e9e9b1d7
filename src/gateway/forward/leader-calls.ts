import { sendToQueue } from '../operations/classic-queues.ts';
import { refused, type Outcome } from '../../errors/outcome.ts';
import type { Scheduled } from '../../runtime/clock.ts';
import type { BrokerGroupLeader } from '../../store/leader/leader.ts';
import type { ClusterBackend } from '../backend.ts';
import type { CallLimits } from '../call-limits.ts';
import { heldBytes } from '../operations/operation.ts';
import { send } from '../operations/send.ts';
import {
  Call,
  ownerOf,
  wasRedirected,
  wasMoved,
  type CallHost,
  type CallRequest,
  type Settle,
} from './call.ts';
import { noticeCode, type LeaderHint } from './frames.ts';
import { Leaders } from './leaders.ts';
import type { Refusals } from '../../metrics/refusals.ts';
import type { SendTimes } from '../../metrics/send-times.ts';
import type { MemoryBudget } from '../../net/memory/budget.ts';
import { PendingCalls } from './pending-calls.ts';
import { RequestBudget, type RequestLimits } from './request-budget.ts';
import { defaultForwardLimits, type ForwardLimits, type RouterPlatform } from './service-deps.ts';
import type { ClusterView } from '../../model/cluster.ts';
import { differsOnlyInTopics } from '../view/routes.ts';

export interface RouterDeps {
  readonly platform: RouterPlatform;
  readonly view: () => ClusterView;
  /** Calls `listener` after each change of the cluster view. Returns a function that unsubscribes. */
  readonly onViewChange: (listener: () => void) => () => void;
  readonly localLeader: (group: string) => BrokerGroupLeader | undefined;
  /** The broker name of this process, if it is a broker. */
  readonly selfName?: string;
  /** The limits of each stream on which this gateway forwards requests to a leader. */
  readonly limits?: ForwardLimits;
  /**
   * The maximum number and total size of this gateway's calls in flight, including calls that wait for a leader. A call is also
   * refused if its topic or broker group would then hold more capacity than is still free, so that one topic cannot starve the
   * others.
   * @default as in `defaultForwardLimits`
   */
  readonly callLimits?: { readonly calls: number; readonly bytes: number };
  /** Counts the calls that are refused because a limit is reached. */
  readonly refusals?: Refusals;
  readonly sendTimes?: SendTimes;
  /** The budget against which large requests count while they are in flight. @default none */
  readonly memory?: MemoryBudget;
}

/**
 * How often the timer checks all calls for retries, deadlines and cancellation while some call is waiting for a leader. When no
 * call is waiting, the timer uses the longer `deadlineSweepMs`.
 */
const waitingSweepMs = 10;
const deadlineSweepMs = 40;
const probeEveryMs = 50;
const aliveFlushMs = 200;
const aliveBatchMax = 512;
/** At most this many long polls are retried or ended in one turn, so that they cannot stall a new leader. */
const pollsPerTurn = 128;
/** With more calls than that, a long poll that finds no leader waits for up to this long, or until a leader is announced. */
const crowdedRetryMs = 500;

/**
 * Sends each call to the leader of the call's broker group. After a transient refusal, a broken stream or a leader change, this
 * class retries the call until its deadline. One timer drives the retries and deadlines of all calls.
 */
export class LeaderCalls implements Disposable {
  readonly #deps: RouterDeps;
  readonly #leaders: Leaders;
  readonly #calls = new PendingCalls();
  readonly #unsubscribe: () => void;
  readonly #bounds: RequestLimits;
  readonly #budget: RequestBudget;
  readonly #alive = new Set<string>();
  readonly #probedAtMs = new Map<string, number>();
  readonly #host: CallHost;
  #aliveTimer: Scheduled | undefined;
  /** The number and total size of the calls in flight for each topic or broker group, keyed by `Call.owner`. */
  readonly #shares = new Map<string, RequestBudget>();
  #sweepTimer: Scheduled | undefined;
  #sweepAtMs = Infinity;
  #view: ClusterView | undefined;
  #closed = false;

  constructor(deps: RouterDeps, giveBack: ClusterBackend['giveBack']) {
    this.#deps = deps;
    const { callLimits } = deps;
    this.#bounds =
      callLimits === undefined
        ? defaultForwardLimits
        : { requests: callLimits.calls, bytes: callLimits.bytes };
    this.#budget = new RequestBudget(this.#bounds);
    this.#leaders = new Leaders({
      platform: deps.platform,
      view: deps.view,
      localLeader: deps.localLeader,
      selfName: deps.selfName,
      limits: deps.limits ?? defaultForwardLimits,
      onHint: (group) => this.#redirect(group),
    });
    this.#host = {
      nowMs: () => deps.platform.clock.monotonicMs(),
      onWaiting: (call, hint) => this.#onWaiting(call, hint),
      onSettled: (call, outcome) => this.#onSettled(call, outcome),
      giveBack,
    };
    this.#unsubscribe = deps.onViewChange(() => this.#onView());
  }

  /** The number of calls in flight, including calls that wait for a leader. */
  get pending(): number {
    return this.#calls.size;
  }

  call<Req, Res>(what: CallRequest<Req, Res>, limits: CallLimits): Promise<Outcome<Res>> {
    if (this.#closed) return Promise.resolve(refused('CLOSED', 'the gateway is closing'));
    if (limits.signal.aborted) return Promise.resolve(refused('CLOSED', 'the caller cancelled the request'));
    const bytes = heldBytes(what.operation, what.request);
    const owner = ownerOf(what);
    const share = this.#shares.get(owner) ?? new RequestBudget(this.#bounds);
    if (!this.#budget.hasRoom({ operation: what.operation, bytes }, share)) {
      this.#deps.refusals?.count('gateway-calls');
      const text = `too many requests for ${owner} are pending in this gateway; retry later`;
      return Promise.resolve(refused('OVERLOADED', text));
    }
    this.#shares.set(owner, share);
    return new Promise((resolve) => {
      const settle: Settle<Res> = resolve;
      const call = new Call(what, limits, this.#host, settle);
      this.#calls.add(call);
      this.#budget.add(call, 1);
      this.#deps.memory?.addRequest(call.bytes);
      share.add(call, 1);
      // Do not send a request after its deadline, because the caller may already have sent it to another broker group.
      if (call.startedMs >= call.deadlineMs) {
        call.expire();
        return;
      }
      this.#advance(call);
      this.#arm(call.target === undefined ? waitingSweepMs : deadlineSweepMs);
    });
  }

  /** Whether a leader of the broker group is currently known. */
  hasLeader(group: string): boolean {
    return this.#leaders.target(group) !== undefined;
  }

  clientAlive(clientId: string): void {
    if (this.#closed) return;
    if (this.#alive.size >= aliveBatchMax) this.#flushAlive();
    this.#alive.add(clientId);
    this.#aliveTimer ??= this.#deps.platform.clock.after(aliveFlushMs, () => this.#flushAlive());
  }

  clientGone(clientId: string): void {
    this.#alive.delete(clientId);
    if (!this.#closed) this.#notifyAll(noticeCode.clientGone, clientId);
  }

  [Symbol.dispose](): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#unsubscribe();
    this.#sweepTimer?.[Symbol.dispose]();
    this.#aliveTimer?.[Symbol.dispose]();
    for (const call of this.#calls.all()) call.close();
    this.#leaders.close();
  }

  #advance(call: Call): void {
    const target = this.#leaders.target(call.group);
    if (target !== undefined) return call.attempt(target);
    this.#backOff(call);
    this.#probe(call.group);
  }

  #backOff(call: Call): void {
    if (call.isLongPoll && this.#calls.size > pollsPerTurn)
      this.#calls.suspend(call, Math.min(call.deadlineMs, this.#host.nowMs() + crowdedRetryMs));
  }

  #onWaiting(call: Call, hint: LeaderHint | undefined): void {
    if (this.#closed) {
      call.close();
      return;
    }
    this.#calls.resume(call);
    this.#backOff(call);
    this.#arm(waitingSweepMs);
    if (hint?.leader === undefined) this.#probe(call.group);
    else this.#leaders.learn(call.group, hint);
  }

  #onSettled(call: Call, outcome: Outcome<unknown>): void {
    if (!this.#calls.delete(call)) return;
    // A rerouted send continues as a new call to another broker group, so only the new call records its latency.
    const continues = wasMoved(outcome) || wasRedirected(outcome);
    if ((call.operation.name === send.name || call.operation.name === sendToQueue.name) && !continues)
      this.#deps.sendTimes?.add(outcome.kind, this.#host.nowMs() - call.startedMs);
    this.#budget.add(call, -1);
    this.#deps.memory?.addRequest(-call.bytes);
    const share = this.#shares.get(call.owner);
    if (share === undefined) return;
    share.add(call, -1);
    if (share.isEmpty) this.#shares.delete(call.owner);
  }

  #onView(): void {
    if (this.#closed) return;
    const before = this.#view;
    this.#view = this.#deps.view();
    // Redirecting visits every pending call, which is too expensive to repeat for each new topic.
    if (before !== undefined && differsOnlyInTopics(before, this.#view)) return;
    for (const { name } of this.#view.groups) this.#redirect(name);
    this.#leaders.prune();
  }

  /** Sends all pending calls for a broker group to its current leader, except the calls that this leader has already received. */
  #redirect(group: string): void {
    const target = this.#leaders.target(group);
    if (target === undefined) return;
    let polls = 0;
    for (const call of this.#calls.all()) {
      if (call.group !== group || call.target === target) continue;
      this.#calls.resume(call);
      if (call.isLongPoll && (polls += 1) > pollsPerTurn) continue;
      call.abandon();
      call.attempt(target);
    }
    if (polls > pollsPerTurn) this.#arm(waitingSweepMs);
  }

  /** Asks a broker of the given broker group to name the current leader, at most once every `probeEveryMs` per broker group. */
  #probe(group: string): void {
    const now = this.#host.nowMs();
    if (now - (this.#probedAtMs.get(group) ?? -Infinity) < probeEveryMs) return;
    this.#probedAtMs.set(group, now);
    this.#leaders.probe(group);
  }

  #arm(delayMs: number): void {
    const at = this.#host.nowMs() + delayMs;
    if (this.#closed || at >= this.#sweepAtMs) return;
    this.#sweepTimer?.[Symbol.dispose]();
    this.#sweepAtMs = at;
    this.#sweepTimer = this.#deps.platform.clock.after(delayMs, () => this.#sweep());
  }

  #sweep(): void {
    this.#sweepAtMs = Infinity;
    const now = this.#host.nowMs();
    let waiting = false;
    let polls = 0;
    for (const call of this.#calls.active(now)) {
      if (call.isLongPoll && polls === pollsPerTurn) waiting = true;
      else {
        if (this.#review(call, now) && call.isLongPoll) polls += 1;
        waiting ||= call.target === undefined;
      }
    }
    if (this.#calls.size > 0) this.#arm(waiting ? waitingSweepMs : deadlineSweepMs);
  }

  /** Ends or retries the call if necessary, and returns whether it did. */
  #review(call: Call, nowMs: number): boolean {
    if (this.#endIfOver(call, nowMs)) return true;
    if (call.isLongPoll && call.target !== (this.#leaders.target(call.group) ?? call.target)) call.abandon();
    const isDue = call.due(nowMs);
    if (isDue) this.#advance(call);
    if (call.isLongPoll && call.target !== undefined) this.#calls.suspend(call, call.deadlineMs);
    return isDue;
  }

  #endIfOver(call: Call, nowMs: number): boolean {
    if (call.isOverdue(nowMs) || (call.failsFast && !this.hasLeader(call.group))) call.expire();
    else if (call.aborted) call.cancel();
    else if (call.hasFallback) call.passOn();
    else return false;
    return true;
  }

  #flushAlive(): void {
    this.#aliveTimer?.[Symbol.dispose]();
    this.#aliveTimer = undefined;
    for (const clientId of this.#alive) this.#notifyAll(noticeCode.clientAlive, clientId);
    this.#alive.clear();
  }

  #notifyAll(code: number, clientId: string): void {
    for (const { name } of this.#deps.view().groups) this.#leaders.target(name)?.notify(code, clientId);
  }
}
