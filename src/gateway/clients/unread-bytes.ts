import { memoryBudget } from '../../net/memory/budget.ts';
import { deliveryMemoryLimits } from '../../net/memory/delivery-memory.ts';

/**
 * Limits the unread responses of each gRPC connection, so that one connection with many calls cannot use up the memory budget. If a
 * response would exceed the limit, the gateway gives back its messages, so that other consumers can receive them.
 */
export class UnreadBytes {
  readonly #byConnection = new Map<string, { held: number }>();
  readonly #maxPerConnection: number;
  #bytes = 0;

  constructor(maxPerConnection: number) {
    this.#maxPerConnection = maxPerConnection;
  }

  get #limit(): number {
    if (memoryBudget.isFull('deliveries')) return deliveryMemoryLimits.smallBytes;
    return Math.min(this.#maxPerConnection, memoryBudget.limitOf('deliveries') / 2);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Whether the connection has reached its limit of unread bytes, so that the client must read its buffered messages before it
   * may receive more.
   */
  isFull(connection: string): boolean {
    const held = this.#byConnection.get(connection)?.held ?? 0;
    return held >= this.#limit;
  }

  /**
   * Counts a response's bytes as unread on the connection. Returns a release function, which the caller must call once when the
   * response has been written or dropped. If the bytes would exceed a limit, counts nothing and returns undefined.
   */
  hold(connection: string, bytes: number): (() => void) | undefined {
    const held = this.#byConnection.get(connection)?.held ?? 0;
    return held === 0 || held + bytes <= this.#limit ? this.add(connection, bytes) : undefined;
  }

  /** Counts a response's bytes as unread on the connection without checking the limits. Returns a function that releases the bytes. */
  add(connection: string, bytes: number): () => void {
    const share = this.#byConnection.get(connection) ?? { held: 0 };
    this.#byConnection.set(connection, share);
    share.held += bytes;
    this.#bytes += bytes;
    return () => {
      share.held -= bytes;
      this.#bytes -= bytes;
      if (share.held === 0) this.#byConnection.delete(connection);
    };
  }
}
