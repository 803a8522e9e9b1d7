import { maySpend, type Share } from '../../store/share.ts';

/**
 * Limits the memory used by responses that clients have not read yet, per connection and in total. If a response would exceed a
 * limit, the gateway gives back its messages, so that other consumers can receive them.
 */
export class UnreadBytes {
  readonly #byConnection = new Map<string, Share>();
  readonly #max: number;
  readonly #maxPerConnection: number;
  #bytes = 0;

  constructor(limits: { max: number; maxPerConnection: number }) {
    this.#max = limits.max;
    this.#maxPerConnection = limits.maxPerConnection;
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
    return held >= Math.min(this.#maxPerConnection, this.#max - this.#bytes);
  }

  /**
   * Counts a response's bytes as unread on the connection. Returns a release function, which the caller must call once when the
   * response has been written or dropped. If the bytes would exceed a limit, counts nothing and returns undefined.
   */
  hold(connection: string, bytes: number): (() => void) | undefined {
    const share = this.#byConnection.get(connection) ?? { held: 0 };
    const mine = share.held === 0 || share.held + bytes <= this.#maxPerConnection;
    if (!mine || !maySpend(share, bytes, this.#max - this.#bytes)) return undefined;
    return this.add(connection, bytes);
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
