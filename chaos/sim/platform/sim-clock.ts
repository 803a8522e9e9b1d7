import type { Clock, Scheduled } from '../../../src/runtime/clock.ts';
import type { EventLoop, Incarnation, SimEvent } from '../event-loop.ts';

/** The deviation of a machine's clocks from true time. It outlives the processes on the machine. */
export class Hardware {
  /** The wall clock's offset in ms, which faults can change. */
  wallOffsetMs = 0;
  /** Total time that the machine was suspended, in µs. The boot clock counts it and the monotonic clock does not. */
  suspendedUs = 0;
  /** The time that a simulated year has skipped. All clocks count it, but timers do not. */
  skippedMs = 0;
  #drift = 0;
  #driftsSinceUs = 0;
  #bootUsBefore = 0;
  #monotonicMs = 0;

  /** The fraction by which the clocks run fast, or slow if negative. */
  get drift(): number {
    return this.#drift;
  }

  /** Changes the drift from now on, without making the clocks jump. */
  setDrift(drift: number, nowUs: number): void {
    this.#bootUsBefore = this.bootUs(nowUs);
    this.#driftsSinceUs = nowUs;
    this.#drift = drift;
  }

  bootUs(nowUs: number): number {
    return this.#bootUsBefore + (nowUs - this.#driftsSinceUs) * (1 + this.#drift);
  }

  /** The monotonic clock may stall, but never goes backwards. */
  monotonicMs(nowUs: number): number {
    this.#monotonicMs = Math.max(this.#monotonicMs, (this.bootUs(nowUs) - this.suspendedUs) / 1000);
    return this.#monotonicMs;
  }
}

/** The start time of all simulated wall clocks: 2026-01-01. */
const epochMs = 1_767_225_600_000;

/** Returns the wall clock time at simulated time `us`, without any fault's offset. */
export function wallMsAt(us: number): number {
  return epochMs + Math.floor(us / 1000);
}

/** The delay of `soon`, so that every step takes some time. */
const soonUs = 3;

/** The clock of one process incarnation. */
export class SimClock implements Clock {
  readonly #loop: EventLoop;
  readonly #incarnation: Incarnation;
  readonly #hardware: Hardware;

  constructor(loop: EventLoop, incarnation: Incarnation, hardware: Hardware) {
    this.#loop = loop;
    this.#incarnation = incarnation;
    this.#hardware = hardware;
  }

  monotonicMs(): number {
    return this.#hardware.monotonicMs(this.#loop.now) + this.#hardware.skippedMs;
  }

  wallMs(): number {
    return wallMsAt(this.#loop.now) + this.#hardware.wallOffsetMs + this.#hardware.skippedMs;
  }

  bootMs(): number {
    return this.#hardware.bootUs(this.#loop.now) / 1000 + this.#hardware.skippedMs;
  }

  soon(run: () => void): void {
    this.#loop.schedule(soonUs, this.#incarnation, run);
  }

  after(ms: number, run: () => void): Scheduled {
    const timer = this.#timer(() => {
      // The callback may settle a promise.
      this.#loop.touch();
      run();
    });
    timer.start(ms);
    return timer;
  }

  every(ms: number, run: () => void): Scheduled {
    const timer = this.#timer(() => {
      timer.start(ms);
      run();
    });
    timer.start(ms);
    return timer;
  }

  #timer(run: () => void): SimTimer {
    return new SimTimer({ loop: this.#loop, incarnation: this.#incarnation, hardware: this.#hardware }, run);
  }
}

/** Hides skipped time from Raft's timeouts, as if the heartbeats had continued. A leader can therefore last for a whole year. */
export function withoutSkips(clock: Clock, hardware: Hardware): Clock {
  return {
    monotonicMs: () => clock.monotonicMs() - hardware.skippedMs,
    bootMs: () => clock.bootMs() - hardware.skippedMs,
    wallMs: () => clock.wallMs(),
    soon: (run) => clock.soon(run),
    after: (ms, run) => clock.after(ms, run),
    every: (ms, run) => clock.every(ms, run),
  };
}

interface Place {
  readonly loop: EventLoop;
  readonly incarnation: Incarnation;
  readonly hardware: Hardware;
}

/** A timer on the monotonic clock. Like a real timer, it does not advance while the machine is suspended. */
class SimTimer implements Scheduled {
  readonly #place: Place;
  readonly #run: () => void;
  #event: SimEvent | undefined;

  constructor(place: Place, run: () => void) {
    this.#place = place;
    this.#run = run;
  }

  start(ms: number): void {
    this.#wait((ms * 1000) / (1 + this.#place.hardware.drift));
  }

  [Symbol.dispose](): void {
    if (this.#event !== undefined) this.#event.run = undefined;
  }

  #wait(us: number): void {
    const { loop, incarnation, hardware } = this.#place;
    const dueUs = loop.now + us;
    const { suspendedUs } = hardware;
    this.#event = loop.schedule(us, incarnation, () => {
      const leftUs = dueUs + hardware.suspendedUs - suspendedUs - loop.now;
      // Event times are whole µs, so ignore a smaller remainder.
      if (leftUs < 1) this.#run();
      else this.#wait(leftUs);
    });
  }
}
