import { performance } from 'node:perf_hooks';
import type { User } from '../../store/settings/access-codec.ts';
import type { ClusterBackend } from '../backend.ts';
import { readAccess } from '../operations/access.ts';

const everyMs = 1000;
const retryMs = 100;
const timeoutMs = 2000;

/**
 * Fetches the cluster's users from a leader every second. A NameServer needs this poller because it does not store the users.
 * While no leader responds, the poller keeps the users that it last fetched.
 */
export class UserPoller implements Disposable {
  readonly #backend: Pick<ClusterBackend, 'call'>;
  readonly #closed = new AbortController();
  #timer: NodeJS.Timeout | undefined;
  #users: ReadonlyMap<string, User> | undefined;
  #digest = '';

  constructor(backend: Pick<ClusterBackend, 'call'>) {
    this.#backend = backend;
    this.#arm(0);
  }

  /** The cluster's users by name, or undefined until a leader has responded for the first time. */
  get users(): ReadonlyMap<string, User> | undefined {
    return this.#users;
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    clearTimeout(this.#timer);
  }

  #arm(delayMs: number): void {
    if (!this.#closed.signal.aborted) this.#timer = setTimeout(() => void this.#poll(), delayMs).unref();
  }

  async #poll(): Promise<void> {
    const limits = { deadlineMs: performance.now() + timeoutMs, signal: this.#closed.signal };
    const outcome = await this.#backend.call(readAccess, this.#digest, limits);
    if (outcome.kind === 'done' && outcome.value.users !== undefined) {
      this.#users = new Map(outcome.value.users.map((user) => [user.name, user]));
      this.#digest = outcome.value.digest;
    }
    this.#arm(outcome.kind === 'done' ? everyMs : retryMs);
  }
}
