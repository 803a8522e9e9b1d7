import { systemClock, type Clock, type Scheduled } from '../runtime/clock.ts';

/** The system clock, moved forward as if the machine had been suspended. Timers keep their real duration. */
export class ShiftedClock implements Clock {
  readonly #shift: BigInt64Array;

  /** @param shift one element in shared memory, to which the test's thread writes the shift in milliseconds */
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
