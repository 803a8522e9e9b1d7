export const discardReasons = [
  'retention',
  'no-consumer',
  'expired',
  'dead-letter-retention',
  'backlog-limit',
  'offline-limit',
  'session-expired',
  'idle-expiry',
  'deleted',
  'missing',
] as const;
export type DiscardReason = (typeof discardReasons)[number];

/** Messages that were deleted before a reader had consumed them. */
export interface Discard {
  readonly topic: string;
  /** The consumer group or session that missed the messages. It is empty if the topic has no reader. */
  readonly reader: string;
  readonly reason: DiscardReason;
  readonly count: number;
}

const totalsMax = 1000;

/** Counts the unread messages that this broker has deleted as a leader since it started. The counts are not replicated. */
export class Discards {
  onDiscard: (discard: Discard) => void = () => undefined;
  readonly #totals = new Map<string, Discard>();
  readonly #byReason = new Map<DiscardReason, number>();

  record(discard: Discard): void {
    const { topic, reader, reason, count } = discard;
    if (count <= 0) return;
    this.#byReason.set(reason, this.countOf(reason) + count);
    const key = `${reason} ${topic} ${reader}`;
    const before = this.#totals.get(key)?.count ?? 0;
    this.#totals.delete(key);
    this.#totals.set(key, { topic, reader, reason, count: before + count });
    const [oldest] = this.#totals.keys();
    if (oldest !== undefined && this.#totals.size > totalsMax) this.#totals.delete(oldest);
    this.onDiscard(discard);
  }

  /** The totals of the 1,000 most recent combinations of topic, reader and reason, with the most recent last. */
  get totals(): readonly Discard[] {
    return [...this.#totals.values()];
  }

  /** Returns the exact total for a reason, including the discards that `totals` no longer lists. */
  countOf(reason: DiscardReason): number {
    return this.#byReason.get(reason) ?? 0;
  }
}
