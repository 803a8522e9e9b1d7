/** Records which messages were sent, acknowledged by the broker, and consumed. */
export class Ledger {
  readonly #acknowledged = new Set<number>();
  readonly #consumed = new Set<number>();
  readonly #latencies: number[] = [];
  #lastAcknowledgedAt = 0;
  #resumedAt: number | undefined;
  #watchFrom = Infinity;
  sent = 0;
  /** The number of sends that were refused or have an unknown outcome. */
  failed = 0;
  deliveries = 0;
  /** The number of deliveries of messages that the demo never sent. */
  phantom = 0;

  /** Records that the broker acknowledged a send. `sentAt` and `now` are `performance.now()` values. */
  acknowledge(number: number, sentAt: number, now: number): void {
    this.#acknowledged.add(number);
    this.#latencies.push(now - sentAt);
    this.#lastAcknowledgedAt = now;
    if (sentAt >= this.#watchFrom && this.#resumedAt === undefined) this.#resumedAt = now;
  }

  consume(number: number): void {
    this.deliveries += 1;
    if (Number.isInteger(number) && number >= 0 && number < this.sent) this.#consumed.add(number);
    else this.phantom += 1;
  }

  /**
   * Starts to watch for the end of an outage. The outage ends when the broker first acknowledges a message sent at or after
   * `from`.
   */
  watchResume(from: number): void {
    this.#watchFrom = from;
    this.#resumedAt = undefined;
  }

  /**
   * The time at which writes resumed: when the broker first acknowledged a message that was sent after the outage began (see
   * `watchResume`). Undefined while the outage lasts.
   */
  get resumedAt(): number | undefined {
    return this.#resumedAt;
  }

  get lastAcknowledgedAt(): number {
    return this.#lastAcknowledgedAt;
  }

  get acknowledged(): number {
    return this.#acknowledged.size;
  }

  /** Number of distinct messages consumed. */
  get consumed(): number {
    return this.#consumed.size;
  }

  get duplicated(): number {
    return this.deliveries - this.phantom - this.#consumed.size;
  }

  /** Returns the sequence numbers of the messages that the broker acknowledged but no consumer received. */
  lost(): readonly number[] {
    return [...this.#acknowledged].filter((number) => !this.#consumed.has(number));
  }

  /** Returns a percentile of the send latency in ms. For example, `share` is 0.99 for p99. */
  latency(share: number): number {
    const sorted = this.#latencies.toSorted((a, b) => a - b);
    return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
  }
}
