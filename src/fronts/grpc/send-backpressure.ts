import type { Clock } from '../../runtime/clock.ts';
import {
  SendThrottle,
  type ThrottledConnection,
  type ThrottledSend,
  type ThrottleHost,
} from './send-throttle.ts';

export const backpressureLimits = {
  /** A connection is busy if it starts this many sends within `busyMs`. Other connections are always read. */
  busySends: 8,
  busyMs: 100,
  /** How often the server checks whether it can resume a connection. It resumes one after `resumeMsMax` in any case. */
  checkMs: 2,
  resumeMsMax: 1000,
  /** The throttle starts when the sends of a paused connection wait in socket buffers for half of their timeout, and for at least this long. */
  staleMsMin: 1000,
  /** The throttle starts only this soon after a pause. */
  recentMs: 2000,
} as const;

export interface SendConnection extends ThrottledConnection {
  pause(): void;
  resume(): void;
  ping(onAcknowledged: () => void): void;
}

interface State {
  sends: number;
  sinceMs: number;
  /** When the server sent the ping that the client has not acknowledged yet. */
  pingedMs: number | undefined;
}

/**
 * Pauses the busy gRPC connections of a broker that is short of CPU, because reading a call costs almost as much as serving it.
 *
 * Their sends then wait in socket buffers, where they may expire. A client acknowledges a ping behind the calls that it has already
 * written, so an unacknowledged ping shows how long those have waited. If that is too long, the load is more than a burst, and
 * `SendThrottle` takes over.
 */
export class SendBackpressure {
  readonly throttle: SendThrottle;
  readonly #clock: Clock;
  readonly #isBacklogged: () => boolean;
  readonly #states = new WeakMap<SendConnection, State>();
  /** In the order in which they resume. */
  readonly #paused = new Set<SendConnection>();
  #pausedMs = -Infinity;
  #resumedMs = 0;
  #isScheduled = false;

  constructor(gateway: ThrottleHost, isBacklogged: () => boolean) {
    this.#clock = gateway.clock;
    this.#isBacklogged = isBacklogged;
    this.throttle = new SendThrottle(gateway, isBacklogged);
  }

  /** Must be called for each new send. */
  onSend(connection: SendConnection, send: ThrottledSend): void {
    if (this.throttle.isActive) return this.throttle.onSend(connection, send);
    const known = this.#states.get(connection);
    if (known?.pingedMs === undefined && !this.#isBacklogged()) return;
    const { busySends, busyMs, staleMsMin, recentMs } = backpressureLimits;
    const nowMs = this.#clock.monotonicMs();
    const state = known ?? { sends: 0, sinceMs: nowMs, pingedMs: undefined };
    this.#states.set(connection, state);
    // A client that has merely frozen acknowledges its ping late too, when the backlog has long ended.
    const isStale = nowMs - (state.pingedMs ?? nowMs) > Math.max(staleMsMin, send.timeoutMs / 2);
    if (isStale && nowMs - this.#pausedMs < recentMs) return this.throttle.start();
    if (nowMs - state.sinceMs > busyMs) [state.sends, state.sinceMs] = [0, nowMs];
    state.sends += 1;
    if (state.sends >= busySends && this.#isBacklogged()) this.#pause(connection, state, nowMs);
  }

  #pause(connection: SendConnection, state: State, nowMs: number): void {
    connection.pause();
    this.#paused.add(connection);
    this.#pausedMs = nowMs;
    if (state.pingedMs === undefined) {
      state.pingedMs = nowMs;
      connection.ping(() => (state.pingedMs = undefined));
    }
    if (this.#isScheduled) return;
    [this.#isScheduled, this.#resumedMs] = [true, nowMs];
    this.#clock.after(backpressureLimits.checkMs, this.#resumeNext);
  }

  readonly #resumeNext = (): void => {
    const { checkMs, resumeMsMax } = backpressureLimits;
    const [first] = this.#paused;
    const nowMs = this.#clock.monotonicMs();
    if (
      first !== undefined &&
      (this.throttle.isActive || !this.#isBacklogged() || nowMs - this.#resumedMs > resumeMsMax)
    ) {
      this.#paused.delete(first);
      this.#resumedMs = nowMs;
      first.resume();
    }
    this.#isScheduled = this.#paused.size > 0;
    if (this.#isScheduled) this.#clock.after(checkMs, this.#resumeNext);
  };
}
