import type { Clock, Scheduled } from '../../runtime/clock.ts';

/**
 * Calls the Raft node's `tick` at a fixed interval. It adds a tick when an election is due between two ticks, to shorten a
 * failover.
 */
export class Ticker implements Disposable {
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #tick: () => void;
  readonly #regular: Scheduled;
  #election: Scheduled | undefined;

  constructor(clock: Clock, tickMs: number, tick: () => void) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#tick = tick;
    this.#regular = clock.every(tickMs, tick);
  }

  /**
   * Schedules an extra tick if the election deadline, `ms` from now, is less than one tick interval away. The extra tick is
   * harmless if the election is postponed in the meantime.
   */
  electionIn(ms: number): void {
    if (ms <= 0 || ms >= this.#tickMs || this.#election !== undefined) return;
    this.#election = this.#clock.after(ms, () => {
      this.#election = undefined;
      this.#tick();
    });
  }

  [Symbol.dispose](): void {
    this.#regular[Symbol.dispose]();
    this.#election?.[Symbol.dispose]();
  }
}
