import { systemClock, type Clock, type Scheduled } from '../runtime/clock.ts';

/**
 * A clock that runs ahead of the system clock by an amount that a test controls. A jump looks to the broker as if the machine had
 * been suspended, so timers keep their real duration.
 */
export class ShiftedClock implements Clock {
  readonly #shift: BigInt64Array;

  /** @param shift a one-element array in shared memory. The test's thread writes to it how many milliseconds this clock is ahead. */
  constructor(shift: BigInt64Array) {
    this.#shift = shift;
  }

  wallMs(): number {
    return systemClock.wallMs() + this.#shiftMs();
  }
  bootMs(): number {
    return systemClock.bootMs() + this.#shiftMs();
  }
  monotonicMs(): number {
    return systemClock.monotonicMs();
  }
  soon(run: () => void): void {
    systemClock.soon(run);
  }
  after(ms: number, run: () => void): Scheduled {
    return systemClock.after(ms, run);
  }
  every(ms: number, run: () => void): Scheduled {
    return systemClock.every(ms, run);
  }

  #shiftMs(): number {
    return Number(Atomics.load(this.#shift, 0));
  }
}
