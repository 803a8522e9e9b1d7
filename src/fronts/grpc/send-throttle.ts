import type { Gateway } from '../../gateway/api.ts';
import type { Clock, Scheduled } from '../../runtime/clock.ts';

export const throttleLimits = {
  /** A connection with fewer sends in flight is never refused. */
  busySends: 16,
  /** The window is the number of sends that a limited connection may have in flight. */
  windowMin: 4,
  tickMs: 100,
  /** The window grows quickly while sends take less than this. */
  targetMs: 300,
  /** A limit is lifted after this share of the sends' timeout, but no sooner than `limitMsMin`. */
  timeoutShare: 0.125,
  limitMsMin: 300,
  /** The throttle ends after a period in which it has admitted more sends than it has refused. */
  periodMs: 4000,
} as const;

/** The change of the window per tick. It still grows if sends are slow for another reason than the CPU, such as a slow disk. */
const growth = { backlogged: 0.95, slow: 1.005, fast: 1.1 } as const;
/** The weight of the latest tick in the average rate. */
const smoothing = 0.25;

export type ThrottleHost = Pick<Gateway, 'clock' | 'countLateSend'>;

export interface ThrottledConnection {
  /** Sets how many sends the client may have in flight. The connection refuses the further sends that the client has already started. */
  limit(sends: number): void;
  /** Lifts the limit when the sends in flight have ended. */
  lift(): void;
}

export interface ThrottledSend {
  readonly timeoutMs: number;
  /** The sends in flight on the connection, including this one. */
  readonly inFlight: number;
}

interface Limit {
  /** Whether the connection has reached `sends`. Its limit then follows the window. */
  readonly isBusy: boolean;
  readonly sends: number;
  readonly untilMs: number;
}

/**
 * Keeps an overloaded broker from reading more gRPC sends than it can serve, by lowering HTTP/2's limit on concurrent streams.
 *
 * A client then queues its other calls, oldest first, so it would soon send only calls that are about to expire. The throttle therefore
 * lifts each limit periodically, and sets it again as soon as the window is full. The client starts all its queued calls meanwhile, and
 * the HTTP/2 library refuses the excess before any JavaScript runs, at a small fraction of the cost of reading a call.
 */
export class SendThrottle {
  readonly #gateway: ThrottleHost;
  readonly #clock: Clock;
  readonly #isBacklogged: () => boolean;
  readonly #limited = new Map<ThrottledConnection, Limit>();
  #timer: Scheduled | undefined;
  #window = 0;
  #tickMs = 0;
  #sendsInTick = 0;
  #sendsPerMs = 0;
  #periodEndMs = 0;
  /** The refused calls minus the admitted sends in this period. */
  #excess = 0;

  constructor(gateway: ThrottleHost, isBacklogged: () => boolean) {
    this.#gateway = gateway;
    this.#clock = gateway.clock;
    this.#isBacklogged = isBacklogged;
  }

  get isActive(): boolean {
    return this.#timer !== undefined;
  }

  start(): void {
    this.#timer = this.#clock.every(throttleLimits.tickMs, this.#tick);
    this.#window = throttleLimits.busySends;
    this.#tickMs = this.#clock.monotonicMs();
    this.#startPeriod();
  }

  /** Limits a new connection before it can start all the calls that its client is retrying. */
  onConnect(connection: ThrottledConnection): void {
    if (this.isActive) this.#limit(connection, { isBusy: false, forMs: throttleLimits.limitMsMin });
  }

  /** Must be called for each new send while the throttle is active. */
  onSend(connection: ThrottledConnection, { timeoutMs, inFlight }: ThrottledSend): void {
    this.#sendsInTick += 1;
    this.#excess -= 1;
    const { busySends, timeoutShare, limitMsMin } = throttleLimits;
    const limit = this.#limited.get(connection);
    if (limit?.isBusy === true || inFlight < (limit?.sends ?? Math.max(busySends, this.#window))) return;
    this.#limit(connection, { isBusy: true, forMs: Math.max(limitMsMin, timeoutShare * timeoutMs) });
  }

  onRefused(calls: number): void {
    if (!this.isActive) return;
    this.#excess += calls;
    this.#gateway.countLateSend(calls);
  }

  #limit(connection: ThrottledConnection, { isBusy, forMs }: { isBusy: boolean; forMs: number }): void {
    const sends = Math.round(isBusy ? this.#window : Math.max(throttleLimits.busySends, this.#window));
    this.#limited.set(connection, { isBusy, sends, untilMs: this.#clock.monotonicMs() + forMs });
    connection.limit(sends);
  }

  #startPeriod(): void {
    this.#excess = 0;
    this.#periodEndMs = this.#clock.monotonicMs() + throttleLimits.periodMs;
  }

  readonly #tick = (): void => {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#periodEndMs && this.#excess <= 0) return this.#stop();
    if (nowMs >= this.#periodEndMs) this.#startPeriod();
    this.#sendsPerMs +=
      smoothing * (this.#sendsInTick / Math.max(1, nowMs - this.#tickMs) - this.#sendsPerMs);
    [this.#sendsInTick, this.#tickMs] = [0, nowMs];
    if (this.#limited.size > 0)
      this.#window = Math.max(throttleLimits.windowMin, this.#window * this.#growth());
    for (const [connection, { isBusy, sends, untilMs }] of this.#limited) {
      if (nowMs < untilMs) connection.limit(isBusy ? Math.round(this.#window) : sends);
      else if (this.#limited.delete(connection)) connection.lift();
    }
  };

  #growth(): number {
    if (this.#isBacklogged()) return growth.backlogged;
    const isFast = this.#window * this.#limited.size <= this.#sendsPerMs * throttleLimits.targetMs;
    return isFast ? growth.fast : growth.slow;
  }

  #stop(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
    for (const connection of this.#limited.keys()) connection.lift();
    this.#limited.clear();
  }
}
