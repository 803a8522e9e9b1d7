import type { Lease } from './lease.ts';
import { LeaseTable } from './lease-table.ts';
import { RetryTable } from './retry-table.ts';

/** All queues without parked leases read this table, and none modifies it. */
const noRetries = new RetryTable();

/**
 * The leases of one queue. Each is either active or parked (S120). The lease limit bounds the active ones, so the leader may scan
 * them. Millions may be parked, so code that iterates over all leases must stop early.
 */
export class QueueLeases implements Iterable<[number, Lease]> {
  readonly active = new LeaseTable<Lease>();
  /** The generation of the latest lease that replaced a parked one. It is not stored. */
  resumedGeneration = 0;
  #parked = noRetries;

  get parked(): RetryTable {
    return this.#parked;
  }

  get size(): number {
    return this.active.size + this.#parked.size;
  }

  /** Differs after every modification, so that the leader can cache what it derives from the leases. */
  get changes(): number {
    return this.active.changes;
  }

  /** The lowest leased offset, or infinity. */
  get first(): number {
    if (this.size === 0) return Infinity;
    const [first = Infinity] = this.active.keys();
    return Math.min(first, this.#parked.nextFrom(0));
  }

  get(offset: number): Lease | undefined {
    return this.active.get(offset) ?? (this.#parked.size === 0 ? undefined : this.#parked.get(offset));
  }

  has(offset: number): boolean {
    return this.active.has(offset) || (this.#parked.size > 0 && this.#parked.nextFrom(offset) === offset);
  }

  /** Like `LeaseTable.runEnd`. Each parked lease is a run of its own. */
  runEnd(offset: number, limit: number): number {
    const parked = this.#parked.size === 0 ? limit : this.#parked.nextFrom(offset);
    return this.active.runEnd(offset, Math.min(limit, Math.max(parked, offset + 1)));
  }

  /** Counts the leases in [from, to). */
  count(from: number, to: number): number {
    if (this.size === 0) return 0;
    let count = this.#parked.count(from, to);
    for (const offset of this.active.keys()) {
      if (offset >= to) break;
      if (offset >= from) count += 1;
    }
    return count;
  }

  /** Gives a run an active lease. */
  set(offset: number, lease: Lease, count = 1): void {
    if (this.#parked.size > 0 && this.#parked.delete(offset)) this.resumedGeneration = lease.generation;
    this.active.set(offset, lease, count);
  }

  /** Removes a run. */
  delete(offset: number, count: number): void {
    if (this.#parked.size > 0 && this.#parked.delete(offset)) this.active.touch();
    else this.active.delete(offset, count);
  }

  /**
   * Moves deadlines forward, and leaves each lease in its table. A lease that has been replaced meanwhile is unaffected.
   * @param entries the entries of a `hastenRetries` command
   */
  hasten(entries: readonly number[]): void {
    for (let at = 0; at + 2 < entries.length; at += 3) {
      const [offset = 0, generation, deadlineMs = 0] = entries.slice(at, at + 3);
      const lease = this.get(offset);
      if (lease === undefined || lease.generation !== generation || lease.deadlineMs <= deadlineMs) continue;
      if (this.active.has(offset)) this.active.set(offset, { ...lease, deadlineMs });
      else this.#parked.setDeadline(offset, deadlineMs);
      this.active.touch();
    }
  }

  park(offset: number, lease: Lease, isBehindHeld = false): void {
    this.active.delete(offset);
    this.#writable.add(offset, lease, isBehindHeld);
  }

  loadParked(rows: Buffer): void {
    this.#writable.load(rows);
  }

  copyParked(source: QueueLeases): void {
    this.#parked = source.#parked.copy();
  }

  clearParked(): void {
    this.#parked = noRetries;
    this.active.touch();
  }

  get #writable(): RetryTable {
    if (this.#parked === noRetries) this.#parked = new RetryTable();
    return this.#parked;
  }

  [Symbol.iterator](): Iterator<[number, Lease]> {
    return this.#parked.size === 0
      ? this.active[Symbol.iterator]()
      : inOffsetOrder(this.active, this.#parked);
  }

  /** Yields the offsets in [from, to) that are leased at the first step, in ascending order. The leases may change meanwhile. */
  *offsets(from = 0, to = Infinity): Generator<number> {
    const active = [...this.active.keys()].filter((offset) => offset >= from && offset < to).values();
    let next = active.next();
    for (const parked of this.#parked.offsets(from, to)) {
      for (; next.done !== true && next.value < parked; next = active.next()) yield next.value;
      yield parked;
    }
    for (; next.done !== true; next = active.next()) yield next.value;
  }
}

/** Merges two sequences that are in offset order. */
export function* inOffsetOrder(
  one: Iterable<[number, Lease]>,
  other: Iterable<[number, Lease]>,
): Generator<[number, Lease]> {
  const others = other[Symbol.iterator]();
  let next = others.next();
  for (const entry of one) {
    for (; next.done !== true && next.value[0] < entry[0]; next = others.next()) yield next.value;
    yield entry;
  }
  for (; next.done !== true; next = others.next()) yield next.value;
}
