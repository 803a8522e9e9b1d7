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
import { maySpend, type Share } from '../../store/share.ts';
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
   * @default 65536 calls, 128 MiB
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
const aliveMax = 16_384;

/** The number and total size of the calls in flight for one topic, or for one broker group if the calls have no topic. */
interface CallShare {
  readonly calls: Share;
  readonly bytes: Share;
}

/**
 * Sends each call to the leader of the call's broker group. After a transient refusal, a broken stream or a leader change, this
 * class retries the call until its deadline. One timer drives the retries and deadlines of all calls.
 */
export class LeaderCalls implements Disposable {
  readonly #deps: RouterDeps;
  readonly #leaders: Leaders;
  readonly #calls = new Set<Call>();
  readonly #unsubscribe: () => void;
  readonly #bounds: { readonly calls: number; readonly bytes: number };
  readonly #alive = new Set<string>();
  readonly #probedAtMs = new Map<string, number>();
  readonly #host: CallHost;
  #aliveTimer: Scheduled | undefined;
  /** The number and total size of the calls in flight for each topic or broker group, keyed by `Call.owner`. */
  readonly #shares = new Map<string, CallShare>();
  #bytes = 0;
  #sweepTimer: Scheduled | undefined;
  #sweepAtMs = Infinity;
  #view: ClusterView | undefined;
  #closed = false;

  constructor(deps: RouterDeps, giveBack: ClusterBackend['giveBack']) {
    this.#deps = deps;
    this.#bounds = deps.callLimits ?? { calls: 65_536, bytes: 128 * 1024 * 1024 };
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
    const share = this.#shares.get(owner) ?? { calls: { held: 0 }, bytes: { held: 0 } };
    if (!this.#hasRoom(share, bytes)) {
      this.#deps.refusals?.count('gateway-calls');
      const text = `too many requests for ${owner} are pending in this gateway; retry later`;
      return Promise.resolve(refused('OVERLOADED', text));
    }
    this.#shares.set(owner, share);
    return new Promise((resolve) => {
      const settle: Settle<Res> = resolve;
      const call = new Call(what, limits, this.#host, settle);
      this.#calls.add(call);
      this.#bytes += call.bytes;
      this.#deps.memory?.addRequest(call.bytes);
      share.calls.held += 1;
      share.bytes.held += call.bytes;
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
    if (this.#closed || this.#alive.size >= aliveMax) return;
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
    for (const call of this.#calls) call.close();
    this.#leaders.close();
  }

  #hasRoom({ calls, bytes }: CallShare, more: number): boolean {
    const { calls: callsMax, bytes: bytesMax } = this.#bounds;
    return maySpend(calls, 1, callsMax - this.#calls.size) && maySpend(bytes, more, bytesMax - this.#bytes);
  }

  #advance(call: Call): void {
    const target = this.#leaders.target(call.group);
    if (target !== undefined) call.attempt(target);
    else this.#probe(call.group);
  }

  #onWaiting(call: Call, hint: LeaderHint | undefined): void {
    if (this.#closed) {
      call.close();
      return;
    }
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
    this.#bytes -= call.bytes;
    this.#deps.memory?.addRequest(-call.bytes);
    const share = this.#shares.get(call.owner);
    if (share === undefined) return;
    share.calls.held -= 1;
    share.bytes.held -= call.bytes;
    if (share.calls.held === 0) this.#shares.delete(call.owner);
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
    for (const call of this.#calls) {
      if (call.group !== group || call.target === target) continue;
      call.abandon();
      call.attempt(target);
    }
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
    for (const call of this.#calls) {
      if (call.isOverdue(now) || (call.failsFast && !this.hasLeader(call.group))) call.expire();
      else if (call.aborted) call.cancel();
      else if (call.hasFallback) call.passOn();
      else if (call.due(now)) this.#advance(call);
      waiting ||= call.target === undefined;
    }
    if (this.#calls.size > 0) this.#arm(waiting ? waitingSweepMs : deadlineSweepMs);
  }

  #flushAlive(): void {
    this.#aliveTimer = undefined;
    for (const clientId of this.#alive) this.#notifyAll(noticeCode.clientAlive, clientId);
    this.#alive.clear();
  }

  #notifyAll(code: number, clientId: string): void {
    for (const { name } of this.#deps.view().groups) this.#leaders.target(name)?.notify(code, clientId);
  }
}
