/** The maximum number of topics for which one producer stream receives transaction checks. Real clients list only a few topics. */
export const topicsPerStreamMax = 1000;

/** A leader's request to a producer for the outcome of a transaction. */
export interface TransactionQuery {
  /** The stored record of the transaction's message. */
  readonly record: Buffer;
  readonly transactionId: string;
  /** The host:port at which clients reach the leader that stores the message. */
  readonly storeHost: string;
}

/** A stream on which the server can send transaction checks to a producer. */
export interface CommandStream {
  /** Sends a transaction check. Returns false if the stream cannot accept it now. */
  check(query: TransactionQuery): boolean;
}

/** Indexes the producers' open streams by topic, so that a transaction check can be sent to a producer of the transaction's topic. */
export class Publishers {
  /**
   * Maps each topic to the streams of its producers, in round-robin order. A stream moves to the end after it receives a
   * transaction check.
   */
  readonly #streams = new Map<string, Set<CommandStream>>();
  readonly #topics = new Map<CommandStream, readonly string[]>();

  /** The topics that have at least one producer connected to this process. */
  get topics(): readonly string[] {
    return [...this.#streams.keys()];
  }

  /** Replaces the topics that the stream's producer publishes to. */
  set(stream: CommandStream, topics: readonly string[]): void {
    this.remove(stream);
    const known = [...new Set(topics)].slice(0, topicsPerStreamMax);
    if (known.length === 0) return;
    this.#topics.set(stream, known);
    for (const topic of known) {
      const streams = this.#streams.get(topic) ?? new Set();
      this.#streams.set(topic, streams.add(stream));
    }
  }

  remove(stream: CommandStream): void {
    for (const topic of this.#topics.get(stream) ?? []) {
      const streams = this.#streams.get(topic);
      streams?.delete(stream);
      if (streams?.size === 0) this.#streams.delete(topic);
    }
    this.#topics.delete(stream);
  }

  /**
   * Sends a transaction check to one producer of the topic, chosen in round-robin order. Returns false if no producer accepted
   * the check.
   */
  check(topic: string, query: TransactionQuery): boolean {
    const streams = this.#streams.get(topic) ?? new Set();
    for (const stream of streams) {
      if (!stream.check(query)) continue;
      streams.delete(stream);
      streams.add(stream);
      return true;
    }
    return false;
  }
}
