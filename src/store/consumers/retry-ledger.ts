import { Counts } from '../quota.ts';
import type { QueueProgress } from './progress.ts';

/** Lists the queues that have parked leases, for the quota, the checkpoint and the state image. */
export class RetryLedger {
  /** The number of parked leases by consumer group. */
  readonly counts = new Counts();
  /** The queues whose parked leases have changed since the last checkpoint. */
  readonly dirty = new Set<QueueProgress>();
  readonly #seen = new Map<QueueProgress, { readonly size: number; readonly version: number }>();

  get isEmpty(): boolean {
    return this.#seen.size === 0;
  }

  get queues(): Iterable<QueueProgress> {
    return this.#seen.keys();
  }

  has(progress: QueueProgress): boolean {
    return this.#seen.has(progress);
  }

  /** Must follow every command that may change the queue's parked leases. */
  update(progress: QueueProgress): void {
    const { size, version } = progress.leases.parked;
    if (size === 0) return this.remove(progress);
    const seen = this.#seen.get(progress);
    if (seen?.version === version) return;
    this.#seen.set(progress, { size, version });
    this.counts.add(progress.ref.group, size - (seen?.size ?? 0));
    this.dirty.add(progress);
  }

  remove(progress: QueueProgress): void {
    const seen = this.#seen.get(progress);
    if (seen === undefined) return;
    this.#seen.delete(progress);
    this.counts.add(progress.ref.group, -seen.size);
    this.dirty.add(progress);
  }
}
