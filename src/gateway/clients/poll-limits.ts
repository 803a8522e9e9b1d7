import { maySpend, type Share } from '../../store/share.ts';
import type { Cancellation } from '../call-limits.ts';
import { CancelSignal } from '../cancel-signal.ts';

interface Poller {
  readonly clientId: string;
  /**
   * Identifies the client's connection. Long polls are also limited per connection, because a client could evade the per-client
   * limit by inventing client ids.
   */
  readonly connection: string;
}

/**
 * Tracks this gateway's long polls, and refuses a poll that would exceed the per-client or total limit. A poll is also refused if
 * its connection would then hold more polls than the gateway has free slots, so that one connection cannot starve the others.
 */
export class PollLimits {
  readonly #byClient = new Map<string, Set<AdmittedPoll>>();
  readonly #byConnection = new Map<string, Share>();
  readonly #max: number;
  readonly #maxPerClient: number;
  #count = 0;
  #isClosed = false;

  constructor(limits: { max: number; maxPerClient: number }) {
    this.#max = limits.max;
    this.#maxPerClient = limits.maxPerClient;
  }

  get size(): number {
    return this.#count;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Admits a long poll. If a limit is reached, returns a string that explains the refusal. */
  admit({ clientId, connection }: Poller, callSignal: Cancellation): AdmittedPoll | string {
    const polls = this.#byClient.get(clientId) ?? new Set();
    if (polls.size >= this.#maxPerClient)
      return `too many concurrent long polls: client ${clientId} has reached the per-client limit of ${this.#maxPerClient}; retry later`;
    const share = this.#byConnection.get(connection) ?? { held: 0 };
    if (!maySpend(share, 1, this.#max - this.#count))
      return `too many concurrent long polls: this connection holds ${share.held} of the ${this.#count} open on this server; retry later`;
    const poll = new AdmittedPoll(connection, callSignal, () => {
      this.#count -= 1;
      share.held -= 1;
      polls.delete(poll);
      if (share.held === 0) this.#byConnection.delete(connection);
      if (polls.size === 0 && this.#byClient.get(clientId) === polls) this.#byClient.delete(clientId);
    });
    polls.add(poll);
    share.held += 1;
    this.#byClient.set(clientId, polls);
    this.#byConnection.set(connection, share);
    this.#count += 1;
    if (this.#isClosed) poll.end();
    return poll;
  }

  /** Ends a client's long polls with an empty response, except for the polls on the connection `spared`. */
  endOf(clientId: string, spared = ''): void {
    for (const poll of this.#byClient.get(clientId) ?? []) if (poll.connection !== spared) poll.end();
  }

  /** Ends all current and future long polls, because the server is stopping. */
  close(): void {
    this.#isClosed = true;
    for (const polls of this.#byClient.values()) for (const poll of polls) poll.end();
  }
}

/**
 * A long poll that `PollLimits` has admitted and counts against its limits. The caller must call `release` exactly once, when the
 * poll has finished.
 */
export class AdmittedPoll {
  readonly #signal = new CancelSignal();
  readonly #callSignal: Cancellation;
  readonly #onRelease: () => void;
  readonly #abort = (): void => this.#signal.abort();
  readonly connection: string;
  /** Whether the server ended the poll early. In that case the client is still waiting, so the server must send a response. */
  ended = false;

  constructor(connection: string, callSignal: Cancellation, onRelease: () => void) {
    this.connection = connection;
    this.#callSignal = callSignal;
    this.#onRelease = onRelease;
    if (callSignal.aborted) this.#signal.abort();
    else callSignal.addEventListener('abort', this.#abort);
  }

  /** Aborts when the client cancels the call or shuts down, or when the process stops. */
  get signal(): Cancellation {
    return this.#signal;
  }

  end(): void {
    this.ended = true;
    this.#signal.abort();
  }

  release(): void {
    this.#callSignal.removeEventListener('abort', this.#abort);
    this.#onRelease();
  }
}
