import type { GroupStatus } from '../../model/groups.ts';

const entriesMax = 100;

interface Remembered<T> {
  readonly value: T;
  readonly atMs: number;
}

/**
 * Caches the cluster's last complete response for each key, so that the dashboard can show that response while the cluster is
 * unresponsive.
 */
export class Memory<T> {
  /** The cached responses. The map is ordered by last update, so the oldest entry comes first and is evicted first. */
  readonly #entries = new Map<string, Remembered<T>>();

  note(key: string, value: T, atMs: number): void {
    this.#entries.delete(key);
    this.#entries.set(key, { value, atMs });
    const [oldest] = this.#entries.keys();
    if (this.#entries.size > entriesMax && oldest !== undefined) this.#entries.delete(oldest);
  }

  of(key: string): Remembered<T> | undefined {
    return this.#entries.get(key);
  }

  forget(key: string): void {
    this.#entries.delete(key);
  }
}

/**
 * Caches the last known state of consumer groups. Each visitor has separate entries, so a visitor never sees data that was read
 * with another visitor's permissions.
 */
export class GroupMemory {
  /** For each visitor, a map from consumer group name to that group's last known lag. */
  readonly lags = new Memory<ReadonlyMap<string, number>>();
  /** The last known settings and queue offsets of consumer groups, keyed by visitor and consumer group name. */
  readonly statuses = new Memory<GroupStatus>();
}
