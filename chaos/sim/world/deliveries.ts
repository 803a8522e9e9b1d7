import { assert } from '../../../src/errors/flotilla-error.ts';

/** Tracks which acknowledged messages each consumer group has yet to receive, and which it must not receive again. */
export class Deliveries {
  readonly #acknowledged: string[] = [];
  /** The time (µs) at which each acknowledgement was confirmed, by group and position. */
  readonly #consumed = new Map<string, number>();
  readonly #groups = new Map<string, { readonly received: Set<string>; readonly missing: Set<string> }>();
  /** The groups that have received a response, even an empty one. */
  readonly #begun = new Set<string>();

  addGroup(name: string): void {
    if (!this.#groups.has(name)) {
      this.#groups.set(name, { received: new Set(), missing: new Set(this.#acknowledged) });
    }
  }

  hasGroup(name: string): boolean {
    return this.#groups.has(name);
  }

  acknowledged(values: readonly string[]): void {
    this.#acknowledged.push(...values);
    for (const { received, missing } of this.#groups.values()) {
      for (const value of values) if (!received.has(value)) missing.add(value);
    }
  }

  began(group: string): void {
    this.#begun.add(group);
  }

  received(group: string, value: string): void {
    const known = this.#groups.get(group);
    known?.received.add(value);
    known?.missing.delete(value);
  }

  consumed(group: string, place: string, nowUs: number): void {
    const key = `${group} ${place}`;
    if (!this.#consumed.has(key)) this.#consumed.set(key, nowUs);
  }

  /** Asserts that a group does not receive a message that it has already acknowledged (C21). */
  check(group: string, place: string, requestedUs: number): void {
    const consumedUs = this.#consumed.get(`${group} ${place}`) ?? Infinity;
    assert(
      requestedUs < consumedUs,
      `${group} received ${place} again, which it had acknowledged before (C21)`,
    );
  }

  /** Whether every group has started consuming, so that retention keeps its unconsumed messages. */
  get allBegun(): boolean {
    return this.#begun.size === this.#groups.size;
  }

  /** Increases with each first delivery and each acknowledgement, so it stalls if the same messages are redelivered endlessly. */
  get progress(): number {
    let count = this.#consumed.size;
    for (const { received } of this.#groups.values()) count += received.size;
    return count;
  }

  get missing(): number {
    let count = 0;
    for (const { missing } of this.#groups.values()) count += missing.size;
    return count;
  }
}
