import { maySpend, type Share } from '../../store/share.ts';

/**
 * Counts the bytes of messages that this process still buffers because clients have not read them, and limits these bytes per
 * connection and in total. The gateway gives back leased messages that would exceed a limit, so that other consumers can receive
 * them.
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
   * Counts a response's bytes as unread on the connection, and returns a function that releases them. Returns undefined instead
   * if the bytes would exceed a limit. The caller must call the function once, when the response has been written or dropped.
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
