import { performance } from 'node:perf_hooks';
import {
  connectivityState,
  status,
  type Client,
  type ClientUnaryCall,
  type StatusObject,
} from '@grpc/grpc-js';
import { connectionProblem } from './connected.ts';
import { CallCounter } from './stream-resets.ts';

/** How long a client may fail to connect before it is replaced. The time doubles, so that a slow server can still be reached. */
const connectMs = { first: 4000, last: 16_000 };

/**
 * A long-lived gRPC client for unary calls to one address. grpc-js keeps a half-open connection forever, and never abandons a connection
 * attempt, so this class replaces the client in both cases. It also replaces a client that has more calls than a server lets it
 * cancel. Calls in flight on the old client continue.
 */
export class ReusedClient {
  readonly #open: () => Client;
  readonly #now: () => number;
  #client: Client;
  #counter = new CallCounter();
  #isClosed = false;
  #failingSinceMs: number | undefined;
  #connectMs = connectMs.first;

  constructor(open: () => Client, now = (): number => performance.now()) {
    this.#open = open;
    this.#now = now;
    this.#client = open();
  }

  /** Like `connectionProblem`. */
  async problem(deadlineMs: number): Promise<string | undefined> {
    const isReady = this.#client.getChannel().getConnectivityState(false) === connectivityState.READY;
    if (!isReady && this.#now() - (this.#failingSinceMs ?? Infinity) >= this.#connectMs) {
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

  /** Starts a call. After a timeout, the next call uses a new connection. */
  call(start: (client: Client) => ClientUnaryCall): ClientUnaryCall {
    if (!this.#counter.mayCancelAll) this.#replace();
    const [client, counter] = [this.#client, this.#counter];
    return counter.count(start(client)).once('status', ({ code }: StatusObject) => {
      if (client === this.#client) {
        if (code === status.DEADLINE_EXCEEDED) this.#replace();
      } else if (counter.calls === 0) client.close();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#client.close();
  }

  #replace(): void {
    if (this.#isClosed) return;
    // Closing a client would fail the calls that have not reached its connection yet.
    if (this.#counter.calls === 0) this.#client.close();
    this.#client = this.#open();
    this.#counter = new CallCounter();
    this.#failingSinceMs = undefined;
  }
}
