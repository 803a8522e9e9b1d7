/** The initial timeout for connecting to a server. It is short, so that a hung server leaves enough time to try other addresses. */
const firstMs = 2000;
/** The maximum to which the connect timeout can grow. It allows for slow machines and networks. */
const lastMs = 16_000;

/**
 * An adaptive timeout for connecting to a server. The timeout doubles after each attempt that was too slow, and returns to its
 * initial value after a success.
 */
export class ConnectTime {
  #ms = firstMs;

  get ms(): number {
    return this.#ms;
  }

  /**
   * Records a failed attempt to connect, and doubles the timeout if the attempt was slow. A refused connection fails quickly, so
   * it does not raise the timeout.
   */
  failed(tookMs: number): void {
    if (tookMs > this.#ms / 2) this.#ms = Math.min(lastMs, 2 * this.#ms);
  }

  succeeded(): void {
    this.#ms = firstMs;
  }
}
