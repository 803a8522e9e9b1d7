import { limits } from '../limits.ts';

/**
 * Detects a link that keeps releasing the same message (S65). The outcome `released` is ambiguous: Qpid JMS uses it both for
 * unused prefetched messages and for a message whose listener threw an exception. A client returns its prefetch only once per
 * close or rollback, so a second release without a rollback in between means that the client cannot process the message.
 */
export class Releases {
  readonly #messageIds = new Set<string>();
  #rollbacks = 0;

  /**
   * Records a release, and returns whether the link has already released the message.
   * @param rollbacks the number of transactions that the connection has rolled back
   */
  add(messageId: string, rollbacks: number): boolean {
    if (rollbacks !== this.#rollbacks) this.#messageIds.clear();
    this.#rollbacks = rollbacks;
    if (this.#messageIds.has(messageId)) return true;
    if (this.#messageIds.size === limits.releasedMessages) this.#messageIds.clear();
    this.#messageIds.add(messageId);
    return false;
  }

  delete(messageId: string): void {
    if (this.#messageIds.size > 0) this.#messageIds.delete(messageId);
  }
}
