import { performance } from 'node:perf_hooks';
import { status, type Client, type ServiceError } from '@grpc/grpc-js';
import { connectionProblem } from './connected.ts';

/** How long a client may fail to connect before it is replaced. The time doubles, so that a slow server can still be reached. */
const connectMs = { first: 4000, last: 16_000 };

/**
 * A long-lived gRPC client for unary calls to one address. grpc-js keeps a half-open connection forever, and never abandons a connection
 * attempt, so this class replaces the client in both cases. Calls in flight on the old client continue.
 */
export class ReusedClient {
  readonly #open: () => Client;
  readonly #now: () => number;
  #client: Client;
  #isClosed = false;
  #failingSinceMs: number | undefined;
  #connectMs = connectMs.first;

  constructor(open: () => Client, now = (): number => performance.now()) {
    this.#open = open;
    this.#now = now;
    this.#client = open();
  }

  get current(): Client {
    return this.#client;
  }

  /** Like `connectionProblem`. */
  async problem(deadlineMs: number): Promise<string | undefined> {
    if (this.#now() - (this.#failingSinceMs ?? Infinity) >= this.#connectMs) {
      this.#connectMs = Math.min(connectMs.last, 2 * this.#connectMs);
      this.#replace();
    }
    const client = this.#client;
    this.#failingSinceMs ??= this.#now();
    const cause = await connectionProblem(client, deadlineMs);
    if (client !== this.#client) return this.problem(deadlineMs);
    if (cause === undefined) {
      this.#failingSinceMs = undefined;
      this.#connectMs = connectMs.first;
    }
    return cause;
  }

  /** Reports how a call on `client` has ended. After a timeout, the next call uses a new connection. */
  ended(client: Client, error: ServiceError | null): void {
    if (error?.code === status.DEADLINE_EXCEEDED && client === this.#client) this.#replace();
  }

  close(): void {
    this.#isClosed = true;
    this.#client.close();
  }

  #replace(): void {
    if (this.#isClosed) return;
    this.#client.close();
    this.#client = this.#open();
    this.#failingSinceMs = undefined;
  }
}
