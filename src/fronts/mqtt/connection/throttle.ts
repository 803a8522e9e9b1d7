import type { Clock } from '../../../runtime/clock.ts';
import type { Submitter, Work } from './work.ts';

/**
 * Holds the work of publishers while the topic's quota is exhausted, so that it does not delay the work of other connections. A
 * connection's saves do not depend on its messages, and are never held.
 */
export class Throttle {
  readonly #clock: Clock;
  readonly #held = new Map<Submitter, Work[]>();
  #sinceMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isActive(): boolean {
    return this.#held.size > 0;
  }

  /** Returns the time since the first call that followed `endWait`. */
  waitedMs(): number {
    this.#sinceMs ??= this.#clock.monotonicMs();
    return this.#clock.monotonicMs() - this.#sinceMs;
  }

  /** Called when waiting messages have been admitted or refused. */
  endWait(): void {
    this.#sinceMs = undefined;
  }

  /** Holds a message, or a packet whose response must follow that of a held message. Returns false for any other work. */
  hold(submitter: Submitter, work: Work): boolean {
    const held = this.#held.get(submitter);
    if (work.type === 'save' || (held === undefined && work.type !== 'publish')) return false;
    if (held === undefined) this.#held.set(submitter, [work]);
    else held.push(work);
    return true;
  }

  /** The connections that have held work, in the order in which they started to wait. */
  get submitters(): readonly Submitter[] {
    return [...this.#held.keys()];
  }

  /** Removes and returns the held work of one connection. */
  release(submitter: Submitter): readonly Work[] {
    const held = this.#held.get(submitter) ?? [];
    this.#held.delete(submitter);
    return held;
  }
}
