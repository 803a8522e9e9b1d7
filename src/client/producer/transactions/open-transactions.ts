import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { within } from '../../wire/within.ts';

/** Tracks a client's open transactions, which are those whose `Transactions.run` call has not finished. */
export class OpenTransactions {
  /** The message id of each open transaction. The map key combines the topic and the message id. */
  readonly #begun = new Map<string, string>();
  #isClosed = false;
  /** The callback that wakes the waiting `close` call when the last open transaction ends. Undefined until `close` is called. */
  #onIdle: (() => void) | undefined;

  has(topic: string, messageId: string): boolean {
    return this.#begun.has(`${topic} ${messageId}`);
  }

  /**
   * Registers a transaction as open. Returns a function that the caller must call when the transaction ends.
   * @throws FlotillaError CLOSED, or INVALID_ARGUMENT if an open transaction already has this message id
   */
  begin(topic: string, messageId: string): () => void {
    if (this.#isClosed) throw new FlotillaError('CLOSED', 'the client is closed');
    if (this.has(topic, messageId))
      throw new FlotillaError(
        'INVALID_ARGUMENT',
        `a transaction with the id ${messageId} is still running; wait for it, or use a new id`,
        { messageId },
      );
    const transaction = `${topic} ${messageId}`;
    this.#begun.set(transaction, messageId);
    return () => {
      this.#begun.delete(transaction);
      this.#notifyIdle();
    };
  }

  /**
   * Waits up to `drainMs` for the open transactions to end, and then refuses new transactions. Returns the message ids of the
   * transactions that are still open.
   */
  async close(drainMs: number): Promise<readonly string[]> {
    const idle = new Promise<void>((resolve) => (this.#onIdle = resolve));
    this.#notifyIdle();
    await within(drainMs, idle);
    this.#isClosed = true;
    return [...this.#begun.values()];
  }

  #notifyIdle(): void {
    if (this.#begun.size > 0 || this.#onIdle === undefined) return;
    // Refuse new transactions now, because `close` wakes up asynchronously and the application could begin one in the meantime.
    this.#isClosed = true;
    this.#onIdle();
  }
}
