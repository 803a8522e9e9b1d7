import { FlotillaError } from '../../errors/flotilla-error.ts';
import { offAbort, onAbort } from '../wire/aborts.ts';

interface Waiter {
  readonly untilMs: number;
  /** Of its message; undefined: it has none. */
  readonly messageGroup?: string | undefined;
  /** Its turn: there is room. */
  readonly enter: () => void;
  readonly fail: (error: FlotillaError) => void;
}

/** Bounds the bytes that wait for their answer. Who finds no room waits, in the order of the calls. */
export class Room {
  readonly #bytesMax: number;
  readonly #waiters = new Set<Waiter>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get isFree(): boolean {
    return this.#bytes < this.#bytesMax && this.#waiters.size === 0;
  }

  get isIdle(): boolean {
    return this.#bytes === 0 && this.#waiters.size === 0;
  }

  take(bytes: number): void {
    this.#bytes += bytes;
  }

  free(bytes: number): void {
    this.#bytes -= bytes;
    for (const waiter of this.#waiters) {
      if (this.#bytes >= this.#bytesMax) return;
      this.#waiters.delete(waiter);
      waiter.enter();
    }
  }

  wait(waiter: Waiter): void {
    this.#waiters.add(waiter);
  }

  /** Resolves when there is room. */
  enter({ signal, timeoutMs }: { signal: AbortSignal | undefined; timeoutMs: number }): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail: (reason: unknown) => void = reject;
      signal?.throwIfAborted();
      if (this.isFree) return resolve();
      const abort = (): void => fail(signal?.reason);
      const settled =
        <T>(settle: (value: T) => void) =>
        (value: T): void => {
          offAbort(signal, abort);
          settle(value);
        };
      onAbort(signal, abort);
      this.wait({ untilMs: Date.now() + timeoutMs, enter: settled(resolve), fail: settled(fail) });
    });
  }

  expire(nowMs: number): void {
    const reason = new FlotillaError('OVERLOADED', `${this.#bytes} bytes wait for answers`);
    this.refuse(({ untilMs }) => untilMs <= nowMs, reason);
  }

  refuse(which: (waiter: Waiter) => boolean, reason: FlotillaError): void {
    for (const waiter of this.#waiters) {
      if (!which(waiter)) continue;
      this.#waiters.delete(waiter);
      waiter.fail(reason);
    }
  }
}
