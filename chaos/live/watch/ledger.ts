/** An acknowledged send, for measuring failovers. */
export interface Ack {
  readonly values: readonly string[];
  /** Kind of the values, as in the history. */
  readonly kind: string;
  /** Queues of the values, numbered as in the history; -1: not told. */
  readonly queues: readonly number[];
  /** Broker that answered. */
  readonly broker: string;
  /** `performance.now()` ms. */
  readonly invokedAt: number;
  readonly acknowledgedAt: number;
}

interface Group {
  readonly kinds: ReadonlySet<string> | undefined;
  /** Messages that it still has to receive. */
  readonly missing: Set<string>;
  /** Messages that it received before their acknowledgement, mostly from sends of unknown outcome. */
  readonly early: Set<string>;
}

/**
 * Knows during a run which acknowledged messages each consumer group still has to receive. The verdict comes from the
 * history alone. A message that all groups have is forgotten, since a run may be long.
 */
export class RunLedger {
  readonly counts = { sends: 0, acknowledged: 0, refused: 0, unknown: 0, attempts: 0, received: 0 };
  /** Sends that were acknowledged. `counts.acknowledged` counts their messages. */
  acknowledgedSends = 0;
  /** Why attempts did not end well, and how often. */
  readonly reasons = new Map<string, number>();
  readonly #groups = new Map<string, Group>();
  readonly #listeners = new Set<(ack: Ack) => void>();

  /** @param kinds what the group receives; default: all */
  addGroup(group: string, kinds?: ReadonlySet<string>): void {
    this.#groups.set(group, { kinds, missing: new Set(), early: new Set() });
  }

  acknowledged(ack: Ack): void {
    this.acknowledgedSends += 1;
    this.counts.acknowledged += ack.values.length;
    for (const value of ack.values) this.expected(ack.kind, value);
    for (const listener of this.#listeners) listener(ack);
  }

  /** Groups that want this kind must receive it. */
  expected(kind: string, value: string): void {
    for (const { missing, early } of this.#wanting(kind)) if (!early.delete(value)) missing.add(value);
  }

  /** No group needs to receive it any more. */
  withdrawn(kind: string, value: string): void {
    for (const { missing } of this.#wanting(kind)) missing.delete(value);
  }

  received(group: string, values: readonly string[]): void {
    this.counts.received += values.length;
    const known = this.#groups.get(group);
    if (known === undefined) return;
    for (const value of values) if (!known.missing.delete(value)) known.early.add(value);
  }

  attemptFailed(reason: string): void {
    // Addresses and numbers would make every reason unique.
    const kind = reason.replaceAll(/\d{3,}/gu, 'N').slice(0, 160);
    this.reasons.set(kind, (this.reasons.get(kind) ?? 0) + 1);
  }

  /** Acknowledged values that a group has not received yet, over all groups. */
  missing(): number {
    let sum = 0;
    for (const { missing } of this.#groups.values()) sum += missing.size;
    return sum;
  }

  /** Calls back per acknowledgement until the result is called. */
  onAck(listener: (ack: Ack) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #wanting(kind: string): Group[] {
    return [...this.#groups.values()].filter(({ kinds }) => kinds === undefined || kinds.has(kind));
  }
}
