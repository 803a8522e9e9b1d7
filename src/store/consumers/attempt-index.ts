import { addNumber } from '../../model/util/number-ranges.ts';
import type { QueueLeases } from './queue-leases.ts';

/** The number of latest receives that are remembered even if their batches have been settled in part. */
const recentAttempts = 64;

/**
 * Maps the attempt id of a receive to the offsets that it leased in one queue, so that a retry gets the same messages. The offsets
 * are a flat array of (first offset, count) pairs. The index is derived from the leases, and is not stored.
 */
export class AttemptIndex {
  readonly #offsets = new Map<string, number[]>();
  #pruneAt = 2 * recentAttempts;

  get(attemptId: string): readonly number[] {
    return this.#offsets.get(attemptId) ?? [];
  }

  set(attemptId: string, offsets: number[], leases: QueueLeases): void {
    this.#offsets.delete(attemptId);
    if (offsets.length > 0) this.#offsets.set(attemptId, offsets);
    if (this.#offsets.size >= this.#pruneAt) this.#prune(leases);
  }

  restore(leases: QueueLeases): void {
    for (const [offset, { attemptId }] of leases.active) {
      const known = this.#offsets.get(attemptId);
      if (known !== undefined) addNumber(known, offset);
      else if (attemptId !== '') this.#offsets.set(attemptId, [offset, 1]);
    }
  }

  /** Keeps every older batch whose last message is still leased to it, because a half-open stream can lose any number of batches. */
  #prune(leases: QueueLeases): void {
    for (const [attemptId, offsets] of [...this.#offsets].slice(0, -recentAttempts)) {
      const [first = 0, count = 0] = offsets.slice(-2);
      if (leases.active.get(first + count - 1)?.attemptId !== attemptId) this.#offsets.delete(attemptId);
    }
    this.#pruneAt = 2 * this.#offsets.size;
  }
}
