import type { Scheduled } from '../../runtime/clock.ts';
import type { EndReceivesRequest } from '../../store/api.ts';
import type { ClusterBackend } from '../backend.ts';
import type { Cancellation } from '../call-limits.ts';
import { endReceives } from '../operations/receive.ts';

/** The interval at which the request to end the calls is resent. It can overtake a call, or reach only a former leader. */
const resendMs = 200;

/** Tracks a feed's long polls, so that the feed can end them early without losing the messages that are being leased to them. */
export class WaitingCalls {
  readonly #backend: ClusterBackend;
  readonly #keys: Omit<EndReceivesRequest, 'attemptIds'>;
  readonly #signal: Cancellation;
  readonly #attemptIds = new Set<string>();
  #timer: Scheduled | undefined;

  constructor(
    backend: ClusterBackend,
    { topic, group }: Omit<EndReceivesRequest, 'attemptIds'>,
    signal: Cancellation,
  ) {
    this.#backend = backend;
    this.#keys = { topic, group };
    this.#signal = signal;
  }

  /** Whether `end` was called and some calls have not returned yet. */
  get isEnding(): boolean {
    return this.#timer !== undefined;
  }

  add(attemptId: string): void {
    this.#attemptIds.add(attemptId);
  }

  delete(attemptId: string): void {
    this.#attemptIds.delete(attemptId);
    if (this.#attemptIds.size > 0) return;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  /** Asks the leader to respond to all calls now. */
  end(): void {
    if (this.isEnding || this.#attemptIds.size === 0) return;
    this.#timer = this.#backend.clock.every(resendMs, () => this.#send(), { ref: false });
    this.#send();
  }

  #send(): void {
    const request = { attemptIds: [...this.#attemptIds], ...this.#keys };
    const callLimits = { deadlineMs: this.#backend.clock.monotonicMs() + resendMs, signal: this.#signal };
    this.#backend.call(endReceives, request, callLimits).catch(() => undefined);
  }
}
