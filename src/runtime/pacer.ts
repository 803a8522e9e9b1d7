import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from './clock.ts';

const sliceMs = 2;

/** Divides a background task into slices of 2 ms, so that it does not delay requests. */
export class Pacer {
  readonly #clock: Clock;
  readonly #signal: Pick<AbortSignal, 'aborted'>;
  #sliceEndMs: number;

  constructor(clock: Clock, signal: Pick<AbortSignal, 'aborted'> = { aborted: false }) {
    this.#clock = clock;
    this.#signal = signal;
    this.#sliceEndMs = clock.monotonicMs() + sliceMs;
  }

  /** Whether `pause` would wait or reject. A tight loop checks this first, to avoid a promise per iteration. */
  get isDue(): boolean {
    return this.#signal.aborted || this.#clock.monotonicMs() >= this.#sliceEndMs;
  }

  /** Yields to the event loop if the slice has ended. Rejects with CLOSED if the signal is aborted. */
  async pause(): Promise<void> {
    if (this.#signal.aborted) throw new FlotillaError('CLOSED', 'the background task was stopped');
    if (!this.isDue) return;
    await new Promise<void>((resolve) => this.#clock.soon(resolve));
    this.#sliceEndMs = this.#clock.monotonicMs() + sliceMs;
  }
}
