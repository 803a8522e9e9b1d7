import { clearTimeout, setTimeout } from 'node:timers';

/** The longest delay that a Node.js timer supports. */
const timerMaxMs = 2 ** 31 - 1;

/**
 * Limits the requests in flight to one server. Further requests wait here in order. In the socket, their wait would count toward
 * the attempt's timeout, and their retries would overload a server that is merely busy.
 */
export class RequestWindow {
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(size: number) {
    this.#free = size;
  }

  tryAcquire(): boolean {
    if (this.#free === 0) return false;
    this.#free -= 1;
    return true;
  }

  /** Waits for a slot after `tryAcquire` has failed. Resolves to false on a timeout. */
  wait(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isAcquired = true): void => {
        clearTimeout(timer);
        this.#waiting.delete(end);
        resolve(isAcquired);
      };
      const timer = setTimeout(end, Math.max(1, Math.min(timeoutMs, timerMaxMs)), false);
      this.#waiting.add(end);
    });
  }

  release(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#free += 1;
    else next();
  }
}
