/** Keeps a topic's sweep from passing the start of a subscription that the sweep has not seen (S40). */
export class SweepFence {
  /** The current sweep must not pass this offset. */
  limit = Infinity;
  /** The highest sweep offset that this leader has proposed. */
  proposed = 0;
  readonly #inFlight = new Set<{ readonly from: number }>();

  /** Must be called when a sweep reads the applied sessions. */
  reset(): void {
    this.limit = Infinity;
    for (const { from } of this.#inFlight) this.limit = Math.min(this.limit, from);
  }

  /** Registers a subscription in flight. The caller must call the result once its log entry is applied or undone. */
  add(from: number): () => void {
    const subscription = { from };
    this.limit = Math.min(this.limit, from);
    this.#inFlight.add(subscription);
    return () => void this.#inFlight.delete(subscription);
  }
}
