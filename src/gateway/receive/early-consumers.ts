/** Official clients look for a missing topic every 30 s. */
const rememberedMs = 120_000;
const entriesMax = 10_000;

interface Consumed {
  readonly group: string;
  readonly topic: string;
}

/**
 * Remembers the consumer groups that recently asked this gateway for a topic that did not exist. Such a group started before the topic's
 * first message, so it gets that message even if it is set to start at the latest one.
 */
export class EarlyConsumers {
  /** When each entry expires, oldest first. */
  readonly #untilMs = new Map<string, number>();

  note(consumed: Consumed): void {
    const key = keyOf(consumed);
    this.#untilMs.delete(key);
    this.#untilMs.set(key, performance.now() + rememberedMs);
    for (const [oldest, untilMs] of this.#untilMs) {
      if (this.#untilMs.size <= entriesMax && untilMs > performance.now()) return;
      this.#untilMs.delete(oldest);
    }
  }

  /** Returns the request, marked if its consumer group is remembered. */
  marked<Request extends Consumed>(request: Request): Request & { readonly isEarly?: boolean } {
    const untilMs = this.#untilMs.size === 0 ? undefined : this.#untilMs.get(keyOf(request));
    return untilMs !== undefined && untilMs > performance.now() ? { ...request, isEarly: true } : request;
  }
}

function keyOf({ group, topic }: Consumed): string {
  return `${group} ${topic}`;
}
