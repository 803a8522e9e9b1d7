import { systemClock, type Clock, type Scheduled } from '../runtime/clock.ts';

/**
 * A clock that a test can move ahead of the system clock. To the broker, moving the clock looks like a suspend and resume of the
 * machine: the wall time jumps, but pending timers still wait for their real duration.
 */
export class ShiftedClock implements Clock {
  readonly #shift: BigInt64Array;

  /** @param shift a one-element array in shared memory, in which the test's thread stores this clock's lead in milliseconds */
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
  after(...timer: Parameters<Clock['after']>): Scheduled {
    return systemClock.after(...timer);
  }
  every(...timer: Parameters<Clock['every']>): Scheduled {
    return systemClock.every(...timer);
  }

  #shiftMs(): number {
    return Number(Atomics.load(this.#shift, 0));
  }
}
