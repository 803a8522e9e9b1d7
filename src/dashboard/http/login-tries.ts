const triesMax = 10;
const windowMs = 10 * 60_000;
const callersMax = 1000;

interface Failures {
  count: number;
  readonly sinceMs: number;
}

/** Limits each caller, identified by client address and access key, to 10 failed logins in 10 minutes. */
export class LoginTries {
  /** The recent failed logins of each caller. The map is ordered by the time of the caller's first failure, oldest first. */
  readonly #failures = new Map<string, Failures>();
  readonly #now: () => number;

  /** @param now returns the monotonic time in milliseconds */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Returns how many milliseconds the caller must wait before its next login attempt, or 0 if it may try now. */
  waitOf(caller: string): number {
    const failures = this.#failures.get(caller);
    if (failures === undefined || failures.count < triesMax) return 0;
    return Math.max(0, failures.sinceMs + windowMs - this.#now());
  }

  failed(caller: string): void {
    const nowMs = this.#now();
    const before = this.#failures.get(caller);
    if (before !== undefined && nowMs - before.sinceMs < windowMs) {
      before.count += 1;
      return;
    }
    this.#failures.delete(caller);
    this.#failures.set(caller, { count: 1, sinceMs: nowMs });
    const [oldest] = this.#failures.keys();
    if (this.#failures.size > callersMax && oldest !== undefined) this.#failures.delete(oldest);
  }

  succeeded(caller: string): void {
    this.#failures.delete(caller);
  }
}
