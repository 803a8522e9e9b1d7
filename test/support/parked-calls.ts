import type { CallLimits } from '../../src/gateway/call-limits.ts';
import type { Clock } from '../../src/runtime/clock.ts';

/** Calls that wait until something changes. */
export class ParkedCalls {
  count = 0;
  readonly #clock: Clock;
  readonly #wakers = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wake(): void {
    for (const waker of this.#wakers) waker();
  }

  /** Polls until there is a result, the time runs out, or the signal aborts. */
  async poll<T>(
    pollMs: number,
    signal: CallLimits['signal'],
    { read, isFound }: { readonly read: () => T; readonly isFound: (result: T) => boolean },
  ): Promise<T> {
    const end = this.#clock.monotonicMs() + pollMs;
    for (;;) {
      const result = read();
      const left = end - this.#clock.monotonicMs();
      if (isFound(result) || left <= 0 || signal.aborted) return result;
      await this.wait(Math.min(left, 20), signal);
    }
  }

  async wait(ms: number, signal: CallLimits['signal']): Promise<void> {
    this.count += 1;
    await new Promise<void>((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        this.#wakers.delete(finish);
        signal.removeEventListener('abort', finish);
        resolve();
      };
      const timer = setTimeout(finish, ms);
      this.#wakers.add(finish);
      signal.addEventListener('abort', finish, { once: true });
    });
    this.count -= 1;
  }
}
