import type { AvoidTable } from '../../../config/avoid-table.ts';
import type { Reply } from '../../api.ts';

/** Returns how long sends should be redirected away from a broker group after one of its commits took `latencyMs`. */
export function avoidMsAfter(table: AvoidTable, latencyMs: number): number {
  return table.findLast((step) => latencyMs >= step.latencyMs)?.avoidMs ?? 0;
}

/**
 * Detects when this broker group commits so slowly that sends should be redirected to other broker groups that host their topic.
 * The class samples one send at a time, and measures the time from its acceptance to its commit. Until the sampled send commits,
 * the time that it has waited so far counts as the latency.
 */
export class Avoidance {
  /**
   * Whether sends should be redirected to other broker groups. This flag is updated on each tick and after each measured commit,
   * so that sends need not read the clock.
   */
  isSlow = false;
  readonly #table: AvoidTable;
  readonly #clock: () => number;
  /** When the leader accepted the send whose latency is being measured. Undefined if no send is being measured. */
  #takenMs: number | undefined;
  #untilMs = 0;

  constructor(table: AvoidTable, elapsedMs: () => number) {
    this.#table = table;
    this.#clock = elapsedMs;
  }

  /**
   * Wraps a send's reply callback so that it measures the commit latency. Returns `reply` itself if another send is being
   * measured.
   */
  timed<T>(reply: Reply<T>): Reply<T> {
    if (this.#takenMs !== undefined) return reply;
    this.#takenMs = this.#clock();
    return (outcome) => {
      if (outcome.kind === 'done') this.tick();
      this.#takenMs = undefined;
      reply(outcome);
    };
  }

  /** Updates `isSlow`. Called about every 50 ms. */
  tick(): void {
    const nowMs = this.#clock();
    const latencyMs = nowMs - (this.#takenMs ?? nowMs);
    this.#untilMs = Math.max(this.#untilMs, nowMs + avoidMsAfter(this.#table, latencyMs));
    this.isSlow = nowMs < this.#untilMs;
  }
}
